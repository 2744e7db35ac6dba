import { nameOf, membersOf, type MembershipTarget, type NodeId } from "@hearth/raft";

import { incarnationOf, planJoin, planPromotion } from "../group/plan-membership.ts";
import {
  done,
  findServer,
  parseServer,
  rejected,
  majorityRejection,
  hasMember,
  busyRejection,
  type Done,
  type LeaderFacts,
  type Rejection,
} from "./plan.ts";

/** The leader's decision on an operator's request to change the group's membership. */
export type ChangePlan = { readonly type: "change"; readonly target: MembershipTarget } | Done | Rejection;

/**
 * Plans the addition of a server as a learner. The leader promotes it to voter once it has caught
 * up.
 *
 * If `serverId` is just a name, the server is given a new incarnation number, which tells it apart
 * from earlier servers of that name. A full `name/incarnation` ID is used as is, which allows a
 * removed server to be added back with its existing disk.
 */
export function planAddition(facts: LeaderFacts, serverId: string): ChangePlan {
  const server = parseServer(serverId);
  if (server.type === "rejected") return server;
  const { membership } = facts;
  const sameName = membersOf(membership).filter((node) => nameOf(node) === server.name);
  if (server.type === "id" ? hasMember(facts, server.id) : sameName.length > 0) return done;
  const busy = busyRejection(facts);
  if (busy) return busy;
  if (server.type === "name") {
    const join = planJoin(facts, { name: server.name, nodeId: undefined });
    if (join.type === "wait") return rejected("busy", join.reason);
    return join.type === "known" ? done : { type: "change", target: join.target };
  }
  const newer = sameName.find((node) => incarnationOf(node) > incarnationOf(server.id));
  if (newer !== undefined) {
    return rejected("precondition", `a later incarnation has replaced this server: server_id=${newer}`);
  }
  // If a learner has the same name as the new server, drop the learner right away, since it has
  // never voted. A voter with that name stays in the group until the new server has caught up.
  const learners = membership.learners.filter((node) => !sameName.includes(node));
  return { type: "change", target: { voters: membership.voters, learners: [...learners, server.id] } };
}

/**
 * Plans the removal of a server. The request is rejected if the server is the leader or if too few
 * live voters would remain.
 */
export function planRemoval(facts: LeaderFacts, serverId: string): ChangePlan {
  const { membership } = facts;
  const leaving = findServer(membersOf(membership), serverId);
  if (typeof leaving !== "string") return leaving;
  const obstacle = leaderRejection(facts, leaving) ?? busyRejection(facts);
  if (obstacle) return obstacle;
  const without = (nodes: readonly NodeId[]): NodeId[] => nodes.filter((node) => node !== leaving);
  const target = { voters: without(membership.voters), learners: without(membership.learners) };
  // Learners do not count toward the quorum, so removing one needs no further checks.
  if (target.voters.length === membership.voters.length) return { type: "change", target };
  if (target.voters.length === 0)
    return rejected("precondition", "cannot remove the last voter of the group");
  return majorityRejection(facts, target.voters) ?? { type: "change", target };
}

/**
 * Plans the replacement of one server by another in a single step, so that the number of voters
 * does not change.
 *
 * @param request.replacementId - the new server, which must already be a member and have caught up
 *   with the leader. It does not matter whether an operator added the server or it joined on its
 *   own.
 */
export function planReplacement(
  facts: LeaderFacts,
  request: { readonly serverId: string; readonly replacementId: string },
): ChangePlan {
  const { membership } = facts;
  const members = membersOf(membership);
  const leaving = findServer(members, request.serverId);
  if (typeof leaving !== "string") return leaving;
  const coming = findServer(members, request.replacementId);
  if (typeof coming !== "string") {
    if (coming.kind !== "unknown") return coming;
    return rejected("unknown", `${coming.reason}, add it with AddNode first`);
  }
  if (leaving === coming) return rejected("invalid", `a server cannot replace itself: server_id=${leaving}`);
  const obstacle = leaderRejection(facts, leaving) ?? busyRejection(facts);
  if (obstacle) return obstacle;
  if (!membership.voters.includes(leaving)) {
    return rejected(
      "precondition",
      `the server is not a voter, remove it with RemoveNode instead: server_id=${leaving}`,
    );
  }
  const next = withVoter(facts, coming);
  if (!next) return rejected("not-live", `the replacement has not caught up yet: server_id=${coming}`);
  const { learners } = next;
  const target = { voters: next.voters.filter((node) => node !== leaving), learners };
  return majorityRejection(facts, target.voters) ?? { type: "change", target };
}

/**
 * Returns the membership that results from promoting `node` to voter, or undefined if the node is
 * too far behind to be promoted.
 */
function withVoter(facts: LeaderFacts, node: NodeId): MembershipTarget | undefined {
  const { membership } = facts;
  if (membership.voters.includes(node)) return membership;
  const promotion = planPromotion({ ...facts, membership: { ...membership, learners: [node] } });
  if (!promotion) return undefined;
  return { voters: promotion.voters, learners: membership.learners.filter((other) => other !== node) };
}

function leaderRejection({ self }: LeaderFacts, leaving: NodeId): Rejection | undefined {
  if (leaving !== self) return undefined;
  return rejected(
    "precondition",
    `cannot remove the leader, transfer leadership with DemoteLeader or PromoteToLeader first: server_id=${leaving}`,
  );
}
