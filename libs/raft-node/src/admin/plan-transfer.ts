import { membersOf, type NodeId } from "@hearth/raft";

import { done, findServer, isLive, rejected, type Done, type LeaderFacts, type Rejection } from "./plan.ts";

/** The leader's decision on an operator's request to transfer leadership. */
export type TransferPlan = { readonly type: "transfer"; readonly to: NodeId } | Done | Rejection;

/** Plans a leadership transfer to the given voter. */
export function planPromotionToLeader(facts: LeaderFacts, serverId: string): TransferPlan {
  const to = findServer(membersOf(facts.membership), serverId);
  if (typeof to !== "string") return to;
  if (to === facts.self) return done;
  if (!facts.membership.voters.includes(to)) {
    return rejected("precondition", `only a voter can lead: server_id=${to}`);
  }
  if (!isLive(facts, to))
    return rejected("not-live", `the server does not respond to the leader: server_id=${to}`);
  return { type: "transfer", to };
}

/**
 * Plans a leadership transfer to the live voter with the most up-to-date log. Ties are broken by
 * node ID.
 */
export function planDemotion(facts: LeaderFacts, serverId: string): TransferPlan {
  const { self, membership, peers } = facts;
  const server = findServer(membersOf(membership), serverId);
  if (typeof server !== "string") return server;
  if (server !== self) {
    return rejected("precondition", `the server is not the leader: server_id=${server} leader=${self}`);
  }
  const [best] = peers
    .filter(({ node }) => membership.voters.includes(node) && isLive(facts, node))
    .toSorted((a, b) => b.matchIndex - a.matchIndex || (a.node < b.node ? -1 : 1));
  return best
    ? { type: "transfer", to: best.node }
    : rejected("not-live", "no other voter responds to the leader");
}
