import type { ChangePlan } from "./plan-change.ts";
import type { LeaderFacts } from "./plan.ts";

/**
 * Plans a no-op membership entry, which the leader uses to find out which voters are alive before
 * it changes the membership.
 *
 * The leader takes a second or two to notice that a voter is down. In that time, the leader could
 * switch to a configuration that needs the dead voter for a quorum, and the group might never
 * recover. The leader therefore writes a no-op entry first. Any voter that acknowledges the entry
 * is known to be alive and to have a working disk.
 *
 * @param plan - the intended change.
 * @returns the plan for the no-op entry, or `done` if `plan` leaves the voters unchanged.
 */
export function planProof({ membership }: LeaderFacts, plan: ChangePlan): ChangePlan {
  if (plan.type !== "change") return plan;
  const { voters, learners } = membership;
  const isSame =
    plan.target.voters.length === voters.length && plan.target.voters.every((node) => voters.includes(node));
  return isSame ? { type: "done" } : { type: "change", target: { voters, learners } };
}

/**
 * Returns a copy of `facts` in which a peer counts as active only if it has acknowledged the entry
 * at `index`.
 */
export function provenBy(facts: LeaderFacts, index: number): LeaderFacts {
  const peers = facts.peers.map((peer) => ({
    ...peer,
    isActive: peer.isActive && peer.matchIndex >= index,
  }));
  return { ...facts, peers };
}
