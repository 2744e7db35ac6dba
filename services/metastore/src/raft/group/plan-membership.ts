import {
  isJoint,
  nameOf,
  type Membership,
  type MembershipTarget,
  type NodeId,
  type PeerStatus,
} from "@hearth/raft";

/**
 * A learner that is more than this number of entries behind does not become a voter, because
 * commits could then have to wait for it.
 */
export const MAX_PROMOTION_LAG = 1_024;

export interface MembershipFacts {
  readonly membership: Membership;
  /** Whether the latest configuration is committed. */
  readonly isCommitted: boolean;
  readonly commit: number;
  /** Last index of the leader's log. */
  readonly lastIndex: number;
  readonly peers: readonly PeerStatus[];
}

export function incarnationOf(node: NodeId): number {
  const number = Number(node.slice(node.lastIndexOf("/") + 1));
  return Number.isSafeInteger(number) && number >= 0 ? number : 0;
}

/**
 * The next change that the leader makes by itself: a learner that has caught up becomes a voter. If
 * an earlier incarnation of the same node is a voter, it is replaced in the same joint step.
 * Returns undefined if there is nothing to do yet.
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
  /** The node is already a member, and only needs to learn its id. */
  | { readonly type: "known"; readonly nodeId: NodeId }
  | { readonly type: "add"; readonly nodeId: NodeId; readonly target: MembershipTarget }
  | { readonly type: "wait"; readonly reason: string };

/**
 * Plans how a new or wiped node joins: as a learner, with an incarnation that was never used. This
 * way, votes and acknowledgements from before the disk was wiped can never count for the new node.
 *
 * @param name - the node's name.
 * @param nodeId - the id that it was assigned earlier, if any.
 */
export function planJoin(
  { membership, isCommitted, lastIndex }: MembershipFacts,
  { name, nodeId }: { name: string; nodeId: NodeId | undefined },
): JoinPlan {
  const members = [...membership.voters, ...membership.outgoing, ...membership.learners];
  if (nodeId !== undefined && members.includes(nodeId)) return { type: "known", nodeId };
  if (!isCommitted || isJoint(membership))
    return { type: "wait", reason: "a membership change is in progress" };
  // The incarnation is the index of the entry that adds the node, so no earlier node can have used
  // it, not even one that left long ago.
  const fresh = `${name}/${lastIndex + 1}`;
  // A learner of the same name never had a vote, so the new one replaces it.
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
