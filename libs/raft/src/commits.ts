import type { EntryType, LogEntry, NodeId } from "./entry.ts";
import { encodeMembership, finalStep, isJoint, isVoter, membersOf, type Membership } from "./membership.ts";
import { Progress } from "./progress.ts";
import { quorumIndex } from "./quorum.ts";
import { appendOwn, becomeFollower, type RaftState } from "./raft-state.ts";
import { releaseReads } from "./reads.ts";
import { broadcastAppend } from "./replication.ts";

/** Appends an entry to the leader's log and sends it to the followers. */

export function appendAsLeader(raft: RaftState, type: EntryType, payload: Uint8Array): LogEntry {
  const entry = appendOwn(raft, type, payload);
  noteUncommitted(raft, entry);
  broadcastAppend(raft);
  return entry;
}

/**
 * Appends a membership entry and sends it to the followers. The new configuration takes effect
 * immediately, without waiting for the entry to commit (Raft §6).
 */
export function appendMembership(raft: RaftState, membership: Membership): LogEntry {
  const entry = appendOwn(raft, "membership", encodeMembership(membership));
  raft.memberships.push(entry.index, membership);
  noteUncommitted(raft, entry);
  syncProgress(raft);
  broadcastAppend(raft);
  return entry;
}

/** Starts tracking the progress of new members, and stops tracking members that were removed. */
export function syncProgress(raft: RaftState): void {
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
