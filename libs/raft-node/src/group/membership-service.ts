import { create } from "@bufbuild/protobuf";
import { InvalidArgumentError, UnavailableError } from "@hearth/errors";
import {
  GetStatusResponseSchema,
  JoinResponseSchema,
  NodeState,
  RaftMembershipService,
} from "@hearth/proto/hearth/raft/v1";
import { membersOf } from "@hearth/raft";
import { implement, type ServiceRegistration } from "@hearth/rpc";

import { notLeader } from "../node/not-leader.ts";
import type { RaftNode } from "../node/raft-node.ts";
import type { Identity } from "../replicated-log/identity.ts";
import type { LogStatus } from "../replicated-log/replicated-log.ts";
import { FIRST_TERM } from "./plan-first-boot.ts";
import { planJoin } from "./plan-membership.ts";

const MAX_REQUEST_BYTES = 4096;
const NAME = /^[^\s/]{1,200}$/u;

/** The subset of the replicated log's interface that the membership service needs. */
export interface GroupLog {
  readonly identity: Identity | undefined;
  readonly node:
    | Pick<
        RaftNode<unknown>,
        "status" | "membership" | "isMembershipCommitted" | "peers" | "changeMembership"
      >
    | undefined;
  status(): LogStatus;
}

export interface MembershipServiceDeps {
  readonly log: GroupLog;
  /** Returns true if this node started with an empty disk and does not have an identity yet. */
  readonly isEmpty: () => boolean;
}

/**
 * Creates the RPC service that lets other nodes query this node's status and ask to join the group.
 * These requests are not part of the Raft protocol.
 */
export function membershipService({ log, isEmpty }: MembershipServiceDeps): ServiceRegistration {
  return implement(
    RaftMembershipService,
    {
      getStatus: () => create(GetStatusResponseSchema, statusOf(log, isEmpty())),
      join: ({ name, nodeId }) => {
        if (!NAME.test(name))
          throw new InvalidArgumentError("name must have 1 to 200 characters without spaces and slashes");
        return create(JoinResponseSchema, join(log, name, nodeId === "" ? undefined : nodeId));
      },
    },
    { readMaxBytes: MAX_REQUEST_BYTES },
  );
}

function statusOf(log: GroupLog, isEmpty: boolean) {
  const { identity, node } = log;
  const { role } = log.status();
  if (role === "corrupt") return { state: NodeState.CORRUPT };
  if (isEmpty) return { state: NodeState.EMPTY };
  // The node is still reading its files, so it cannot report its state yet.
  if (!identity || !node) throw new UnavailableError("this metastore node is still starting");
  const { term, leader = "", role: raftRole } = node.status();
  return {
    state: term <= FIRST_TERM ? NodeState.BEGUN : NodeState.MEMBER,
    clusterId: identity.clusterId,
    nodeId: identity.nodeId,
    term: BigInt(term),
    leaderId: leader,
    memberIds: raftRole === "leader" ? [...membersOf(node.membership)] : [],
  };
}

function join(log: GroupLog, name: string, nodeId: string | undefined) {
  const { identity, node } = log;
  const status = node?.status();
  if (!identity || !node || status?.role !== "leader") throw notLeader(status?.leader);
  const { membership, isMembershipCommitted: isCommitted, peers } = node;
  const plan = planJoin({ membership, isCommitted, peers, ...status }, { name, nodeId });
  if (plan.type === "wait") throw new UnavailableError(`cannot join now: ${plan.reason}`);
  if (plan.type === "add") {
    const index = node.changeMembership(plan.target);
    if (typeof index !== "number") throw new UnavailableError(`cannot join now: ${index}`);
  }
  return { clusterId: identity.clusterId, nodeId: plan.nodeId };
}
