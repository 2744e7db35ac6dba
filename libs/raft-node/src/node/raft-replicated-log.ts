import { commandLine } from "@hearth/config";
import { diskErrorOf, ResourceExhaustedError, RETRY_AFTER_MS, UnavailableError } from "@hearth/errors";
import { defaultRaftSettings, type Alarm, type LogEntry, type RaftStatus } from "@hearth/raft";
import { scaledLimit, Semaphore, untilAborted, type Clock, type Random } from "@hearth/runtime";

import {
  markDiverged,
  openStorage,
  type ClusterSettings,
  type OpenStorage,
  type StorageDeps,
} from "../replicated-log/open-storage.ts";
import type { HardState } from "../replicated-log/hard-state.ts";
import type { Identity } from "../replicated-log/identity.ts";
import { chainValue } from "../replicated-log/log-entry.ts";
import type { RefusalReason } from "../replicated-log/recovery.ts";
import {
  type LogRole,
  type LogStatus,
  type ReplicatedLog,
  type StateMachine,
  notLeader,
} from "../replicated-log/replicated-log.ts";
import { FileDisk, type FileDiskSettings } from "./file-disk.ts";
import type { NodeNetwork } from "./node-ports.ts";
import { RaftNode } from "./raft-node.ts";

export interface RaftLogSettings extends ClusterSettings, FileDiskSettings {
  /**
   * The number of entries to keep in the log after a snapshot. See `RaftNodeDeps` for details on
   * this field and the next two.
   */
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

/**
 * Receives events from the replicated log. The implementation decides which events to log or count
 * in metrics, and which should terminate the process.
 */
export interface LogObserver {
  /** Called once, when the role becomes `corrupt` or `failed`. */
  onProblem(role: "corrupt" | "failed", problem: string, cause: unknown): void;
  onWrite(batch: { entryCount: number; sizeBytes: number; elapsedMs: number }): void;
  onApply(command: { elapsedMs: number; sizeBytes: number }): void;
  onSnapshot(snapshot: { sizeBytes: number; elapsedMs: number }): void;
  /** Called when the role, the term, the leader or the members have changed. */
  onStatus?(status: RaftStatus): void;
  /** Called for a problem that needs an operator's attention but does not stop the node. */
  onAlarm?(alarm: Alarm): void;
}

/** A no-op network for a node that has no peers. */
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
 * A promise-based interface to a Raft group's log. It opens the node's files, runs a {@link
 * RaftNode} on top of them, and converts the node's callbacks into results and errors. A
 * single-node group works the same way, except that it needs no network and elects itself
 * immediately.
 */
export class RaftReplicatedLog<Result> implements ReplicatedLog<Result>, AsyncDisposable {
  readonly #deps: RaftLogDeps<Result>;
  readonly #settings: RaftLogSettings;
  #node: RaftNode<Result> | undefined;
  #disk: FileDisk | undefined;
  #identity: Identity | undefined;
  #role: LogRole = "starting";
  #problem: string | undefined;
  /**
   * Whether the node halted because of a disk error rather than corruption. After a disk error, the
   * node's state is still valid, but the node cannot accept any changes.
   */
  #isCutOffFromDisk = false;
  /** The reason why proposals are temporarily suspended, if they are. */
  #suspension: string | undefined;
  /** An operator may ask for a snapshot while a scheduled one is being written. */
  readonly #snapshots = new Semaphore(1);
  #snapshotStartMs = 0;
  #bytesSinceSnapshot = 0;
  /** Called when the node's status changes or when the log fails permanently. */
  #onChange: (() => void) | undefined;

  constructor(deps: RaftLogDeps<Result>, settings: RaftLogSettings) {
    this.#deps = deps;
    this.#settings = settings;
  }

  /**
   * Reads the node's files and starts the node. By the time the promise resolves, a node without
   * peers has become leader and applied its whole log. If the files are corrupt, the node's role is
   * set to `corrupt` and no error is thrown.
   *
   * @throws {KvLockedError} if another process is using the files.
   * @throws {FailedPreconditionError} if the configured initial peers differ from those that formed
   *   the group, or if a snapshot has an unsupported version or needs more memory.
   * @throws if a disk operation fails.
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
      // Close the files to release their locks before the next startup attempt.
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
    if (this.#suspension !== undefined)
      throw new ResourceExhaustedError(this.#suspension, { retryAfterMs: 10_000 });
    const outcome = new Promise<Result>((resolve, reject) => {
      node.propose(command, (completion) => {
        switch (completion.type) {
          case "applied":
            return resolve(completion.result);
          case "unknown":
            return reject(
              new UnavailableError(
                `the outcome is unknown, retry with the same request id: ${completion.reason}`,
              ),
            );
          case "rejected":
            return reject(this.#proposalError(completion.reason));
        }
      });
    });
    return untilAborted(outcome, signal);
  }

  async readIndex(signal: AbortSignal): Promise<number> {
    // A single node can keep serving reads after its disk fails. It has applied every write that it
    // acknowledged, and there are no peers that could have accepted newer writes.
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

  /** The underlying Raft node, or undefined until {@link start} has opened the files. */
  get node(): RaftNode<Result> | undefined {
    return this.#node;
  }

  /** The identity stored in the node's files, or undefined until the files have been opened. */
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
   * not need to be ticked.
   */
  tick(): void {
    if (this.#problem === undefined && this.#role !== "stopped") this.#node?.tick();
  }

  /**
   * Temporarily rejects proposals, using `reason` as the error message. Pass undefined to accept
   * proposals again. Reads and snapshots are not affected.
   */
  suspend(reason: string | undefined): void {
    this.#suspension = reason;
  }

  /** Whether proposals are rejected, either temporarily or because the disk failed. */
  get isSuspended(): boolean {
    return this.#suspension !== undefined || this.#isCutOffFromDisk;
  }

  /**
   * Halts this node as `corrupt` because its state has diverged from the rest of the group. The
   * node's snapshots may contain the bad state, so this also writes a marker file that prevents a
   * restart from the same files. The promise resolves once the marker is on disk.
   *
   * @param detail - a message for operators that describes the difference and how to recover.
   * @throws a disk error if the marker cannot be written. The node is halted either way.
   */
  async stopDiverged(detail: string): Promise<void> {
    if (this.#problem !== undefined) return;
    this.#node?.haltCorrupt(`the metastore's state has diverged: reason=STATE_DIVERGED ${detail}`);
    await markDiverged(this.#deps.directory, detail);
  }

  /**
   * Whether the node halted because of a disk error rather than corruption. If so, it can resume
   * once the disk has recovered and the files have been reopened.
   */
  get isCutOffFromDisk(): boolean {
    return this.#isCutOffFromDisk;
  }

  /** How long the current write has been running, or 0 if there is none. */
  get writeElapsedMs(): number {
    return this.#node?.writeElapsedMs ?? 0;
  }

  /**
   * The number of entries applied since the last snapshot, and the total size of their commands.
   */
  get sinceSnapshot(): { entryCount: number; sizeBytes: number } {
    const { appliedIndex, snapshotIndex } = this.status();
    return { entryCount: appliedIndex - snapshotIndex, sizeBytes: this.#bytesSinceSnapshot };
  }

  takeSnapshot(signal: AbortSignal): Promise<void> {
    return this.#snapshots.run(async () => {
      const node = this.#node;
      if (!node || this.#problem !== undefined) return;
      const bytesBefore = this.#bytesSinceSnapshot;
      this.#snapshotStartMs = this.#deps.clock.monotonicMs();
      await new Promise<void>((resolve, reject) => {
        node.takeSnapshot((error) => (error === undefined ? resolve() : reject(error)));
      });
      this.#bytesSinceSnapshot -= bytesBefore;
    }, signal);
  }

  /** Waits for pending operations to finish, then closes the files. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#problem === undefined) this.#role = "stopped";
    await this.#disk?.[Symbol.asyncDispose]();
    this.#node?.stop("the metastore is shutting down");
    this.#disk = undefined;
  }

  async #run(storage: OpenStorage): Promise<void> {
    const { hardStateFile, snapshot, start, end } = storage;
    // The durable index records the last entry that this node has acknowledged. Once the node is
    // running, it may acknowledge any entry that is already in its log, so we first move the
    // durable index to the end of the log.
    const hardState = { ...storage.hardState, durable: end };
    const { clock, random, stateMachine, observer, network } = this.#deps;
    const cachedBytes = scaledLimit(defaultRaftSettings.cachedBytes);
    const entries = await entriesAtStart(storage, cachedBytes);
    // The sequence number of this write is never reused, so we also use it as the node's boot ID
    // below, which must increase with every restart.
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
          settings: { ...defaultRaftSettings, cachedBytes },
        },
        disk,
        network,
        stateMachine,
        nowMs: () => clock.monotonicMs(),
        defer: (callback) => void setImmediate(callback),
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
   * Elects this node as the leader of a single-node group, and waits until the first entry of the
   * new term has been applied. At that point, all earlier entries have been applied too.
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

  #proposalError(reason: "not-leader" | "transferring" | "too-much-uncommitted"): Error {
    if (reason === "too-much-uncommitted") {
      const { maxUncommittedBytes } = defaultRaftSettings;
      return new ResourceExhaustedError(
        `too many uncommitted proposals: limit_bytes=${maxUncommittedBytes}`,
        { retryAfterMs: RETRY_AFTER_MS },
      );
    }
    return notLeader(this.#node?.status().leader);
  }

  /** Puts the log into a permanent error state, after which it acknowledges no more writes. */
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

/**
 * Reads the log for the Raft core. The log may not fit in memory, for example after `rebuild-index`
 * has registered all blocks again. The core keeps only the size of commands that are too old for
 * its cache, so we replace their payloads with views of one blank buffer. The real payloads are
 * read again when they are applied or sent.
 */
async function entriesAtStart({ log, start }: OpenStorage, cachedBytes: number): Promise<LogEntry[]> {
  const entries: LogEntry[] = [];
  let blank = new Uint8Array(0);
  let firstKept = 0;
  let keptBytes = 0;
  for await (const { entry } of log.entries(start.index + 1)) {
    if (!entry) continue;
    entries.push(entry);
    for (keptBytes += entry.payload.length; keptBytes > cachedBytes; firstKept++) {
      const old = entries[firstKept]!;
      const { length } = old.payload;
      keptBytes -= length;
      if (length > blank.length) blank = new Uint8Array(2 * length);
      if (old.type === "command") entries[firstKept] = { ...old, payload: blank.subarray(0, length) };
    }
  }
  return entries;
}

function problemOf({ reason, detail }: { reason: RefusalReason; detail?: string | undefined }): string {
  return `the metastore's files are corrupt: reason=${reason}${detail === undefined ? REMEDY : ` ${detail}`}`;
}

const REMEDY =
  "; stop this node, move the folders of -metastore.raft.dir and -metastore.raft.snapshots-dir away and start it again. If it has no peers, then run " +
  `'${commandLine("rebuild-index")}' (docs/operations/backup-and-recovery.md)`;

function factsOf({ term, vote, durable }: HardState): Omit<HardState, "identity"> {
  return { term, vote, durable };
}
