import type { LogEntry, LogPosition, NodeId } from "./entry.ts";
import type { Membership } from "./membership.ts";

/**
 * A message between Raft nodes. `term` is normally the sender's current term. In a pre-vote
 * request, or a response that grants a pre-vote, `term` is the term of the proposed election
 * instead.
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
 * Asks whether the receiver would vote for the sender in an election. Neither node changes its term
 * or vote because of this request (Raft thesis §9.6).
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
  /**
   * Whether this election is part of a leadership transfer. If so, nodes vote even if they have
   * recently heard from the current leader.
   */
  readonly isTransfer: boolean;
}

export interface VoteResponse extends Envelope {
  readonly type: "vote-response";
  readonly isGranted: boolean;
}

export interface Append extends Envelope {
  readonly type: "append";
  /** The log position immediately before the first entry in this message. */
  readonly prev: LogPosition;
  /** The leader's commit index. */
  readonly commit: number;
  /**
   * The entries to append. The leader may send an empty list to check that the follower has the
   * entry at `prev`, and to pass on the commit index.
   */
  readonly entries: readonly LogEntry[];
  /**
   * The exclusive end of the range of entries to send, set only if those entries are no longer in
   * memory. In that case, `entries` is empty, and the driver (the code that does the I/O for
   * `RaftCore`) must load the range `[prev.index + 1, rangeEnd)` from disk before it sends the
   * message.
   */
  readonly rangeEnd: number | undefined;
}

export interface AppendResponse extends Envelope {
  readonly type: "append-response";
  /**
   * Set if the follower rejected the Append because its log doesn't contain the `prev` position.
   */
  readonly rejection: AppendRejection | undefined;
  /**
   * The highest index up to which the follower's log is on disk and known to match the leader's. It
   * is 0 if the Append was rejected.
   */
  readonly matchIndex: number;
  readonly lastIndex: number;
  /**
   * The follower's boot ID, which increases with every restart. When the leader sees a new boot ID,
   * it checks that the follower hasn't lost any acknowledged entries.
   */
  readonly bootId: number;
}

export interface AppendRejection {
  /** The `prev.index` value from the Append message that was rejected. */
  readonly index: number;
  /** The highest index at which the follower's log could still match the leader's. */
  readonly hintIndex: number;
  readonly hintTerm: number;
}

export interface Heartbeat extends Envelope {
  readonly type: "heartbeat";
  /** The leader's commit index, capped at the last index that the receiver has acknowledged. */
  readonly commit: number;
  /**
   * The ID of the latest heartbeat round for confirming reads in this term. The follower echoes the
   * ID to acknowledge that the sender is still the leader. This acknowledgment counts for the reads
   * in that round and all earlier rounds.
   */
  readonly readId: number;
}

export interface HeartbeatResponse extends Envelope {
  readonly type: "heartbeat-response";
  readonly readId: number;
  readonly lastIndex: number;
  readonly bootId: number;
}

/**
 * On the leader, this message asks the driver to send the latest snapshot to node `to`. On the
 * follower, the driver passes this message to the core once the whole snapshot has been received
 * and verified.
 */
export interface InstallSnapshot extends Envelope {
  readonly type: "install-snapshot";
  /**
   * On a follower, the metadata of the received snapshot. On the leader, this field is undefined.
   */
  readonly snapshot: SnapshotMeta | undefined;
}

export interface SnapshotMeta {
  readonly position: LogPosition;
  readonly membership: Membership;
}

/**
 * The reply to a message with an outdated term. It tells the node that has fallen behind what the
 * current term is.
 */
export interface StaleTerm extends Envelope {
  readonly type: "stale-term";
}

/** Asks the leader which index must be applied before a read can be served. */
export interface ReadIndex extends Envelope {
  readonly type: "read-index";
  /**
   * The ID that the requesting node assigned to this read. The ID is unique among reads with the
   * same `bootId`.
   */
  readonly readId: number;
  readonly bootId: number;
}

export interface ReadIndexResponse extends Envelope {
  readonly type: "read-index-response";
  readonly readId: number;
  readonly bootId: number;
  readonly index: number;
}

/**
 * Tells the receiver to start an election immediately. The leader sends this message to transfer
 * its leadership.
 */
export interface TimeoutNow extends Envelope {
  readonly type: "timeout-now";
}
