import { invariant } from "@hearth/errors";

import {
  RaftCore,
  type LogEntry,
  type Message,
  type NodeId,
  type RaftSettings,
  type RaftStatus,
  type Ready,
} from "../../src/index.ts";
import { chainOf } from "./chain-of.ts";
import type { ScriptedDisk } from "./scripted-disk.ts";
import { entriesText, messageText, statusText, writeText } from "./words.ts";

export interface ScriptedNodeDeps {
  readonly id: NodeId;
  readonly disk: ScriptedDisk;
  readonly settings: RaftSettings;
  /**
   * The value that the node's random number generator always returns. Fixing it makes the election
   * timeout predictable.
   */
  readonly random: number;
  readonly print: (line: string) => void;
  /** Hands a message to the network. Returns false if the network drops it. */
  readonly send: (message: Message) => boolean;
  readonly onApplied: (entries: readonly LogEntry[]) => void;
}

/**
 * A node in a scenario, made up of a Raft core and its disk. Whenever the core produces a `Ready`,
 * the node performs the requested work in the required order and prints a trace of what it does.
 */
export class ScriptedNode {
  readonly #deps: ScriptedNodeDeps;
  #core: RaftCore | undefined;
  #isPaused = false;
  #bootId = 0;
  #lastSeq = 0;
  #lastStatus: RaftStatus | undefined;
  /**
   * Outgoing messages that are held back until the `Ready` that produced them has been persisted.
   */
  #held: { readonly seq: number; readonly messages: readonly Message[] }[] = [];
  /** The IDs of the reads that are still waiting for a result. */
  #reads = new Set<number>();

  constructor(deps: ScriptedNodeDeps) {
    this.#deps = deps;
  }

  get id(): NodeId {
    return this.#deps.id;
  }

  get disk(): ScriptedDisk {
    return this.#deps.disk;
  }

  get isUp(): boolean {
    return this.#core !== undefined;
  }

  get core(): RaftCore {
    invariant(this.#core, `${this.id} is down`);
    return this.#core;
  }

  start(): void {
    const { id: nodeId, disk, settings, random } = this.#deps;
    this.#bootId++;
    this.#lastSeq = 0;
    this.#core = new RaftCore(
      { nodeId, bootId: this.#bootId, random: () => random, chainOf, settings },
      disk.raftStart(),
    );
    this.#lastStatus = this.#core.status();
  }

  crash(keepCount: number): void {
    this.#core = undefined;
    this.#held = [];
    this.#reads.clear();
    this.disk.crash(keepCount);
  }

  /**
   * Runs `input` against the Raft core, then processes each resulting `Ready` unless the node is
   * paused.
   */
  act(input: (core: RaftCore) => void): void {
    const { core } = this;
    input(core);
    this.#printStatus();
    while (!this.#isPaused && core.hasReady()) {
      this.#work(core.takeReady());
      this.#release();
    }
  }

  /**
   * Stops taking work from the core, so that the effects of several inputs accumulate in one
   * `Ready`.
   */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.act(() => undefined);
  }

  /** Completes the `count` oldest pending disk writes. */
  persist(count: number): void {
    this.disk.sync(count);
    this.act(() => this.#release());
  }

  read(readId: number): void {
    this.act((core) => {
      this.#reads.add(readId);
      const rejection = core.readIndex(readId);
      if (rejection === undefined) return;
      this.#reads.delete(readId);
      this.#print(`rejected read ${readId}: ${rejection}`);
    });
  }

  #work({ seq, write, immediate, afterPersist, committed, reads, failedReads, alarms }: Ready): void {
    invariant(seq === this.#lastSeq + 1, `unexpected order of Readies at ${this.id}: seq=${seq}`);
    this.#lastSeq = seq;
    if (write) {
      this.#print(`writes: ${writeText(write)}`);
      this.disk.add(seq, write);
    }
    for (const message of immediate) this.#send(message);
    this.#held.push({ seq, messages: afterPersist });
    if (committed) this.#applyEntries(committed);
    for (const { origin, index } of reads) this.#endRead(origin.readId, `confirmed at ${index}`);
    for (const readId of failedReads) this.#endRead(readId, "failed");
    for (const alarm of alarms) this.#print(`alarm: ${alarm}`);
  }

  /**
   * Sends the messages that were held back until their `Ready` was persisted. Writes finish in
   * order, so every `Ready` before the oldest unfinished write is on disk.
   */
  #release(): void {
    const persistedSeq = (this.disk.oldestSeq ?? this.#lastSeq + 1) - 1;
    while (this.#held.length > 0 && this.#held[0]!.seq <= persistedSeq) {
      for (const message of this.#held.shift()!.messages) this.#send(message);
    }
    this.core.persisted(persistedSeq);
    this.#printStatus();
  }

  #send(message: Message): void {
    const sent = message.type === "install-snapshot" ? this.#withSnapshot(message) : message;
    const isLost = !this.#deps.send(sent);
    this.#deps.print(`${sent.from} -> ${sent.to}: ${messageText(sent)}${isLost ? " (lost)" : ""}`);
  }

  /** Returns a copy of the message that carries the latest snapshot from this node's disk. */
  #withSnapshot(message: Extract<Message, { type: "install-snapshot" }>): Message {
    const { start: position, membership } = this.disk.stored;
    return { ...message, snapshot: { position, membership } };
  }

  /**
   * Applies committed entries. We load them from the disk, which verifies that the node stored each
   * entry before applying it.
   */
  #applyEntries({ from, to }: { from: number; to: number }): void {
    const entries = this.disk.load(from, to + 1);
    invariant(entries, `${this.id} applies entries that are not on its disk: from=${from} to=${to}`);
    this.#print(`applies ${entriesText(entries)}`);
    this.#deps.onApplied(entries);
  }

  #endRead(readId: number, outcome: string): void {
    const isAwaited = this.#reads.delete(readId);
    this.#print(`read ${readId} ${outcome}${isAwaited ? "" : " (unexpected)"}`);
  }

  #printStatus(): void {
    const status = this.core.status();
    const before = this.#lastStatus;
    const isSame =
      before?.role === status.role &&
      before.term === status.term &&
      before.leader === status.leader &&
      before.commit === status.commit &&
      before.halt === status.halt;
    if (!isSame) this.#print(statusText(status));
    invariant((before?.commit ?? 0) <= status.commit, `the commit index of ${this.id} decreased`);
    invariant((before?.term ?? 0) <= status.term, `the term of ${this.id} decreased`);
    this.#lastStatus = status;
  }

  #print(text: string): void {
    this.#deps.print(`${this.id} ${text}`);
  }
}
