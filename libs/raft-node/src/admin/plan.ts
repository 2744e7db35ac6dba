import { nameOf, isJoint, isMember, isQuorum, type Membership, type NodeId } from "@hearth/raft";

import type { MembershipFacts } from "../group/plan-membership.ts";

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

export const done: Done = { type: "done" };

export function rejected(kind: Rejection["kind"], reason: string): Rejection {
  return { type: "rejected", kind, reason };
}

const NAME = /^[^\s/]{1,200}$/u;
const NODE_ID = /^[^\s/]{1,200}\/(?:0|[1-9][0-9]{0,8})$/u;

export type ServerName =
  | { readonly type: "id"; readonly id: NodeId; readonly name: string }
  | { readonly type: "name"; readonly name: string };

/** Parses a server name: `name/incarnation`, or just the name. */
export function parseServer(text: string): ServerName | Rejection {
  if (NODE_ID.test(text)) return { type: "id", id: text, name: nameOf(text) };
  if (NAME.test(text)) return { type: "name", name: text };
  return rejected("invalid", `expected a server id like name/incarnation, or just its name: got=${text}`);
}

/**
 * Finds a member by its node ID or name. Returns a rejection unless `text` identifies exactly one
 * member.
 */
export function findServer(members: readonly NodeId[], text: string): NodeId | Rejection {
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
export function busyRejection({ membership, isCommitted }: MembershipFacts): Rejection | undefined {
  const isIdle = isCommitted && !isJoint(membership);
  return isIdle ? undefined : rejected("busy", "another membership change is in progress");
}

/** Whether the node responded recently and has not lost acknowledged entries. */
export function isLive({ self, peers }: LeaderFacts, node: NodeId): boolean {
  return node === self || peers.some((peer) => peer.node === node && peer.isActive && !peer.hasRegressed);
}

/**
 * Returns a rejection if changing the voter set to `voters` would leave too few live nodes for a
 * quorum, either during the change or after it.
 */
export function majorityRejection(facts: LeaderFacts, voters: readonly NodeId[]): Rejection | undefined {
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
export function hasMember({ membership }: MembershipFacts, node: NodeId): boolean {
  return isMember(membership, node);
}
