import type { LogEntry, LogPosition, NodeId } from "./entry.ts";
import type { Message, SnapshotMeta } from "./message.ts";
import type { Alarm, Halt, RaftState, Role } from "./raft-state.ts";
import type { ConfirmedRead } from "./read-queue.ts";

/**
 * A batch of work for the driver, the code that does the I/O for `RaftCore`. The driver starts
 * persisting `write`, and sends the `immediate` messages without waiting for the disk. Once this
 * write and all earlier writes are on disk, the driver calls `persisted(seq)` and sends the
 * `afterPersist` messages.
 */
export interface Ready {
  /** The sequence number, which increases by one with each `Ready`. */
  readonly seq: number;
  /** The changes to write to disk, or undefined if there are none. */
  readonly write: ReadyWrite | undefined;
  readonly immediate: readonly Message[];
  readonly afterPersist: readonly Message[];
  /**
   * The inclusive range of entries to apply, in order. These entries are committed and already on
   * this node's disk.
   */
  readonly committed: { readonly from: number; readonly to: number } | undefined;
  /**
   * The reads for which a quorum has confirmed the leader. Each can be served once the log has been
   * applied up to its `index`.
   */
  readonly reads: readonly ConfirmedRead[];
  /** The IDs of reads that failed. A retry must use a new ID. */
  readonly failedReads: readonly number[];
  readonly status: RaftStatus;
  readonly alarms: readonly Alarm[];
}

/**
 * The changes that the driver must write to disk for one `Ready`. The driver first installs the
 * snapshot, then truncates the log and appends the entries in one atomic write, and finally stores
 * the term and vote.
 */
export interface ReadyWrite {
  readonly hard: HardStateChange | undefined;
  /** A snapshot to install. It replaces the whole log and the contents of the state machine. */
  readonly snapshot: SnapshotMeta | undefined;
  /** If set, all entries after this position must be removed before `entries` are appended. */
  readonly truncateAfter: LogPosition | undefined;
  readonly entries: readonly LogEntry[];
}

/** The hard state is what a node must remember across a restart, besides its log. */
export interface HardStateChange {
  readonly term: number;
  readonly vote: NodeId | undefined;
}

export interface RaftStatus {
  readonly role: Role;
  readonly term: number;
  readonly leader: NodeId | undefined;
  readonly commit: number;
  readonly lastIndex: number;
  readonly halt: Halt | undefined;
}

/**
 * Returns whether there is work for the driver. A halted node only reports failed reads and alarms,
 * and no longer writes, sends or applies anything.
 */
export function hasReady(raft: RaftState): boolean {
  if (raft.halt) return raft.failedReads.length > 0 || raft.alarms.length > 0;
  return (
    raft.immediate.length > 0 ||
    raft.afterPersist.length > 0 ||
    raft.log.hasUnwritten ||
    raft.pendingSnapshot !== undefined ||
    raft.term !== raft.handedTerm ||
    raft.vote !== raft.handedVote ||
    raft.confirmedReads.length > 0 ||
    raft.failedReads.length > 0 ||
    raft.alarms.length > 0 ||
    Math.min(raft.commit, raft.log.stableIndex) > raft.handedCommit
  );
}

export function takeReady(raft: RaftState): Ready {
  const seq = ++raft.seq;
  const ready: Ready = {
    seq,
    write: raft.halt ? undefined : takeWrite(raft, seq),
    immediate: raft.immediate,
    afterPersist: raft.afterPersist,
    committed: raft.halt ? undefined : takeCommitted(raft),
    reads: raft.confirmedReads,
    failedReads: raft.failedReads,
    status: statusOf(raft),
    alarms: raft.alarms,
  };
  raft.immediate = [];
  raft.afterPersist = [];
  raft.confirmedReads = [];
  raft.failedReads = [];
  raft.alarms = [];
  return ready;
}

export function statusOf(raft: RaftState): RaftStatus {
  const { role, term, leader, commit, halt } = raft;
  return { role, term, leader, commit, lastIndex: raft.log.lastIndex, halt };
}

function takeWrite(raft: RaftState, seq: number): ReadyWrite | undefined {
  const isHardChanged = raft.term !== raft.handedTerm || raft.vote !== raft.handedVote;
  if (!isHardChanged && !raft.log.hasUnwritten && raft.pendingSnapshot === undefined) return undefined;
  const hard = isHardChanged ? { term: raft.term, vote: raft.vote } : undefined;
  if (hard) {
    raft.handedTerm = hard.term;
    raft.handedVote = hard.vote;
    raft.hardSeq = seq;
  }
  const snapshot = raft.pendingSnapshot;
  raft.pendingSnapshot = undefined;
  raft.writes.push({ seq, tick: raft.ticks });
  return { hard, snapshot, ...raft.log.handOut(seq) };
}

function takeCommitted(raft: RaftState): Ready["committed"] {
  const to = Math.min(raft.commit, raft.log.stableIndex);
  if (to <= raft.handedCommit) return undefined;
  const from = raft.handedCommit + 1;
  raft.handedCommit = to;
  return { from, to };
}
