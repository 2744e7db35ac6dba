import { diskErrorOf, ResourceExhaustedError, RETRY_AFTER_MS, UnavailableError } from "@hearth/errors";
import { defaultRaftSettings, type Alarm, type LogEntry, type RaftStatus } from "@hearth/raft";
import { untilAborted, type Clock, type Random } from "@hearth/runtime";

import { markDiverged } from "../replicated-log/divergence-mark.ts";
import type { HardState } from "../replicated-log/hard-state.ts";
import type { Identity } from "../replicated-log/identity.ts";
import { chainValue } from "../replicated-log/log-entry.ts";
import {
  openStorage,
  type ClusterSettings,
  type OpenStorage,
  type StorageDeps,
} from "../replicated-log/open-storage.ts";
import type { RefusalReason } from "../replicated-log/recovery.ts";
import type { LogRole, LogStatus, ReplicatedLog, StateMachine } from "../replicated-log/replicated-log.ts";
import { FileDisk, type FileDiskSettings } from "./file-disk.ts";
import type { NodeNetwork } from "./node-ports.ts";
import { notLeader } from "./not-leader.ts";
import { RaftNode } from "./raft-node.ts";

export interface RaftLogSettings extends ClusterSettings, FileDiskSettings {
  /** See `RaftNodeDeps`. */
  readonly trailingEntries: number;
  readonly trailingBytes?: number | undefined;
  readonly checkpointEntries?: number | undefined;
}

export interface RaftLogDeps<Result> extends StorageDeps {
  readonly stateMachine: StateMachine<Result>;
  readonly clock: Clock;
  readonly random: Random;
  readonly network: NodeNetwork;
  readonly observer: LogObserver;
}

/** Receives events. Decides what to count or log, and what ends the process. */
export interface LogObserver {
  /** Called once, when the role becomes `corrupt` or `failed`. */
  onProblem(role: "corrupt" | "failed", problem: string, cause: unknown): void;
  onWrite(batch: { entryCount: number; sizeBytes: number; elapsedMs: number }): void;
  onApply(command: { elapsedMs: number; sizeBytes: number }): void;
  onSnapshot(snapshot: { sizeBytes: number; elapsedMs: number }): void;
  /** Called when the role, the term, the leader or the members have changed. */
  onStatus?(status: RaftStatus): void;
  /** Reports a condition that operators should look at. The node continues. */
  onAlarm?(alarm: Alarm): void;
}

/** The network of a node without peers. */
export const noNetwork: NodeNetwork = {
  send() {},
  sendSnapshot(_to, _term, done) {
    queueMicrotask(() => done(undefined));
  },
};

const ROLES: Readonly<Record<RaftStatus["role"], LogRole>> = {
  follower: "follower",
  "pre-candidate": "candidate",
  candidate: "candidate",
  leader: "leader",
};

/**
 * Offers the log of a Raft group through promises: opens the files, runs the node on them, and
 * translates its outcomes into results and errors. A single node needs no network and is elected
 * immediately; everything else is the same.
 */
export class RaftReplicatedLog<Result> implements ReplicatedLog<Result>, AsyncDisposable {
  readonly #deps: RaftLogDeps<Result>;
  readonly #settings: RaftLogSettings;
  #node: RaftNode<Result> | undefined;
  #disk: FileDisk | undefined;
  #identity: Identity | undefined;
  #role: LogRole = "starting";
  #problem: string | undefined;
  /** Writes fail although the files are intact: the state is complete, but accepts no changes. */
  #isCutOffFromDisk = false;
  /** Why proposals are temporarily refused. */
  #hold: string | undefined;
  #bytesSinceSnapshot = 0;
  /** Called when the node's status changes, or a problem ends this log. */
  #onChange: (() => void) | undefined;

  constructor(deps: RaftLogDeps<Result>, settings: RaftLogSettings) {
    this.#deps = deps;
    this.#settings = settings;
  }

  /**
   * Reads the files and starts the node. When this resolves, a single node leads and has applied
   * its whole log. If files are damaged, this does not throw, but the role becomes `corrupt`.
   *
   * @throws {KvLockedError} if another process uses the files, and disk errors.
   */
  async start(): Promise<void> {
    const storage = await openStorage(this.#deps, this.#settings, this.#deps.stateMachine);
    if (storage.type === "refused") {
      this.#end("corrupt", problemOf(storage), storage.cause);
      return;
    }
    try {
      await this.#run(storage);
    } catch (error) {
      // Otherwise, the files would still be locked at the next attempt.
      await storage.hardStateFile[Symbol.asyncDispose]();
      await storage.log[Symbol.asyncDispose]();
      throw error;
    }
    if (this.#isAlone) await this.#leadAlone();
    if (this.#role === "starting") this.#role = "follower";
  }

  async propose(command: Uint8Array, signal: AbortSignal): Promise<Result> {
    signal.throwIfAborted();
    const node = this.#runningNode();
    if (this.#hold !== undefined) throw new ResourceExhaustedError(this.#hold, { retryAfterMs: 10_000 });
    const outcome = new Promise<Result>((resolve, reject) => {
      node.propose(command, (answer) => {
        switch (answer.type) {
          case "applied":
            return resolve(answer.result);
          case "unknown":
            return reject(
              new UnavailableError(
                `the outcome is unknown, retry with the same request id: ${answer.reason}`,
              ),
            );
          case "refused":
            return reject(this.#refusal(answer.reason));
        }
      });
    });
    return untilAborted(outcome, signal);
  }

  async readIndex(signal: AbortSignal): Promise<number> {
    // Everything acknowledged has been applied, and without peers nothing newer can exist.
    if (this.#isCutOffFromDisk && this.#isAlone) return this.status().appliedIndex;
    const node = this.#runningNode();
    const index = new Promise<number>((resolve, reject) => {
      node.read((result) => {
        if (result.type === "confirmed") resolve(result.index);
        else
          reject(
            new UnavailableError(`cannot confirm that the metastore's state is current: ${result.reason}`),
          );
      });
    });
    return untilAborted(index, signal);
  }

  /** The node. Undefined until {@link start} has opened the files. */
  get node(): RaftNode<Result> | undefined {
    return this.#node;
  }

  /** Identity stored in the files. Undefined until they are open. */
  get identity(): Identity | undefined {
    return this.#identity;
  }

  status(): LogStatus {
    const node = this.#node;
    const raft = node?.status();
    const isRunning = this.#problem === undefined && this.#role !== "stopped";
    return {
      role: isRunning && raft && this.#role !== "starting" ? ROLES[raft.role] : this.#role,
      problem: this.#problem,
      term: raft?.term ?? 0,
      firstIndex: node?.firstIndex ?? 1,
      lastIndex: raft?.lastIndex ?? 0,
      commitIndex: raft?.commit ?? 0,
      appliedIndex: node?.applied.index ?? 0,
      snapshotIndex: node?.snapshotIndex ?? 0,
    };
  }

  /**
   * Advances the clock of the Raft core. Call this at a fixed interval. A node without peers does
   * not need it.
   */
  tick(): void {
    if (this.#problem === undefined && this.#role !== "stopped") this.#node?.tick();
  }

  /**
   * Refuses proposals for the given reason, until called with undefined. Reads and snapshots
   * continue.
   */
  hold(reason: string | undefined): void {
    this.#hold = reason;
  }

  /** Whether proposals are refused, either temporarily or because the disk failed. */
  get isHeld(): boolean {
    return this.#hold !== undefined || this.#isCutOffFromDisk;
  }

  /**
   * Stops this node as `corrupt` because its state differs from that of the group. Resolves once a
   * mark is on disk that prevents a restart on the same files, because their snapshots may contain
   * the wrong state.
   *
   * @param detail - what differs, and what to do about it.
   * @throws disk errors. The node has stopped nevertheless.
   */
  async stopDiverged(detail: string): Promise<void> {
    if (this.#problem !== undefined) return;
    this.#node?.haltCorrupt(`the metastore's state has diverged: reason=STATE_DIVERGED ${detail}`);
    await markDiverged(this.#deps.directory, detail);
  }

  /**
   * Whether only the disk prevents writes. The node can continue after the disk has recovered and
   * the files were reopened.
   */
  get isCutOffFromDisk(): boolean {
    return this.#isCutOffFromDisk;
  }

  /** Duration of the current write so far, or 0 if there is none. */
  get writeElapsedMs(): number {
    return this.#node?.writeElapsedMs ?? 0;
  }

  /** Number of entries, and size of the commands, that were applied since the last snapshot. */
  get sinceSnapshot(): { entryCount: number; sizeBytes: number } {
    const { appliedIndex, snapshotIndex } = this.status();
    return { entryCount: appliedIndex - snapshotIndex, sizeBytes: this.#bytesSinceSnapshot };
  }

  async takeSnapshot(signal: AbortSignal): Promise<void> {
    const node = this.#node;
    if (!node || this.#problem !== undefined) return;
    signal.throwIfAborted();
    const startMs = this.#deps.clock.monotonicMs();
    const bytesBefore = this.#bytesSinceSnapshot;
    this.#snapshotStartMs = startMs;
    await new Promise<void>((resolve, reject) => {
      node.takeSnapshot((error) => (error === undefined ? resolve() : reject(error)));
    });
    this.#bytesSinceSnapshot -= bytesBefore;
  }

  #snapshotStartMs = 0;

  /** Finishes running operations and closes the files. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#problem === undefined) this.#role = "stopped";
    await this.#disk?.[Symbol.asyncDispose]();
    this.#node?.stop("the metastore is shutting down");
    this.#disk = undefined;
  }

  async #run(storage: OpenStorage): Promise<void> {
    const { hardStateFile, snapshot, start, end } = storage;
    // Move the witness to the end of the log: from now on, this node may acknowledge entries beyond
    // the old witness.
    const hardState = { ...storage.hardState, witness: end };
    const { clock, random, stateMachine, observer, network } = this.#deps;
    const entries: LogEntry[] = [];
    for await (const { entry } of storage.log.entries(start.index + 1)) if (entry) entries.push(entry);
    // The sequence number of this write also serves as boot id, because it is never reused.
    await hardStateFile.write(hardState);
    const disk = new FileDisk(
      {
        ...storage,
        identity: hardState.identity,
        snapshots: this.#deps.snapshots,
        stateMachine,
        onSnapshot: ({ sizeBytes }) =>
          observer.onSnapshot({ sizeBytes, elapsedMs: clock.monotonicMs() - this.#snapshotStartMs }),
      },
      this.#settings,
    );
    this.#disk = disk;
    this.#identity = hardState.identity;
    this.#node = new RaftNode<Result>(
      {
        raft: {
          nodeId: hardState.identity.nodeId,
          bootId: hardStateFile.sequence,
          random: () => random.next(),
          chainOf: chainValue,
          settings: defaultRaftSettings,
        },
        disk,
        network,
        stateMachine,
        nowMs: () => clock.monotonicMs(),
        defer: (turn) => void setImmediate(turn),
        events: this.#events(),
        trailingEntries: this.#settings.trailingEntries,
        trailingBytes: this.#settings.trailingBytes,
        checkpointEntries: this.#settings.checkpointEntries,
      },
      {
        core: {
          ...factsOf(hardState),
          start,
          entries,
          membership: storage.membership,
          applied: snapshot.index,
        },
        disk: { ...factsOf(hardState), firstIndex: start.index + 1, lastIndex: end.index },
        applied: snapshot,
      },
    );
  }

  #events(): ConstructorParameters<typeof RaftNode<Result>>[0]["events"] {
    const { observer } = this.#deps;
    return {
      onStatus: (status) => {
        observer.onStatus?.(status);
        this.#onChange?.();
      },
      onHalt: ({ type, reason }, cause) =>
        this.#end(type === "corrupt" ? "corrupt" : "failed", reason, cause),
      onAlarm: (alarm) => observer.onAlarm?.(alarm),
      onWrite: (batch) => observer.onWrite(batch),
      onApply: (command) => {
        this.#bytesSinceSnapshot += command.sizeBytes;
        observer.onApply(command);
      },
    };
  }

  get #isAlone(): boolean {
    const { voters, outgoing } = this.#node?.membership ?? { voters: [], outgoing: [] };
    return voters.length === 1 && outgoing.length === 0 && voters[0] === this.#identity?.nodeId;
  }

  /**
   * Starts an election, then waits until the new leader's first entry, and so everything before it,
   * has been applied.
   */
  async #leadAlone(): Promise<void> {
    const node = this.#node;
    if (!node || this.#problem !== undefined) return;
    const isLeading = new Promise<void>((resolve) => {
      this.#onChange = () => {
        if (this.#problem !== undefined) resolve();
        else if (node.status().role === "leader") node.read(() => resolve());
      };
    });
    node.campaign();
    await isLeading;
    this.#onChange = undefined;
  }

  #runningNode(): RaftNode<Result> {
    if (this.#problem !== undefined) throw new UnavailableError(this.#problem);
    const { role } = this.status();
    if (!this.#node || role === "starting" || role === "stopped") {
      throw new UnavailableError(`the metastore is not ready: role=${role}`);
    }
    return this.#node;
  }

  #refusal(reason: "not-leader" | "transferring" | "too-much-uncommitted"): Error {
    if (reason === "too-much-uncommitted") {
      const { maxUncommittedBytes } = defaultRaftSettings;
      return new ResourceExhaustedError(
        `too many uncommitted proposals: limit_bytes=${maxUncommittedBytes}`,
        { retryAfterMs: RETRY_AFTER_MS },
      );
    }
    return notLeader(this.#node?.status().leader);
  }

  /** Ends this log permanently: from now on, nothing is acknowledged anymore. */
  #end(role: "corrupt" | "failed", problem: string, cause: unknown): void {
    if (this.#problem !== undefined) return;
    const failure = diskErrorOf(cause, "the metastore's folder");
    this.#isCutOffFromDisk = role === "failed" && failure !== undefined;
    this.#role = role;
    this.#problem = failure ? `${problem}: ${failure.message}` : problem;
    this.#deps.observer.onProblem(role, this.#problem, cause);
    this.#onChange?.();
  }
}

function problemOf({ reason, detail }: { reason: RefusalReason; detail?: string | undefined }): string {
  return reason === "RECOVERY_UNFINISHED"
    ? `a recovery was interrupted, run recover-metastore again: reason=${reason}`
    : `the metastore's files are damaged: reason=${reason}${detail === undefined ? REMEDY : ` ${detail}`}`;
}

const REMEDY =
  "; move the folders of -metastore.raft.dir away, then start this node again if it has peers, or run rebuild-index if it has none " +
  "(docs/operate-metastore.md)";

function factsOf({ term, vote, witness }: HardState): Omit<HardState, "identity"> {
  return { term, vote, witness };
}
