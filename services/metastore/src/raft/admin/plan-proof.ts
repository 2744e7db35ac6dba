import type { ChangePlan } from "./plan-change.ts";
import type { LeaderFacts } from "./plan.ts";

/**
 * Plans an entry that proves which voters are alive, before the actual change.
 *
 * A leader takes a second or two to notice that a voter is gone. If a change of voters relied on
 * that voter, the group could lose its majority for good. So the leader first writes an entry that
 * changes nothing. Voters that acknowledge it are alive, and their disks work.
 *
 * @param plan - the intended change.
 * @returns a plan for the entry, or `done` if `plan` does not change the voters.
 */
export function planProof({ membership }: LeaderFacts, plan: ChangePlan): ChangePlan {
  if (plan.type !== "change") return plan;
  const { voters, learners } = membership;
  const isSame =
    plan.target.voters.length === voters.length && plan.target.voters.every((node) => voters.includes(node));
  return isSame ? { type: "done" } : { type: "change", target: { voters, learners } };
}

/** Counts a peer as live only if it has acknowledged the entry at `index`. */
export function provenBy(facts: LeaderFacts, index: number): LeaderFacts {
  const peers = facts.peers.map((peer) => ({
    ...peer,
    isActive: peer.isActive && peer.matchIndex >= index,
  }));
  return { ...facts, peers };
}
