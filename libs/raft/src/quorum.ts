import type { NodeId } from "./entry.ts";
import type { Membership } from "./membership.ts";

/**
 * Quorum calculations. A quorum must include a majority of `voters`. In a joint configuration, it
 * must also include a majority of `outgoing` (Raft §6).
 */

export type VoteOutcome = "won" | "lost" | "open";

/** Whether the nodes for which `has` returns true form a quorum. */
export function isQuorum(membership: Membership, has: (node: NodeId) => boolean): boolean {
  return isMajority(membership.voters, has) && isMajority(membership.outgoing, has);
}

/**
 * Returns whether an election is won, lost or still open. `votes` has an entry for each node that
 * has responded.
 */
export function voteOutcome(membership: Membership, votes: ReadonlyMap<NodeId, boolean>): VoteOutcome {
  if (isQuorum(membership, (node) => votes.get(node) === true)) return "won";
  // The election stays open as long as we could still win with the votes of the nodes that haven't
  // responded yet.
  return isQuorum(membership, (node) => votes.get(node) !== false) ? "open" : "lost";
}

/**
 * Returns the highest log index that a quorum of nodes has reached. `indexOf` gives the index that
 * each node has reached.
 */
export function quorumIndex(membership: Membership, indexOf: (node: NodeId) => number): number {
  const inVoters = majorityIndex(membership.voters, indexOf);
  return membership.outgoing.length === 0
    ? inVoters
    : Math.min(inVoters, majorityIndex(membership.outgoing, indexOf));
}

/**
 * Returns whether `has` is true for a majority of `nodes`. An empty list counts as a majority,
 * because the list of `outgoing` voters is empty outside a joint configuration and must not prevent
 * a quorum.
 */
function isMajority(nodes: readonly NodeId[], has: (node: NodeId) => boolean): boolean {
  let count = 0;
  for (const node of nodes) if (has(node)) count++;
  return nodes.length === 0 || count > nodes.length / 2;
}

function majorityIndex(nodes: readonly NodeId[], indexOf: (node: NodeId) => number): number {
  const indexes = nodes.map(indexOf).sort((a, b) => b - a);
  return indexes[Math.floor(nodes.length / 2)] ?? 0;
}
