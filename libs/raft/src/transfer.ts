import { startElection } from "./elections.ts";
import type { NodeId } from "./entry.ts";
import { isVoter } from "./membership.ts";
import type { Progress } from "./progress.ts";
import type { RaftState } from "./raft-state.ts";
import { sendAppends } from "./replication.ts";

/** Implements the transfer of leadership to another voter (Raft thesis §3.10). */

export type TransferRejection = "not-leader" | "not-a-voter";

/**
 * Starts transferring leadership to `target`. This node rejects proposals until the target has
 * become leader, or until the transfer times out after `electionTicks`.
 */
export function startTransfer(raft: RaftState, target: NodeId): TransferRejection | undefined {
  if (raft.role !== "leader") return "not-leader";
  const progress = raft.progress.get(target);
  if (!progress || !isVoter(raft.membership, target)) return "not-a-voter";
  // Reset the timer only for a new target, so that repeating a request doesn't extend the timeout.
  if (raft.transferTarget !== target) raft.transferElapsedTicks = 0;
  raft.transferTarget = target;
  sendAppends(raft, target, progress, true);
  continueTransfer(raft, target, progress);
  return undefined;
}

/**
 * Tells the target of a leadership transfer to start an election, provided that its log has caught
 * up with ours.
 */
export function continueTransfer(raft: RaftState, node: NodeId, progress: Progress): void {
  if (raft.transferTarget !== node || progress.matchIndex !== raft.log.lastIndex) return;
  raft.immediate.push({ type: "timeout-now", from: raft.id, to: node, term: raft.term });
}

/**
 * Starts an election immediately because the leader is handing over to this node. We skip the
 * pre-vote and mark the election as a transfer, so that the other nodes vote even though they still
 * have a live leader.
 */
export function stepTimeoutNow(raft: RaftState): void {
  if (raft.role === "leader" || !raft.isPromotable) return;
  startElection(raft, true);
}
