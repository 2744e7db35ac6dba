import { create } from "@bufbuild/protobuf";
import { InvalidArgumentError, UnavailableError } from "@hearth/errors";
import {
  GetStatusResponseSchema,
  JoinResponseSchema,
  NodeState,
  RaftMembershipService,
} from "@hearth/proto/hearth/raft/v1";
import { membersOf, nameOf } from "@hearth/raft";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { notLeader, type LogStatus } from "../replicated-log/replicated-log.ts";
import type { RaftNode } from "../node/raft-node.ts";
import type { Identity } from "../replicated-log/identity.ts";
import { FIRST_TERM, type PeerState } from "./plan-first-boot.ts";
import { planJoin } from "./plan-membership.ts";
import type { Client } from "@connectrpc/connect";
import { callPeer, type PeerCredentials } from "../transport/index.ts";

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

/** The client that a node uses to contact its peers while it is not part of a working group. */
export class MembershipClient {
  readonly #credentials: PeerCredentials;

  constructor(credentials: PeerCredentials) {
    this.#credentials = credentials;
  }

  /**
   * Calls the membership service on a peer.
   *
   * @param name - the peer's Raft address, as `host:port`.
   * @throws {UnavailableError} if the peer is unreachable or still starting.
   * @throws {DomainError} if the peer returns another error, or if the call times out. The default
   *   timeout is 2 seconds.
   */
  call<T>(name: string, request: (client: Client<typeof RaftMembershipService>) => Promise<T>): Promise<T> {
    return callPeer(RaftMembershipService, { ...this.#credentials, name }, request);
  }

  /** Requests the state of each peer. If a request fails, that peer is reported as `silent`. */
  async statesOf(names: readonly string[]): Promise<ReadonlyMap<string, PeerState>> {
    const states = await Promise.all(names.map(async (name) => [name, await this.#stateOf(name)] as const));
    return new Map(states);
  }

  /**
   * Returns the members of a cluster according to its leader, or undefined if no leader is found.
   * The leader may have joined after this node last heard from the group, so we also ask any leader
   * that the nodes in `names` point to.
   */
  async membersOf(clusterId: string, names: readonly string[]): Promise<readonly string[] | undefined> {
    const ask = async (some: readonly string[]) => {
      const calls = some.map((name) => this.call(name, (client) => client.getStatus({})).catch(() => []));
      return (await Promise.all(calls)).flat().filter((status) => status.clusterId === clusterId);
    };
    const first = await ask(names);
    const referred = first.flatMap(({ leaderId }) => (leaderId === "" ? [] : nameOf(leaderId)));
    const all = [...first, ...(await ask([...new Set(referred)].filter((name) => !names.includes(name))))];
    return all.find(({ memberIds }) => memberIds.length > 0)?.memberIds;
  }

  async #stateOf(name: string): Promise<PeerState> {
    try {
      const { state, clusterId } = await this.call(name, (client) => client.getStatus({}));
      switch (state) {
        case NodeState.EMPTY:
          return { type: "empty" };
        case NodeState.BEGUN:
          return { type: "begun", clusterId };
        case NodeState.MEMBER:
        case NodeState.CORRUPT:
          return { type: "member", clusterId };
        default:
          return { type: "silent" };
      }
    } catch {
      return { type: "silent" };
    }
  }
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
    // `BEGUN` means that the node has the initial state of a new cluster, and has never voted.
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
