import {
  isMember,
  RaftCore,
  type Alarm,
  type Append,
  type ChangeRejection,
  type LogEntry,
  type LogPosition,
  type Membership,
  type MembershipTarget,
  type Message,
  type NodeId,
  type PeerStatus,
  type RaftDeps,
  type RaftStart,
  type RaftStatus,
  type Ready,
  type TransferRejection,
} from "@hearth/raft";

import type { StateMachine } from "../replicated-log/replicated-log.ts";
import { Applier, type Checkpoint, type ProposalResult } from "./applier.ts";
import type { NodeDisk, NodeNetwork, SnapshotFacts } from "./node-ports.ts";
import { WritePipeline, type DiskFacts } from "./write-pipeline.ts";

export interface RaftNodeDeps<Result> {
  readonly raft: RaftDeps;
  readonly disk: NodeDisk;
  readonly network: NodeNetwork;
  readonly stateMachine: StateMachine<Result>;
  /** Returns the current time from a monotonic clock. */
  readonly nowMs: () => number;
  /** Schedules `callback` to run after other pending work. */
  readonly defer: (callback: () => void) => void;
  readonly events: RaftNodeEvents;
  /**
   * Limits on how many entries, and how many bytes, are kept in the log after a snapshot. By
   * default there is no byte limit.
   */
  readonly trailingEntries: number;
  readonly trailingBytes?: number | undefined;
  /**
   * The number of log entries between checkpoints, at which nodes record a hash of their state to
   * compare. All nodes must use the same value. Defaults to {@link CHECKPOINT_ENTRIES}.
   */
  readonly checkpointEntries?: number | undefined;
}

/** The default number of log entries between checkpoints. */
export const CHECKPOINT_ENTRIES = 10_000;

export interface RaftNodeEvents {
  /** Called when the role, the term, the leader or the members have changed. */
  onStatus(status: RaftStatus): void;
  /** Called once, when this node halts and stops participating in the group. */
  onHalt(halt: { type: "corrupt" | "fatal"; reason: string }, cause: unknown): void;
  onAlarm(alarm: Alarm): void;
  onWrite(batch: { entryCount: number; sizeBytes: number; elapsedMs: number }): void;
  onApply(command: { index: number; sizeBytes: number; elapsedMs: number }): void;
}

/** The state found on disk at startup. */
export interface RaftNodeStart {
  readonly core: RaftStart;
  readonly disk: DiskFacts;
  /** Last entry that the state machine has applied. */
  readonly applied: LogPosition;
}

export type ReadResult =
  | { readonly type: "confirmed"; readonly index: number }
  | { readonly type: "failed"; readonly reason: string };

type ProposalCompletion<Result> =
  | ProposalResult<Result>
  | { readonly type: "rejected"; readonly reason: "not-leader" | "transferring" | "too-much-uncommitted" };

/**
 * A read fails instead of waiting if the applied index is more than this many entries behind the
 * read index.
 */
const MAX_READ_DISTANCE = 10_240;

/**
 * One node of a Raft group. This class connects the Raft core to a disk and a network. The core
 * hands out its pending work as `Ready` objects, and the node performs that work in the order that
 * Raft requires for safety (see docs/internals/raft.md, section 2). All methods return immediately
 * and deliver asynchronous results through callbacks.
 */
export class RaftNode<Result> {
  readonly #deps: RaftNodeDeps<Result>;
  readonly #core: RaftCore;
  readonly #pipeline: WritePipeline;
  readonly #applier: Applier<Result>;
  #status: RaftStatus;
  #membership: Membership;
  #isDraining = false;
  #hasStopped = false;
  /**
   * The outgoing messages that are being held back, oldest first. A message is released once the
   * `Ready` that produced it has been persisted.
   */
  #unsent: { readonly seq: number; readonly messages: readonly Message[] }[] = [];
  /**
   * The snapshot installations in progress. An installation is removed from this list once the
   * `Ready` that requested it has been persisted.
   */
  #installing: { readonly seq: number; readonly position: LogPosition }[] = [];
  #lastReadId = 0;
  readonly #reads = new Map<number, (result: ReadResult) => void>();
  #start: LogPosition;
  #snapshotIndex: number;
  #isSnapshotting = false;
  /** The error that caused a halt. */
  #haltCause: unknown;

  constructor(deps: RaftNodeDeps<Result>, from: RaftNodeStart) {
    this.#deps = deps;
    this.#core = new RaftCore(deps.raft, from.core);
    this.#start = from.core.start;
    this.#snapshotIndex = from.applied.index;
    this.#status = this.#core.status();
    this.#membership = this.#core.membership;
    const events = {
      onPersisted: (seq: number) => this.#persisted(seq),
      onFailed: (what: string, error: unknown) => this.#storageFailed(what, error),
      onWritten: (entries: readonly LogEntry[], startMs: number) => this.#written(entries, startMs),
    };
    this.#pipeline = new WritePipeline({ disk: deps.disk, events, nowMs: deps.nowMs }, from.disk);
    this.#applier = new Applier(
      {
        stateMachine: deps.stateMachine,
        checkpointEntries: deps.checkpointEntries ?? CHECKPOINT_ENTRIES,
        nowMs: deps.nowMs,
        defer: (callback) => deps.defer(() => this.#input(callback)),
        cachedEntries: (first, end) => this.#core.cachedEntries(first, end),
        loadEntries: (first, end, done) =>
          deps.disk.loadEntries(first, end, (entries) => this.#input(() => done(entries))),
        events: {
          onApplied: ({ index, payload }, elapsedMs) =>
            deps.events.onApply({ index, sizeBytes: payload.length, elapsedMs }),
          onCorrupt: (reason) => this.#core.storageCorrupt(reason),
          onUnsupported: (reason) => this.#core.storageFailed(reason),
        },
      },
      from.applied,
    );
    this.#drain();
  }

  tick(): void {
    this.#input(() => this.#core.tick());
  }

  /**
   * Starts an election without waiting for the timeout. A node without peers becomes leader
   * immediately.
   */
  campaign(): void {
    this.#input(() => this.#core.campaign());
  }

  /** Handles a message that has already been validated. */
  receive(message: Message): void {
    this.#input(() => this.#core.step(message));
  }

  /**
   * Called once a snapshot has been fully received, written to disk and verified. `from` is the
   * leader that sent it, and `term` is that leader's term.
   */
  snapshotReceived(from: NodeId, term: number, snapshot: SnapshotFacts): void {
    const { nodeId } = this.#deps.raft;
    this.#input(() => this.#core.step({ type: "install-snapshot", from, to: nodeId, term, snapshot }));
  }

  propose(payload: Uint8Array, done: (completion: ProposalCompletion<Result>) => void): void {
    this.#input(() => {
      const outcome = this.#core.propose(payload);
      if (outcome.type === "rejected") done(outcome);
      else this.#applier.awaitEntry(outcome.index, { term: outcome.term, done });
    });
  }

  /**
   * Prepares a linearizable read. Calls `done` once the local state includes every write that any
   * node acknowledged before this call. The caller should then read the state in the same event
   * loop iteration.
   */
  read(done: (result: ReadResult) => void): void {
    this.#input(() => {
      const readId = ++this.#lastReadId;
      const rejection = this.#core.readIndex(readId);
      if (rejection === undefined) this.#reads.set(readId, done);
      else done({ type: "failed", reason: rejection });
    });
  }

  changeMembership(target: MembershipTarget): number | ChangeRejection {
    return this.#input(() => this.#core.changeMembership(target));
  }

  transfer(target: NodeId): TransferRejection | undefined {
    return this.#input(() => this.#core.transfer(target));
  }

  peerUnreachable(node: NodeId): void {
    this.#input(() => this.#core.peerUnreachable(node));
  }

  /**
   * Writes a snapshot of the current state. The log entries that the snapshot covers are then
   * removed, except for the configured number of trailing entries.
   */
  takeSnapshot(done: (error?: unknown) => void): void {
    const position = this.#applier.applied;
    // Do not take a snapshot while another is being installed. The state machine may already hold
    // the new state while `position` still refers to the old state.
    const isInstalling = this.#installing.length > 0;
    if (this.#isSnapshotting || isInstalling || this.#hasStopped || position.index === this.#snapshotIndex) {
      done();
      return;
    }
    this.#isSnapshotting = true;
    const facts = { position, membership: this.#core.membershipAt(position.index) };
    this.#deps.disk.writeSnapshot(facts, (error) => {
      this.#isSnapshotting = false;
      if (error === undefined) this.#input(() => this.#snapshotWritten(position, done));
      else done(error);
    });
  }

  status(): RaftStatus {
    return this.#core.status();
  }

  get membership(): Membership {
    return this.#core.membership;
  }

  /** Returns the membership that is in effect after the entry at `index`. */
  membershipAt(index: number): Membership {
    return this.#core.membershipAt(index);
  }

  get isMembershipCommitted(): boolean {
    return this.#core.isMembershipCommitted;
  }

  get peers(): PeerStatus[] {
    return this.#core.peers();
  }

  get applied(): LogPosition {
    return this.#applier.applied;
  }

  /** The latest checkpoints, oldest first; see {@link CHECKPOINT_ENTRIES}. */
  get checkpoints(): readonly Checkpoint[] {
    return this.#applier.checkpoints;
  }

  /** Halts the node and marks it as corrupt. Call this when its state is known to be wrong. */
  haltCorrupt(reason: string): void {
    this.#input(() => this.#core.storageCorrupt(reason));
  }

  /** Returns the position of the entry at `index`, or undefined if the index is outside the log. */
  position(index: number): LogPosition | undefined {
    return this.#core.position(index);
  }

  /** The index of the last log entry that has been written to disk. */
  get stableIndex(): number {
    return this.#core.stableIndex;
  }

  /** Index of the first entry in the log. */
  get firstIndex(): number {
    return this.#start.index + 1;
  }

  get snapshotIndex(): number {
    return this.#snapshotIndex;
  }

  /** How long the oldest pending write has been running, or 0 if there is none. */
  get writeElapsedMs(): number {
    const startMs = this.#pipeline.oldestStartMs;
    return startMs === undefined ? 0 : this.#deps.nowMs() - startMs;
  }

  /**
   * Stops the node from acknowledging entries, sending messages and applying commands. Disk writes
   * that are already in progress may still finish.
   */
  stop(reason: string): void {
    this.#hasStopped = true;
    this.#applier.stop();
    this.#failWaiting(reason);
  }

  /**
   * Runs `change` to feed an input to the Raft core, and then processes any work that the core
   * produces in response.
   */
  #input<T>(change: () => T): T {
    const result = change();
    this.#drain();
    return result;
  }

  #drain(): void {
    if (this.#isDraining || this.#hasStopped) return;
    this.#isDraining = true;
    try {
      while (this.#core.hasReady() && !this.#hasStopped) this.#handle(this.#core.takeReady());
      this.#publish(this.#core.status());
    } finally {
      this.#isDraining = false;
    }
  }

  #handle(ready: Ready): void {
    for (const message of ready.immediate) this.#send(message);
    if (ready.afterPersist.length > 0) this.#unsent.push({ seq: ready.seq, messages: ready.afterPersist });
    if (ready.write?.snapshot) {
      this.#applier.pause();
      this.#installing.push({ seq: ready.seq, position: ready.write.snapshot.position });
    }
    if (ready.committed) this.#applier.advanceTo(ready.committed.to);
    for (const { origin, index } of ready.reads) this.#confirmRead(origin.readId, index);
    for (const readId of ready.failedReads) this.#endRead(readId, "the leader changed or is silent");
    for (const alarm of ready.alarms) this.#deps.events.onAlarm(alarm);
    this.#pipeline.add(ready.seq, ready.write);
  }

  #send(message: Message): void {
    if (message.type === "install-snapshot") this.#sendSnapshot(message.to, message.term);
    else if (message.type === "append" && message.rangeEnd !== undefined) this.#sendRange(message);
    else this.#deps.network.send(message);
  }

  #sendSnapshot(to: NodeId, term: number): void {
    this.#deps.network.sendSnapshot(to, term, (index) =>
      this.#input(() => this.#core.snapshotSent(to, index ?? 0, index !== undefined)),
    );
  }

  /**
   * Sends an append message whose entries are no longer in memory and must first be loaded from
   * disk. The entries cannot change in the meantime, because a leader never rewrites its own log.
   */
  #sendRange(message: Append): void {
    const { prev, rangeEnd = prev.index + 1, to } = message;
    this.#deps.disk.loadEntries(prev.index + 1, rangeEnd, (entries) => {
      if (this.#hasStopped) return;
      if (entries) this.#deps.network.send({ ...message, entries, rangeEnd: undefined });
      else this.#input(() => this.#core.rangeGone(to));
    });
  }

  #persisted(seq: number): void {
    if (this.#hasStopped) return;
    this.#input(() => {
      this.#core.persisted(seq);
      while (this.#installing.length > 0 && this.#installing[0]!.seq <= seq) {
        const { position } = this.#installing.shift()!;
        this.#start = position;
        this.#snapshotIndex = position.index;
        if (this.#installing.length === 0) this.#applier.resumeAt(position);
      }
      while (this.#unsent.length > 0 && this.#unsent[0]!.seq <= seq) {
        for (const message of this.#unsent.shift()!.messages) this.#deps.network.send(message);
      }
    });
  }

  #written(entries: readonly LogEntry[], startMs: number): void {
    const sizeBytes = entries.reduce((sum, { payload }) => sum + payload.length, 0);
    const elapsedMs = this.#deps.nowMs() - startMs;
    this.#deps.events.onWrite({ entryCount: entries.length, sizeBytes, elapsedMs });
  }

  #storageFailed(what: string, error: unknown): void {
    this.#core.storageFailed(what);
    this.#haltCause = error;
    this.#drain();
  }

  #confirmRead(readId: number, index: number): void {
    if (index - this.#applier.applied.index > MAX_READ_DISTANCE) {
      this.#endRead(readId, "the state is too far behind");
      return;
    }
    this.#applier.awaitIndex(index, () => {
      const done = this.#reads.get(readId);
      this.#reads.delete(readId);
      done?.({ type: "confirmed", index: this.#applier.applied.index });
    });
  }

  #endRead(readId: number, reason: string): void {
    const done = this.#reads.get(readId);
    this.#reads.delete(readId);
    done?.({ type: "failed", reason });
  }

  #failWaiting(reason: string): void {
    this.#applier.failWaiters(reason);
    for (const readId of this.#reads.keys()) this.#endRead(readId, reason);
  }

  /** Notifies the `onStatus` listener if the node's status has changed. */
  #publish(status: RaftStatus): void {
    const before = this.#status;
    const { membership } = this.#core;
    const isSameLead = before.term === status.term && before.leader === status.leader;
    if (isSameLead && before.role === status.role && membership === this.#membership && !status.halt) return;
    this.#status = status;
    this.#membership = membership;
    if (!isSameLead || status.halt) this.#failWaiting("the leader changed");
    this.#deps.events.onStatus(status);
    if (status.halt) {
      this.stop(status.halt.reason);
      this.#deps.events.onHalt(status.halt, this.#haltCause);
    }
  }

  /**
   * Compacts the log after a snapshot has been written, keeping the configured number of trailing
   * entries.
   */
  #snapshotWritten(position: LogPosition, done: (error?: unknown) => void): void {
    const { trailingEntries: entryCount, trailingBytes: sizeBytes = Infinity } = this.#deps;
    const start = this.#core.tailStart(position.index, { entryCount, sizeBytes });
    this.#snapshotIndex = Math.max(this.#snapshotIndex, position.index);
    if (!start || start.index <= this.#start.index || this.#hasStopped) {
      done();
      return;
    }
    this.#start = start;
    this.#core.compacted(start.index);
    this.#pipeline.noteCompacted(start.index + 1);
    this.#deps.disk.compactLog(start, (error) => {
      if (error !== undefined) this.#storageFailed("compacting the log failed", error);
      done(error);
    });
  }

  /** Index of the entry that contains the latest configuration. */
  get membershipIndex(): number {
    return this.#core.membershipIndex;
  }

  /**
   * Whether this node is a member of the group, according to the latest membership that it has
   * seen.
   */
  get isMember(): boolean {
    return isMember(this.#core.membership, this.#deps.raft.nodeId);
  }
}
