import { startElection } from "./elections.ts";
import type { NodeId } from "./entry.ts";
import { isVoter } from "./membership.ts";
import type { Progress } from "./progress.ts";
import type { RaftState } from "./raft-state.ts";
import { sendAppends } from "./replication.ts";

/** Transferring leadership to another voter (Raft thesis §3.10). */

export type TransferRefusal = "not-leader" | "not-a-voter";

/**
 * Starts a transfer. Proposals are refused until the target leads or `electionTicks` have passed.
 */
export function startTransfer(raft: RaftState, target: NodeId): TransferRefusal | undefined {
  if (raft.role !== "leader") return "not-leader";
  const progress = raft.progress.get(target);
  if (!progress || !isVoter(raft.membership, target)) return "not-a-voter";
  // Repeating the request does not extend the time limit.
  if (raft.transferTarget !== target) raft.transferElapsedTicks = 0;
  raft.transferTarget = target;
  sendAppends(raft, target, progress, true);
  continueTransfer(raft, target, progress);
  return undefined;
}

/** Tells the target to start an election once it has the whole log. */
export function continueTransfer(raft: RaftState, node: NodeId, progress: Progress): void {
  if (raft.transferTarget !== node || progress.matchIndex !== raft.log.lastIndex) return;
  raft.immediate.push({ type: "timeout-now", from: raft.id, to: node, term: raft.term });
}

/**
 * Skips the pre-vote: the leader asked for this election, so the others vote although they still
 * hear from it.
 */
export function stepTimeoutNow(raft: RaftState): void {
  if (raft.role === "leader" || !raft.isPromotable) return;
  startElection(raft, true);
}
