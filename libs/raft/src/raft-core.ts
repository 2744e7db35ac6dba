import { assertNever, invariant } from "@hearth/errors";

import {
  noteRangeGone,
  notePeerUnreachable,
  noteSnapshotSent,
  stepAppendResponse,
  stepHeartbeatResponse,
} from "./responses.ts";
import { advanceCommit, appendAsLeader } from "./commits.ts";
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
import { tickLeader } from "./leader.ts";
import { decodeMembership, type Membership, type MembershipTarget } from "./membership.ts";
import { startChange, type ChangeRefusal } from "./membership-change.ts";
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
import { startRead, stepReadIndex, stepReadIndexResponse, type ReadRefusal } from "./reads.ts";
import { hasReady, statusOf, takeReady, type RaftStatus, type Ready } from "./ready.ts";
import { startTransfer, stepTimeoutNow, type TransferRefusal } from "./transfer.ts";

export type ProposalOutcome =
  | { readonly type: "accepted"; readonly index: number; readonly term: number }
  | { readonly type: "refused"; readonly reason: ProposalRefusal };

export type ProposalRefusal = "not-leader" | "transferring" | "too-much-uncommitted";

/** The leader's view of another member. */
export interface PeerStatus {
  readonly node: NodeId;
  readonly state: ProgressState;
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly inFlight: number;
  /** The peer responded within the last `electionTicks`. */
  readonly isActive: boolean;
  /** The peer lost entries that it had acknowledged, so it no longer counts toward a quorum. */
  readonly hasRegressed: boolean;
}

/**
 * One node of a Raft group as a pure state machine: time and random numbers are passed in, and
 * there is no I/O. Inputs are methods that return immediately; {@link takeReady} then returns what
 * the driver must do.
 *
 * Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014);
 * Ongaro's thesis (2014) for pre-vote, reads and leadership transfer; docs/raft.md for the rules
 * that are stricter here.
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
    // The log is written before the term, so after a crash, its last entry can have a later term.
    enterTerm(raft, Math.max(raft.term, raft.log.last.term));
    resetElectionTimer(raft);
    this.#raft = raft;
  }

  /** Called at a fixed interval of the monotonic clock. */
  tick(): void {
    const raft = this.#raft;
    if (raft.halt) return;
    raft.ticks++;
    if (raft.role === "leader") tickLeader(raft);
    else if (++raft.electionElapsedTicks >= raft.electionTimeoutTicks && raft.isPromotable)
      startPreVote(raft);
  }

  /** Starts an election now, as if the election timeout had passed. */
  campaign(): void {
    const raft = this.#raft;
    if (!raft.halt && raft.role !== "leader" && raft.isPromotable) startPreVote(raft);
  }

  /**
   * Handles a message. The caller has validated it: types, ranges, consecutive indexes and the
   * chain values of its entries.
   */
  step(message: Message): void {
    const raft = this.#raft;
    if (raft.halt || message.to !== raft.id) return;
    if (isElectionUnwanted(raft, message)) return;
    if (message.term > raft.term) stepHigherTerm(raft, message);
    if (message.term < raft.term && !answerLowerTerm(raft, message)) return;
    if (isLeaderMessage(message) && !acceptLeader(raft, message)) return;
    dispatch(raft, message);
  }

  /**
   * Appends a command if this node leads. The command is known to be committed once an entry with
   * the returned index and term is applied.
   */
  propose(payload: Uint8Array): ProposalOutcome {
    const raft = this.#raft;
    if (raft.halt || raft.role !== "leader") return { type: "refused", reason: "not-leader" };
    if (raft.transferTarget !== undefined) return { type: "refused", reason: "transferring" };
    if (raft.uncommittedBytes + payload.length > raft.settings.maxUncommittedBytes) {
      return { type: "refused", reason: "too-much-uncommitted" };
    }
    const { index, term } = appendAsLeader(raft, "command", payload);
    return { type: "accepted", index, term };
  }

  /**
   * Starts a change of the members.
   *
   * @returns the index of its first entry, or the reason for refusing it.
   */
  changeMembership(target: MembershipTarget): number | ChangeRefusal {
    return this.#raft.halt ? "not-leader" : startChange(this.#raft, target);
  }

  /**
   * Starts a linearizable read, whose result arrives in a {@link Ready}.
   *
   * @param readId - must be new for this process, even for a retry.
   */
  readIndex(readId: number): ReadRefusal | undefined {
    return this.#raft.halt ? "no-leader" : startRead(this.#raft, readId);
  }

  /** Starts to transfer the leadership to `target`. */
  transfer(target: NodeId): TransferRefusal | undefined {
    return this.#raft.halt ? "not-leader" : startTransfer(this.#raft, target);
  }

  /** Called when the writes of all Readies up to `seq` are on disk. */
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

  /** Moves the start of the log to `index`. A snapshot covers everything up to there. */
  compacted(index: number): void {
    this.#raft.log.compactTo(index);
    this.#raft.memberships.compactTo(index);
  }

  /** Called when messages to `node` were lost. */
  peerUnreachable(node: NodeId): void {
    notePeerUnreachable(this.#raft, node);
  }

  /** Called when the entries for an Append to `node` were compacted before they could be loaded. */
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

  /** Called when a write failed, or an entry cannot be applied. The node halts. */
  storageFailed(reason: string): void {
    haltWith(this.#raft, "fatal", reason);
  }

  /**
   * Called when acknowledged entries cannot be read back, or the state is wrong. The node halts.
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

  /** The latest configuration in the log, committed or not. */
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
   * The configuration that applies after entry `index`. A snapshot at that index must contain it.
   */
  membershipAt(index: number): Membership {
    return this.#raft.memberships.at(index);
  }

  /** Entries `[from, to)`, or undefined if they are not all in memory. */
  cachedEntries(from: number, to: number): readonly LogEntry[] | undefined {
    return this.#raft.log.entries(from, to);
  }

  /** The last index that is on disk. */
  get stableIndex(): number {
    return this.#raft.log.stableIndex;
  }

  /** Returns undefined for an index outside the log. */
  position(index: number): ReturnType<RaftState["log"]["position"]> {
    return this.#raft.log.position(index);
  }

  /** See {@link RaftLog.tailStart}. */
  tailStart(index: number, limits: TailLimits): LogPosition | undefined {
    return this.#raft.log.tailStart(index, limits);
  }

  /** The leader's view of the other members. Empty on other nodes. */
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
 * A node that hears from a leader does not help to replace it, unless the leader itself asked for
 * the election (thesis §4.2.3). This check comes before any change of term.
 */
function isElectionUnwanted(raft: RaftState, message: Message): boolean {
  if (message.type === "pre-vote") return raft.hasLiveLeader;
  return message.type === "vote" && !message.isTransfer && raft.hasLiveLeader;
}

/**
 * A pre-vote or its grant only proposes a term. Any other message proves that the term has started.
 */
function stepHigherTerm(raft: RaftState, message: Message): void {
  if (message.type === "pre-vote") return;
  if (message.type === "pre-vote-response" && message.isGranted) return;
  const elapsed = raft.role === "leader" ? 0 : raft.electionElapsedTicks;
  becomeFollower(raft, message.term, isLeaderMessage(message) ? message.from : undefined);
  // A vote request restarts the election timer only if it is granted. Otherwise, a candidate that
  // cannot win could keep others from starting an election.
  if (message.type === "vote") raft.electionElapsedTicks = elapsed;
}

/**
 * Tells an outdated leader the current term.
 *
 * @returns whether the message must be handled despite its outdated term.
 */
function answerLowerTerm(raft: RaftState, message: Message): boolean {
  if (message.type === "vote" || message.type === "pre-vote") return true;
  if (isLeaderMessage(message)) {
    const { id: from, term } = raft;
    raft.immediate.push({ type: "stale-term", from, to: message.from, term });
  }
  return false;
}

/**
 * Follows the leader of the current term.
 *
 * @returns false if this node halted because it knows another leader in this term.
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
