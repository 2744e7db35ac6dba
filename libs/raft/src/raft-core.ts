import { assertNever, invariant } from "@hearth/errors";

import {
  noteRangeGone,
  notePeerUnreachable,
  noteSnapshotSent,
  stepAppendResponse,
  stepHeartbeatResponse,
} from "./responses.ts";
import { advanceCommit, appendAsLeader, tickLeader, startChange, type ChangeRejection } from "./leader.ts";
import {
  countOwnVote,
  startPreVote,
  stepPreVote,
  stepPreVoteResponse,
  stepVote,
  stepVoteResponse,
} from "./elections.ts";
import type { LogEntry, LogPosition, NodeId } from "./entry.ts";
import { stepAppend, stepHeartbeat, stepInstallSnapshot } from "./follower.ts";
import { decodeMembership, type Membership, type MembershipTarget } from "./membership.ts";
import type { Append, Heartbeat, InstallSnapshot, Message } from "./message.ts";
import type { ProgressState } from "./progress.ts";
import type { TailLimits } from "./raft-log.ts";
import {
  becomeFollower,
  enterTerm,
  haltWith,
  RaftState,
  resetElectionTimer,
  type RaftDeps,
  type RaftStart,
} from "./raft-state.ts";
import {
  startRead,
  stepReadIndex,
  stepReadIndexResponse,
  tickForwardedReads,
  type ReadRejection,
} from "./reads.ts";
import { hasReady, statusOf, takeReady, type RaftStatus, type Ready } from "./ready.ts";
import { startTransfer, stepTimeoutNow, type TransferRejection } from "./transfer.ts";

export type ProposalOutcome =
  | { readonly type: "accepted"; readonly index: number; readonly term: number }
  | { readonly type: "rejected"; readonly reason: ProposalRejection };

export type ProposalRejection = "not-leader" | "transferring" | "too-much-uncommitted";

/** The leader's view of another member. */
export interface PeerStatus {
  readonly node: NodeId;
  readonly state: ProgressState;
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly inFlight: number;
  /** Whether the peer has responded within the last `electionTicks`. */
  readonly isActive: boolean;
  /**
   * Whether the peer has lost entries that it had acknowledged. Such a peer no longer counts toward
   * a quorum.
   */
  readonly hasRegressed: boolean;
}

/**
 * A Raft node, implemented as a pure state machine. It does no I/O, and gets time and randomness
 * from its caller, the driver. The driver reports events through non-blocking method calls, and
 * then calls {@link takeReady} to find out what to write, send and apply.
 *
 * The algorithm follows Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm"
 * (2014). Pre-vote, reads and leadership transfer follow Ongaro's thesis (2014). See
 * docs/internals/raft.md for the places where our rules are stricter than theirs.
 */
export class RaftCore {
  readonly #raft: RaftState;

  constructor(deps: RaftDeps, start: RaftStart) {
    const raft = new RaftState(deps, start);
    for (const entry of start.entries) {
      raft.log.restoreStable(entry);
      if (entry.type !== "membership") continue;
      const membership = decodeMembership(entry.payload);
      invariant(membership, `cannot decode a configuration from disk: index=${entry.index}`);
      raft.memberships.push(entry.index, membership);
    }
    // The driver writes log entries to disk before it writes the term. After a crash, the stored
    // term can therefore be lower than the last entry's term, so we use whichever is higher.
    enterTerm(raft, Math.max(raft.term, raft.log.last.term));
    resetElectionTimer(raft);
    this.#raft = raft;
  }

  /**
   * Advances the node's logical clock by one tick. The driver must call this at a fixed interval,
   * measured with a monotonic clock.
   */
  tick(): void {
    const raft = this.#raft;
    if (raft.halt) return;
    raft.ticks++;
    if (raft.role === "leader") tickLeader(raft);
    else if (++raft.electionElapsedTicks >= raft.electionTimeoutTicks && raft.isPromotable)
      startPreVote(raft);
    tickForwardedReads(raft);
  }

  /** Starts an election now, as if the election timeout had passed. */
  campaign(): void {
    const raft = this.#raft;
    if (!raft.halt && raft.role !== "leader" && raft.isPromotable) startPreVote(raft);
  }

  /**
   * Handles a message from another node. The caller must already have validated the field types and
   * ranges, and checked that any entries have consecutive indexes and correct chain checksums.
   */
  step(message: Message): void {
    const raft = this.#raft;
    if (raft.halt || message.to !== raft.id) return;
    if (isElectionUnwanted(raft, message)) return;
    if (message.term > raft.term) stepHigherTerm(raft, message);
    if (message.term < raft.term && !handleLowerTerm(raft, message)) return;
    if (isLeaderMessage(message) && !acceptLeader(raft, message)) return;
    dispatch(raft, message);
  }

  /**
   * Appends a command to the log if this node is the leader. An accepted command can still be lost,
   * so the caller must wait until an entry with the returned index and term is applied.
   */
  propose(payload: Uint8Array): ProposalOutcome {
    const raft = this.#raft;
    if (raft.halt || raft.role !== "leader") return { type: "rejected", reason: "not-leader" };
    if (raft.transferTarget !== undefined) return { type: "rejected", reason: "transferring" };
    if (raft.uncommittedBytes + payload.length > raft.settings.maxUncommittedBytes) {
      return { type: "rejected", reason: "too-much-uncommitted" };
    }
    const { index, term } = appendAsLeader(raft, "command", payload);
    return { type: "accepted", index, term };
  }

  /**
   * Starts a membership change. Returns the index of the first log entry for the change, or the
   * reason why the change was rejected.
   */
  changeMembership(target: MembershipTarget): number | ChangeRejection {
    return this.#raft.halt ? "not-leader" : startChange(this.#raft, target);
  }

  /**
   * Starts a linearizable read (Raft thesis §6.4). The result is delivered in a later
   * {@link Ready}. A follower forwards the read to the leader, and fails it if the leader has not
   * responded after about two election timeouts.
   *
   * @param readId - an ID that this process has never used before. A retry also needs a new ID.
   */
  readIndex(readId: number): ReadRejection | undefined {
    return this.#raft.halt ? "no-leader" : startRead(this.#raft, readId);
  }

  /** Starts transferring leadership to `target` (Raft thesis §3.10). */
  transfer(target: NodeId): TransferRejection | undefined {
    return this.#raft.halt ? "not-leader" : startTransfer(this.#raft, target);
  }

  /** Reports that the writes from every `Ready` up to and including `seq` have reached the disk. */
  persisted(seq: number): void {
    const raft = this.#raft;
    if (seq <= raft.persistedSeq || raft.halt) return;
    raft.persistedSeq = seq;
    while (raft.writes.length > 0 && raft.writes[0]!.seq <= seq) raft.writes.shift();
    raft.log.persisted(seq);
    if (raft.snapshotSeq !== undefined && raft.snapshotSeq <= seq) raft.snapshotSeq = undefined;
    countOwnVote(raft);
    advanceCommit(raft);
  }

  /** Discards the log entries up to and including `index`, which must be covered by a snapshot. */
  compacted(index: number): void {
    this.#raft.log.compactTo(index);
    this.#raft.memberships.compactTo(index);
  }

  /** Reports that messages sent to `node` were lost. */
  peerUnreachable(node: NodeId): void {
    notePeerUnreachable(this.#raft, node);
  }

  /**
   * Reports that the entries for an Append to `node` could not be loaded, because log compaction
   * had already removed them.
   */
  rangeGone(node: NodeId): void {
    noteRangeGone(this.#raft, node);
  }

  /**
   * Called when a snapshot transfer to `node` has ended.
   *
   * @param index - last entry that the snapshot covers. Ignored if the transfer failed.
   */
  snapshotSent(node: NodeId, index: number, isSent: boolean): void {
    noteSnapshotSent(this.#raft, node, index, isSent);
  }

  /** Halts the node because a write failed or an entry could not be applied. */
  storageFailed(reason: string): void {
    haltWith(this.#raft, "fatal", reason);
  }

  /**
   * Halts the node because acknowledged entries can no longer be read, or because its state is
   * corrupt.
   */
  storageCorrupt(reason: string): void {
    haltWith(this.#raft, "corrupt", reason);
  }

  hasReady(): boolean {
    return hasReady(this.#raft);
  }

  takeReady(): Ready {
    return takeReady(this.#raft);
  }

  status(): RaftStatus {
    return statusOf(this.#raft);
  }

  /** The latest membership configuration in the log, whether or not it has been committed. */
  get membership(): Membership {
    return this.#raft.membership;
  }

  /** Index of the entry that contains the latest configuration. */
  get membershipIndex(): number {
    return this.#raft.memberships.currentIndex;
  }

  get isMembershipCommitted(): boolean {
    return this.#raft.memberships.currentIndex <= this.#raft.commit;
  }

  /**
   * Returns the configuration that is in effect as of entry `index`. A snapshot taken at that index
   * must include this configuration.
   */
  membershipAt(index: number): Membership {
    return this.#raft.memberships.at(index);
  }

  /** Returns the entries in `[from, to)`, or undefined if any of them is no longer in memory. */
  cachedEntries(from: number, to: number): readonly LogEntry[] | undefined {
    return this.#raft.log.entries(from, to);
  }

  /** The index of the last log entry that has been persisted to disk. */
  get stableIndex(): number {
    return this.#raft.log.stableIndex;
  }

  /** Returns the log position at `index`, or undefined if the index is outside the log. */
  position(index: number): ReturnType<RaftState["log"]["position"]> {
    return this.#raft.log.position(index);
  }

  /**
   * Walks back from `index` over as many entries as `limits` allows, and returns the position just
   * before those entries. See {@link RaftLog.tailStart}.
   */
  tailStart(index: number, limits: TailLimits): LogPosition | undefined {
    return this.#raft.log.tailStart(index, limits);
  }

  /**
   * Returns the replication status of the other members, or an empty list if this node is not the
   * leader.
   */
  peers(): PeerStatus[] {
    return [...this.#raft.progress].map(([node, progress]) => ({
      node,
      state: progress.state,
      matchIndex: progress.matchIndex,
      nextIndex: progress.nextIndex,
      inFlight: progress.inFlightCount,
      isActive: progress.isActive,
      hasRegressed: progress.hasRegressed,
    }));
  }
}

type LeaderMessage = Append | Heartbeat | InstallSnapshot;

function isLeaderMessage(message: Message): message is LeaderMessage {
  return message.type === "append" || message.type === "heartbeat" || message.type === "install-snapshot";
}

/**
 * Returns whether to ignore a vote or pre-vote request because we still have a live leader (Raft
 * thesis §4.2.3). Requests that are part of a leadership transfer are never ignored. This check
 * must run before we adopt the message's term.
 */
function isElectionUnwanted(raft: RaftState, message: Message): boolean {
  if (message.type === "pre-vote") return raft.hasLiveLeader;
  return message.type === "vote" && !message.isTransfer && raft.hasLiveLeader;
}

/**
 * Handles a message from a higher term by becoming a follower in that term. Pre-vote requests and
 * granted pre-vote responses are exempt, because they carry a proposed term that may not have
 * started.
 */
function stepHigherTerm(raft: RaftState, message: Message): void {
  if (message.type === "pre-vote") return;
  if (message.type === "pre-vote-response" && message.isGranted) return;
  const elapsed = raft.role === "leader" ? 0 : raft.electionElapsedTicks;
  becomeFollower(raft, message.term, isLeaderMessage(message) ? message.from : undefined);
  // `becomeFollower` has reset the election timer, but a vote request should do that only if we
  // grant the vote, so restore the timer here. Otherwise, a candidate that cannot win could keep
  // other nodes from starting an election.
  if (message.type === "vote") raft.electionElapsedTicks = elapsed;
}

/**
 * Handles a message whose term is older than ours. If the sender is a former leader, we reply with
 * the current term.
 *
 * @returns true for vote and pre-vote requests, which the caller must still process despite their
 *   old term.
 */
function handleLowerTerm(raft: RaftState, message: Message): boolean {
  if (message.type === "vote" || message.type === "pre-vote") return true;
  if (isLeaderMessage(message)) {
    const { id: from, term } = raft;
    raft.immediate.push({ type: "stale-term", from, to: message.from, term });
  }
  return false;
}

/**
 * Accepts the sender as the leader of the current term, and resets the election timer.
 *
 * @returns false if this node halted because it already knows of a different leader in the same
 *   term.
 */
function acceptLeader(raft: RaftState, message: LeaderMessage): boolean {
  const isOther = raft.leader !== undefined && raft.leader !== message.from;
  if (raft.role === "leader" || isOther) {
    haltWith(
      raft,
      "fatal",
      `two leaders in one term: term=${raft.term} leaders=${raft.leader},${message.from}`,
    );
    return false;
  }
  if (raft.role !== "follower" || raft.leader === undefined) becomeFollower(raft, raft.term, message.from);
  raft.electionElapsedTicks = 0;
  return true;
}

function dispatch(raft: RaftState, message: Message): void {
  switch (message.type) {
    case "pre-vote":
      return stepPreVote(raft, message);
    case "pre-vote-response":
      return stepPreVoteResponse(raft, message);
    case "vote":
      return stepVote(raft, message);
    case "vote-response":
      return stepVoteResponse(raft, message);
    case "append":
      return stepAppend(raft, message);
    case "append-response":
      return stepAppendResponse(raft, message);
    case "heartbeat":
      return stepHeartbeat(raft, message);
    case "heartbeat-response":
      return stepHeartbeatResponse(raft, message);
    case "install-snapshot":
      return stepInstallSnapshot(raft, message);
    case "read-index":
      return stepReadIndex(raft, message);
    case "read-index-response":
      return stepReadIndexResponse(raft, message);
    case "timeout-now":
      return stepTimeoutNow(raft);
    case "stale-term":
      return;
    default:
      assertNever(message);
  }
}
