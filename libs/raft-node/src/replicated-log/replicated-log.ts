import { NotLeaderError } from "@hearth/errors";
import { nameOf, type NodeId } from "@hearth/raft";

/**
 * A durable log of commands, and the state machine that applies them. The metastore proposes
 * commands and reads its state through this interface.
 */
export interface ReplicatedLog<Result> {
  /**
   * Appends a command to the log, waits until it is committed, and applies it. Commands take effect
   * in the order in which they were proposed.
   *
   * @returns the result of applying the command.
   * @throws {NotLeaderError} if this node is not the leader, or is transferring leadership. The
   *   command has not been appended.
   * @throws {UnavailableError} if this node cannot accept proposals, or if the outcome is unknown.
   *   The command may still take effect, so retry with the same request ID.
   * @throws {ResourceExhaustedError} if there are too many uncommitted proposals, or if proposals
   *   are suspended.
   * @throws the abort reason if `signal` is aborted. In that case, too, the command may still take
   *   effect.
   */
  propose(command: Uint8Array, signal: AbortSignal): Promise<Result>;
  /**
   * Waits until the local state machine has applied every command that any node acknowledged before
   * this call. Reading the state is then linearizable, provided that the read happens in the same
   * iteration of the event loop.
   *
   * @returns the last applied index.
   * @throws {UnavailableError} if this node cannot confirm that its state is current.
   * @throws the abort reason if `signal` is aborted. The signal needs a deadline, because a
   *   follower does not repeat a request that the leader leaves unanswered.
   */
  readIndex(signal: AbortSignal): Promise<number>;
  status(): LogStatus;
  /**
   * Writes a snapshot of the current state, and removes log entries that are no longer needed. It
   * first waits for any snapshot that is being written. It does nothing if the latest snapshot is
   * up to date, if one is being installed, or if the node is not running.
   *
   * @throws {DataLossError} if the new snapshot is corrupt when it is read back.
   * @throws {KvWriteError} if the log entries cannot be removed. The role then becomes `failed`.
   * @throws the abort reason if `signal` aborts before the writing starts.
   * @throws if a disk operation fails, or if the log is closed while the snapshot is being written.
   */
  takeSnapshot(signal: AbortSignal): Promise<void>;
}

export type LogRole =
  | "starting"
  | "follower"
  | "candidate"
  | "leader"
  /**
   * This node's files are corrupt, or its state has diverged from the rest of the group. The node
   * rejects reads and writes until an operator steps in.
   */
  | "corrupt"
  /**
   * A write failed, or a log entry requires a newer version of Hearth. The node rejects further
   * writes, and the process should exit.
   */
  | "failed"
  | "stopped";

export interface LogStatus {
  readonly role: LogRole;
  /** Explains why the role is `corrupt` or `failed`. */
  readonly problem: string | undefined;
  readonly term: number;
  /** Index of the first entry in the log. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /**
   * The index of the last committed entry. It is always between `appliedIndex` and `lastIndex`,
   * inclusive.
   */
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The index of the last entry included in the latest snapshot. */
  readonly snapshotIndex: number;
}

/** The state machine to which committed commands are applied. */
export interface StateMachine<Result> {
  /**
   * Applies a command to the state. The implementation must be deterministic and must handle any
   * input.
   */
  apply(command: Uint8Array): Outcome<Result>;
  /**
   * Returns a digest of the current state. The digest must be cheap to compute. It must also depend
   * on nothing but the state, so that nodes with the same state report the same digest.
   */
  digest(): string;
  /**
   * Captures the current state as a sequence of snapshot frames. Subsequent state changes do not
   * affect the frames, so the caller may iterate over them later.
   */
  capture(): Iterable<Uint8Array>;
  /**
   * Begins restoring from a snapshot. The caller adds the snapshot's frames to the returned object,
   * and then calls `finish` to replace the whole state.
   */
  restore(): StateRestore;
}

export interface StateRestore {
  /**
   * Adds the next frame of the snapshot.
   *
   * @throws {DataLossError} if the frame is invalid.
   * @throws {FailedPreconditionError} if the snapshot has an unsupported version or needs more
   *   memory. Recovery then fails instead of treating the snapshot as corrupt.
   */
  add(frame: Uint8Array): void;
  /**
   * Completes the restore by replacing the current state with the restored state.
   *
   * @throws {DataLossError} if frames are missing.
   */
  finish(): void;
}

export type Outcome<Result> =
  | { readonly type: "applied"; readonly result: Result }
  /**
   * The command needs a newer version or more memory, so this node must stop without applying it.
   */
  | { readonly type: "unsupported"; readonly reason: string };

/**
 * Creates the error for a request that only the leader can handle.
 *
 * @param leader - the current leader, or undefined if it is not known.
 */
export function notLeader(leader: NodeId | undefined): NotLeaderError {
  if (leader === undefined) return new NotLeaderError("the metastore currently has no leader");
  const address = nameOf(leader);
  return new NotLeaderError("another node leads the metastore", {
    operatorFacts: `leader=${leader}`,
    leader: { id: leader, address },
  });
}
