import { appendMembership } from "./commits.ts";
import { firstStep, isJoint, type MembershipTarget } from "./membership.ts";
import type { RaftState } from "./raft-state.ts";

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
