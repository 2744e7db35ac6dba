import type { LogEntry, LogPosition, NodeId } from "./entry.ts";
import type { Membership } from "./membership.ts";

/**
 * Messages between nodes. `term` is the sender's term, except that pre-votes and responses that
 * grant them carry the proposed term.
 */
export type Message =
  | PreVote
  | PreVoteResponse
  | Vote
  | VoteResponse
  | Append
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | InstallSnapshot
  | StaleTerm
  | ReadIndex
  | ReadIndexResponse
  | TimeoutNow;

interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
}

/**
 * Asks whether the receiver would vote for the sender. Changes neither term nor vote on either side
 * (Raft thesis §9.6).
 */
export interface PreVote extends Envelope {
  readonly type: "pre-vote";
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export interface PreVoteResponse extends Envelope {
  readonly type: "pre-vote-response";
  readonly isGranted: boolean;
}

export interface Vote extends Envelope {
  readonly type: "vote";
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The leader requested this election, so nodes vote even though they still hear from it. */
  readonly isTransfer: boolean;
}

export interface VoteResponse extends Envelope {
  readonly type: "vote-response";
  readonly isGranted: boolean;
}

export interface Append extends Envelope {
  readonly type: "append";
  /** The position that the entries follow. */
  readonly prev: LogPosition;
  /** The leader's commit index. */
  readonly commit: number;
  /** May be empty: the message then only checks `prev` and carries the commit index. */
  readonly entries: readonly LogEntry[];
  /**
   * Set when the entries `[prev.index + 1, rangeEnd)` are no longer in memory: `entries` is empty,
   * and the driver loads them before sending.
   */
  readonly rangeEnd: number | undefined;
}

export interface AppendResponse extends Envelope {
  readonly type: "append-response";
  /** Set if the follower does not have `prev`. */
  readonly rejection: AppendRejection | undefined;
  /** The follower's log matches the leader's and is on disk up to this index. 0 in a rejection. */
  readonly matchIndex: number;
  readonly lastIndex: number;
  /**
   * Identifies the responding process. After a restart, a node may have lost what it acknowledged.
   */
  readonly bootId: number;
}

export interface AppendRejection {
  /** `prev.index` of the rejected Append. */
  readonly index: number;
  /** The last index at which the logs may agree. */
  readonly hintIndex: number;
  readonly hintTerm: number;
}

export interface Heartbeat extends Envelope {
  readonly type: "heartbeat";
  /** Never exceeds what the receiver has acknowledged. */
  readonly commit: number;
  /** The latest read round of this term. A response confirms all rounds up to it. */
  readonly readId: number;
}

export interface HeartbeatResponse extends Envelope {
  readonly type: "heartbeat-response";
  readonly readId: number;
  readonly lastIndex: number;
  readonly bootId: number;
}

/**
 * The leader's core emits this message to make the driver send the newest snapshot to `to`. The
 * follower's core receives it once a snapshot has arrived completely and is verified.
 */
export interface InstallSnapshot extends Envelope {
  readonly type: "install-snapshot";
  /** The received snapshot. Undefined in the leader's message. */
  readonly snapshot: SnapshotMeta | undefined;
}

export interface SnapshotMeta {
  readonly position: LogPosition;
  readonly membership: Membership;
}

/** Tells the sender of an outdated message the current term. */
export interface StaleTerm extends Envelope {
  readonly type: "stale-term";
}

/** Asks the leader which index must be applied before a read can be answered. */
export interface ReadIndex extends Envelope {
  readonly type: "read-index";
  /** Assigned by the requesting process. Never reused together with the same `bootId`. */
  readonly readId: number;
  readonly bootId: number;
}

export interface ReadIndexResponse extends Envelope {
  readonly type: "read-index-response";
  readonly readId: number;
  readonly bootId: number;
  readonly index: number;
}

/** Sent by a leader that transfers its leadership: start an election now. */
export interface TimeoutNow extends Envelope {
  readonly type: "timeout-now";
}
