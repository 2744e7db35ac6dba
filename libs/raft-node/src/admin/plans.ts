import {
  nameOf,
  isJoint,
  isMember,
  isQuorum,
  type Membership,
  type NodeId,
  membersOf,
  type MembershipTarget,
} from "@hearth/raft";
import { type MembershipFacts, incarnationOf, planJoin, planPromotion } from "../group/plan-membership.ts";

/** The leader's view of the group, which it uses to evaluate admin requests. */
export interface LeaderFacts extends MembershipFacts {
  /** The leader's own ID. */
  readonly self: NodeId;
}

/**
 * Why a request is rejected.
 *
 * - `invalid`: the request never makes sense, whatever the state of the group.
 * - `unknown`: the server is not a member.
 * - `precondition`: something else must be done first.
 * - `not-live`: too few servers have responded recently. This may change within moments.
 * - `busy`: another change is in progress and will finish by itself.
 */
export interface Rejection {
  readonly type: "rejected";
  readonly kind: "invalid" | "unknown" | "precondition" | "not-live" | "busy";
  readonly reason: string;
}

/** The group is already in the requested state. */
export interface Done {
  readonly type: "done";
}

const done: Done = { type: "done" };

export function rejected(kind: Rejection["kind"], reason: string): Rejection {
  return { type: "rejected", kind, reason };
}

const NAME = /^[^\s/]{1,200}$/u;
const NODE_ID = /^[^\s/]{1,200}\/(?:0|[1-9][0-9]{0,8})$/u;

export type ServerName =
  | { readonly type: "id"; readonly id: NodeId; readonly name: string }
  | { readonly type: "name"; readonly name: string };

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
export function planLivenessCheck({ membership }: LeaderFacts, plan: ChangePlan): ChangePlan {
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
export function withLivenessAt(facts: LeaderFacts, index: number): LeaderFacts {
  const peers = facts.peers.map((peer) => ({
    ...peer,
    isActive: peer.isActive && peer.matchIndex >= index,
  }));
  return { ...facts, peers };
}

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

/** Parses a server name: `name/incarnation`, or just the name. */
function parseServer(text: string): ServerName | Rejection {
  if (NODE_ID.test(text)) return { type: "id", id: text, name: nameOf(text) };
  if (NAME.test(text)) return { type: "name", name: text };
  return rejected("invalid", `expected a server id like name/incarnation, or just its name: got=${text}`);
}

/**
 * Finds a member by its node ID or name. Returns a rejection unless `text` identifies exactly one
 * member.
 */
function findServer(members: readonly NodeId[], text: string): NodeId | Rejection {
  const server = parseServer(text);
  if (server.type === "rejected") return server;
  const isNamed = (node: NodeId): boolean =>
    server.type === "id" ? node === server.id : nameOf(node) === server.name;
  const [found, ...others] = members.filter(isNamed);
  if (found === undefined) return rejected("unknown", `the server is not a member: server_id=${text}`);
  if (others.length === 0) return found;
  return rejected(
    "precondition",
    `several members have this name, use a full id: servers=${[found, ...others].join(",")}`,
  );
}

/** Returns a rejection if another membership change is still in progress. */
function busyRejection({ membership, isCommitted }: MembershipFacts): Rejection | undefined {
  const isIdle = isCommitted && !isJoint(membership);
  return isIdle ? undefined : rejected("busy", "another membership change is in progress");
}

/** Whether the node responded recently and has not lost acknowledged entries. */
function isLive({ self, peers }: LeaderFacts, node: NodeId): boolean {
  return node === self || peers.some((peer) => peer.node === node && peer.isActive && !peer.hasRegressed);
}

/**
 * Returns a rejection if changing the voter set to `voters` would leave too few live nodes for a
 * quorum, either during the change or after it.
 */
function majorityRejection(facts: LeaderFacts, voters: readonly NodeId[]): Rejection | undefined {
  const joint: Membership = { voters, outgoing: facts.membership.voters, learners: [] };
  if (isQuorum(joint, (node) => isLive(facts, node))) return undefined;
  const live = voters.filter((node) => isLive(facts, node)).length;
  const needed = Math.floor(voters.length / 2) + 1;
  return rejected(
    "not-live",
    `too few live voters would remain: live=${live} needed=${needed} voters=${voters.length}`,
  );
}

/** Whether the node is a member, as voter or learner. */
function hasMember({ membership }: MembershipFacts, node: NodeId): boolean {
  return isMember(membership, node);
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
