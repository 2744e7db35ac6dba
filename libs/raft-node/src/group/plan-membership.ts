import {
  isJoint,
  nameOf,
  type Membership,
  type MembershipTarget,
  type NodeId,
  type PeerStatus,
} from "@hearth/raft";

/**
 * The maximum number of entries by which a learner may lag and still be promoted to voter.
 * Promoting a learner that is further behind could stall commits while it catches up.
 */
export const MAX_PROMOTION_LAG = 1_024;

export interface MembershipFacts {
  readonly membership: Membership;
  /** Whether the latest membership configuration has been committed. */
  readonly isCommitted: boolean;
  readonly commit: number;
  /** The index of the last entry in the leader's log. */
  readonly lastIndex: number;
  readonly peers: readonly PeerStatus[];
}

/** Returns the number in `name/incarnation`. A node that loses its disk rejoins with a new one. */
export function incarnationOf(node: NodeId): number {
  const number = Number(node.slice(node.lastIndexOf("/") + 1));
  return Number.isSafeInteger(number) && number >= 0 ? number : 0;
}

/**
 * Plans the automatic promotion of a learner that has caught up. If an earlier incarnation of the
 * same node is still a voter, that incarnation is removed in the same joint-consensus change.
 * Returns undefined if no learner can be promoted yet.
 */
export function planPromotion(facts: MembershipFacts): MembershipTarget | undefined {
  const { membership, isCommitted } = facts;
  if (!isCommitted || isJoint(membership)) return undefined;
  const ready = membership.learners.find((learner) => hasCaughtUp(learner, facts));
  if (ready === undefined) return undefined;
  const isSuperseded = (node: NodeId): boolean => node !== ready && nameOf(node) === nameOf(ready);
  return {
    voters: [...membership.voters.filter((node) => !isSuperseded(node)), ready],
    learners: membership.learners.filter((node) => node !== ready && !isSuperseded(node)),
  };
}

export type JoinPlan =
  /** The node is already a member and only needs to be told its ID. */
  | { readonly type: "known"; readonly nodeId: NodeId }
  | { readonly type: "add"; readonly nodeId: NodeId; readonly target: MembershipTarget }
  | { readonly type: "wait"; readonly reason: string };

/**
 * Plans how a new or wiped node joins the group. The node is added as a learner under a fresh
 * incarnation number, so that votes and acknowledgements from before the wipe are never attributed
 * to the new incarnation.
 *
 * @param name - the node's name.
 * @param nodeId - the ID that the node was assigned earlier, if any.
 */
export function planJoin(
  { membership, isCommitted, lastIndex }: MembershipFacts,
  { name, nodeId }: { name: string; nodeId: NodeId | undefined },
): JoinPlan {
  const members = [...membership.voters, ...membership.outgoing, ...membership.learners];
  if (nodeId !== undefined && members.includes(nodeId)) return { type: "known", nodeId };
  if (!isCommitted || isJoint(membership))
    return { type: "wait", reason: "a membership change is in progress" };
  // The incarnation number is the index of the log entry that adds the node. This guarantees that
  // no earlier member had the same ID, not even one that left long ago.
  const fresh = `${name}/${lastIndex + 1}`;
  // If the group already has a learner with this name, we can drop it right away, because a learner
  // has never voted.
  const learners = membership.learners.filter((node) => nameOf(node) !== name);
  return {
    type: "add",
    nodeId: fresh,
    target: { voters: membership.voters, learners: [...learners, fresh] },
  };
}

function hasCaughtUp(learner: NodeId, { peers, commit }: MembershipFacts): boolean {
  const peer = peers.find(({ node }) => node === learner);
  return (
    peer !== undefined &&
    peer.isActive &&
    !peer.hasRegressed &&
    peer.state === "replicate" &&
    peer.matchIndex >= commit - MAX_PROMOTION_LAG
  );
}
