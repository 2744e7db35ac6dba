/**
 * The leader's duties: taking over, committing entries, changing members, and stepping down.
 */
import { invariant } from "@hearth/errors";
import { isQuorum, quorumIndex } from "./quorum.ts";
import { becomeFollower, resetElectionTimer, type RaftState, appendOwn } from "./raft-state.ts";
import { sendHeartbeats, broadcastAppend } from "./replication.ts";
import type { EntryType, LogEntry, NodeId } from "./entry.ts";
import {
  encodeMembership,
  finalStep,
  isJoint,
  isVoter,
  membersOf,
  type Membership,
  firstStep,
  type MembershipTarget,
} from "./membership.ts";
import { Progress } from "./progress.ts";
import { releaseReads } from "./reads.ts";

/**
 * Makes this node the leader and appends a no-op entry. The no-op is needed because a new leader
 * can't be sure which entries are committed until it has committed an entry from its own term (Raft
 * §5.2, §8).
 */
export function becomeLeader(raft: RaftState): void {
  invariant(raft.role === "candidate", `only a candidate can become leader: role=${raft.role}`);
  raft.role = "leader";
  raft.leader = raft.id;
  raft.uncommitted = [];
  raft.uncommittedBytes = 0;
  resetElectionTimer(raft);
  raft.progress.clear();
  syncProgress(raft);
  appendAsLeader(raft, "no-op", new Uint8Array());
}

export function tickLeader(raft: RaftState): void {
  raft.electionElapsedTicks++;
  raft.heartbeatElapsedTicks++;
  if (raft.isDiskStuck) {
    // Step down if our disk is stuck. The followers could still form a quorum and commit entries,
    // but we couldn't apply those entries, so our clients would never get a result.
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  if (++raft.transferElapsedTicks >= raft.settings.electionTicks) raft.transferTarget = undefined;
  const { electionTicks } = raft.settings;
  for (const progress of raft.progress.values()) progress.tick(electionTicks);
  // Step down if we haven't heard from a quorum. We skip this check for the first `electionTicks`
  // after the election, to give the followers time to respond to their new leader.
  if (raft.electionElapsedTicks >= electionTicks && !isQuorumHeard(raft)) {
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  if (raft.heartbeatElapsedTicks >= raft.settings.heartbeatTicks) sendHeartbeats(raft);
}

/** Appends an entry to the leader's log and sends it to the followers. */
export function appendAsLeader(raft: RaftState, type: EntryType, payload: Uint8Array): LogEntry {
  const entry = appendOwn(raft, type, payload);
  noteUncommitted(raft, entry);
  broadcastAppend(raft);
  return entry;
}

/**
 * Advances the commit index to the highest entry that a quorum has stored, but only if that entry
 * is from the current term (Raft §5.3, §5.4.2).
 */
export function advanceCommit(raft: RaftState): void {
  if (raft.role !== "leader") return;
  const index = quorumIndex(raft.membership, (node) => storedIndex(raft, node));
  if (index <= raft.commit || raft.log.term(index) !== raft.term) return;
  raft.commit = index;
  noteCommitted(raft);
  // We don't broadcast the new commit index here, because that would double the number of calls for
  // a single proposal. Followers receive it with the next Append or heartbeat.
  releaseReads(raft);
  finishMembershipChange(raft);
}

/**
 * The reason why a membership change was rejected. Changes follow Raft §6, so every change to the
 * set of voters goes through a joint configuration.
 */
export type ChangeRejection =
  | "not-leader"
  /** The previous membership change has not finished. */
  | "change-under-way"
  /**
   * The leader has not committed an entry in its term yet, so it may not know about an earlier
   * membership change.
   */
  | "not-settled"
  | "transferring"
  | "no-voters";

/**
 * Starts a membership change. Returns the index of the first log entry for the change, or the
 * reason why the change was rejected.
 */
export function startChange(raft: RaftState, target: MembershipTarget): number | ChangeRejection {
  if (raft.role !== "leader") return "not-leader";
  if (raft.memberships.currentIndex > raft.commit || isJoint(raft.membership)) return "change-under-way";
  if (raft.log.term(raft.commit) !== raft.term) return "not-settled";
  if (raft.transferTarget !== undefined) return "transferring";
  if (target.voters.length === 0) return "no-voters";
  return appendMembership(raft, firstStep(raft.membership, target)).index;
}

/**
 * Returns whether a quorum has responded within the last `electionTicks`. If not, the other nodes
 * may already have elected a new leader (Raft thesis §6.2).
 */
function isQuorumHeard(raft: RaftState): boolean {
  return isQuorum(raft.membership, (node) => node === raft.id || raft.progress.get(node)?.isActive === true);
}

/**
 * Appends a membership entry and sends it to the followers. The new configuration takes effect
 * immediately, without waiting for the entry to commit (Raft §6).
 */
function appendMembership(raft: RaftState, membership: Membership): LogEntry {
  const entry = appendOwn(raft, "membership", encodeMembership(membership));
  raft.memberships.push(entry.index, membership);
  noteUncommitted(raft, entry);
  syncProgress(raft);
  broadcastAppend(raft);
  return entry;
}

/** Starts tracking the progress of new members, and stops tracking members that were removed. */
function syncProgress(raft: RaftState): void {
  const members = new Set(membersOf(raft.membership));
  members.delete(raft.id);
  for (const node of raft.progress.keys()) if (!members.has(node)) raft.progress.delete(node);
  for (const node of members) {
    if (!raft.progress.has(node)) raft.progress.set(node, new Progress(raft.log.lastIndex + 1));
  }
  if (raft.transferTarget !== undefined && !isVoter(raft.membership, raft.transferTarget)) {
    raft.transferTarget = undefined;
  }
}

/**
 * Takes the next step in a membership change. When the joint configuration is committed, the leader
 * appends the final configuration. When the final configuration is committed, the leader steps down
 * if it is no longer a voter.
 */
function finishMembershipChange(raft: RaftState): void {
  if (raft.memberships.currentIndex > raft.commit) return;
  if (isJoint(raft.membership)) appendMembership(raft, finalStep(raft.membership));
  else if (!isVoter(raft.membership, raft.id)) {
    // Broadcast the commit index before stepping down. Otherwise, the followers wouldn't learn that
    // the membership change is committed until a new leader is elected.
    broadcastAppend(raft, { evenEmpty: true });
    becomeFollower(raft, raft.term, undefined);
  }
}

function noteUncommitted(raft: RaftState, { index, payload }: LogEntry): void {
  raft.uncommitted.push({ index, sizeBytes: payload.length });
  raft.uncommittedBytes += payload.length;
}

/**
 * Subtracts the sizes of newly committed entries from `uncommittedBytes`, making room for new
 * proposals. We take the sizes from `raft.uncommitted`, because the log may already have evicted
 * the entries from memory.
 */
function noteCommitted(raft: RaftState): void {
  const open = raft.uncommitted.findIndex(({ index }) => index > raft.commit);
  const committed = raft.uncommitted.splice(0, open < 0 ? raft.uncommitted.length : open);
  for (const { sizeBytes } of committed) raft.uncommittedBytes -= sizeBytes;
}

/**
 * Returns the highest index that we can count as stored on `node`. Just like a follower, the leader
 * counts toward the quorum only for entries that it has synced to disk.
 */
function storedIndex(raft: RaftState, node: NodeId): number {
  return node === raft.id ? raft.log.stableIndex : (raft.progress.get(node)?.countedIndex ?? 0);
}
