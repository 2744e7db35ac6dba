import type { EntryType, LogEntry, NodeId } from "./entry.ts";
import { encodeMembership, finalStep, isJoint, isVoter, membersOf, type Membership } from "./membership.ts";
import { Progress } from "./progress.ts";
import { quorumIndex } from "./quorum.ts";
import { appendOwn, becomeFollower, type RaftState } from "./raft-state.ts";
import { releaseReads } from "./reads.ts";
import { broadcastAppend } from "./replication.ts";

/** Appending entries as leader, and deciding when they are committed. */

export function appendAsLeader(raft: RaftState, type: EntryType, payload: Uint8Array): LogEntry {
  const entry = appendOwn(raft, type, payload);
  noteUncommitted(raft, entry);
  broadcastAppend(raft);
  return entry;
}

/** A configuration takes effect as soon as it is appended (Raft §6). */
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
 * Commits up to the largest index that a quorum has stored, provided that its entry is from the
 * current term (Raft §5.3, §5.4.2).
 */
export function advanceCommit(raft: RaftState): void {
  if (raft.role !== "leader") return;
  const index = quorumIndex(raft.membership, (node) => storedIndex(raft, node));
  if (index <= raft.commit || raft.log.term(index) !== raft.term) return;
  raft.commit = index;
  noteCommitted(raft);
  // Followers learn the commit index from the next entries or heartbeat. A separate message would
  // double the calls for a single proposal.
  releaseReads(raft);
  finishMembershipChange(raft);
}

/**
 * Once a joint configuration is committed, appends the final one. Once that is committed, the
 * leader steps down if it is no longer a voter.
 */
function finishMembershipChange(raft: RaftState): void {
  if (raft.memberships.currentIndex > raft.commit) return;
  if (isJoint(raft.membership)) appendMembership(raft, finalStep(raft.membership));
  else if (!isVoter(raft.membership, raft.id)) {
    // Announce the commit. Otherwise, the others would only learn of it from the next leader.
    broadcastAppend(raft, { evenEmpty: true });
    becomeFollower(raft, raft.term, undefined);
  }
}

function noteUncommitted(raft: RaftState, { index, payload }: LogEntry): void {
  raft.uncommitted.push({ index, sizeBytes: payload.length });
  raft.uncommittedBytes += payload.length;
}

/**
 * Stops counting committed entries toward the limit for proposals. Their sizes are tracked
 * separately, because the log may already have dropped the entries from memory.
 */
function noteCommitted(raft: RaftState): void {
  const open = raft.uncommitted.findIndex(({ index }) => index > raft.commit);
  const committed = raft.uncommitted.splice(0, open < 0 ? raft.uncommitted.length : open);
  for (const { sizeBytes } of committed) raft.uncommittedBytes -= sizeBytes;
}

/** The leader's own disk counts like any other, so its entries count only once they are synced. */
function storedIndex(raft: RaftState, node: NodeId): number {
  return node === raft.id ? raft.log.stableIndex : (raft.progress.get(node)?.countedIndex ?? 0);
}
