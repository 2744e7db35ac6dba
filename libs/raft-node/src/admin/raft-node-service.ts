import { create, type MessageInitShape } from "@bufbuild/protobuf";
import {
  AddNodeResponseSchema,
  DemoteLeaderResponseSchema,
  NodeInfoResponseSchema,
  PromoteToLeaderResponseSchema,
  RaftNodeService,
  ReadIndexResponseSchema,
  RemoveNodeResponseSchema,
  ReplaceMemberResponseSchema,
  SnapshotNowResponseSchema,
  type NodeInfoSchema,
} from "@hearth/proto/raft_node";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { RaftAdmin, type RaftAdminDeps, type AdminLog } from "./raft-admin.ts";
import type { LogRole } from "../replicated-log/replicated-log.ts";
import { nameOf, membersOf, type NodeId, type PeerStatus } from "@hearth/raft";

export interface RaftNodeServiceDeps extends RaftAdminDeps {
  /** The `host:port` address at which other nodes can reach this node. */
  readonly name: string;
  readonly build: Build;
  /** The newest command version that this node can apply. */
  readonly newestCommandVersion: number;
  /** Returns the command version that this node currently writes. */
  readonly commandVersion: () => number;
}

const MAX_REQUEST_BYTES = 4096;

/**
 * Creates the RPC service that operators use to inspect and manage this node. See
 * `proto/raft_node/raft_node.proto`.
 */
export function raftNodeService(deps: RaftNodeServiceDeps): ServiceRegistration {
  const { log, name, build, newestCommandVersion, commandVersion } = deps;
  const admin = new RaftAdmin(deps);
  return implement(
    RaftNodeService,
    {
      async readIndex(_request, { signal }) {
        const index = await log.readIndex(signal);
        const { term } = log.status();
        return create(ReadIndexResponseSchema, { commitIndex: BigInt(index), term: BigInt(term) });
      },
      nodeInfo: () => {
        const facts = nodeFacts(log, {
          name,
          supportedFsmVersion: newestCommandVersion,
          activeFsmVersion: commandVersion(),
        });
        return create(NodeInfoResponseSchema, { node: encodeNodeInfo(facts, build) });
      },
      async addNode(request, { signal }) {
        await admin.add(request, signal);
        return create(AddNodeResponseSchema);
      },
      async removeNode(request, { signal }) {
        await admin.remove(request, signal);
        return create(RemoveNodeResponseSchema);
      },
      async replaceMember(request, { signal }) {
        await admin.replace(request, signal);
        return create(ReplaceMemberResponseSchema);
      },
      async promoteToLeader(request, { signal }) {
        await admin.promote(request, signal);
        return create(PromoteToLeaderResponseSchema);
      },
      async demoteLeader(request, { signal }) {
        await admin.demote(request, signal);
        return create(DemoteLeaderResponseSchema);
      },
      async snapshotNow(_request, { signal }) {
        return create(SnapshotNowResponseSchema, { snapshotIndex: BigInt(await admin.snapshot(signal)) });
      },
    },
    { readMaxBytes: MAX_REQUEST_BYTES },
  );
}

/** Maps each role to the state name that dashboards and tools expect. */
export const STATE_NAMES: Readonly<Record<LogRole, string>> = {
  starting: "Follower",
  follower: "Follower",
  candidate: "Candidate",
  leader: "Leader",
  corrupt: "Corrupt",
  failed: "Failed",
  stopped: "Shutdown",
};

/** Version of the running program. */
export interface Build {
  readonly version: string;
  readonly revision: string;
}

/**
 * The information that a node reports about itself. The index and term fields have the same meaning
 * as in `RaftStatus`.
 */
export interface NodeFacts {
  readonly serverId: string;
  readonly address: string;
  readonly state: string;
  /** The ID of the current leader, or an empty string if no leader is known. */
  readonly leaderId: string;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly term: number;
  /** The members of the group, sorted by ID. */
  readonly peers: readonly { readonly id: NodeId; readonly address: string; readonly suffrage: string }[];
  /** Additional human-readable details, as pairs of name and value. */
  readonly stats: readonly (readonly [string, string])[];
  /** The newest command format that this node's state machine (FSM) can apply. */
  readonly supportedFsmVersion: number;
  /** The command version that this node writes, or would write if it were the leader. */
  readonly activeFsmVersion: number;
}

function encodeNodeInfo(facts: NodeFacts, build: Build): MessageInitShape<typeof NodeInfoSchema> {
  return {
    serverId: facts.serverId,
    advertisedAddress: facts.address,
    state: facts.state,
    leaderId: facts.leaderId,
    commitIndex: BigInt(facts.commitIndex),
    appliedIndex: BigInt(facts.appliedIndex),
    lastIndex: BigInt(facts.lastIndex),
    stats: { name: facts.stats.map(([name]) => name), value: facts.stats.map(([, value]) => value) },
    peers: facts.peers.map(({ id, address, suffrage }) => ({
      serverId: id,
      serverAddress: address,
      suffrage,
    })),
    currentTerm: BigInt(facts.term),
    buildVersion: build.version,
    buildRevision: build.revision,
    supportedFsmVersion: facts.supportedFsmVersion,
    activeFsmVersion: facts.activeFsmVersion,
  };
}

/**
 * Collects the information that this node reports to operators.
 *
 * @param name - the node's address. It also stands in for the server ID until the node's files have
 *   been read successfully.
 */
function nodeFacts(
  log: Pick<AdminLog, "status" | "identity" | "node">,
  {
    name,
    ...versions
  }: { readonly name: string } & Pick<NodeFacts, "supportedFsmVersion" | "activeFsmVersion">,
): NodeFacts {
  const status = log.status();
  const { node } = log;
  const membership = node?.membership;
  const peers = membership ? membersOf(membership) : [];
  const isVoter = (id: NodeId): boolean =>
    membership !== undefined && (membership.voters.includes(id) || membership.outgoing.includes(id));
  return {
    serverId: log.identity?.nodeId ?? name,
    address: name,
    state: STATE_NAMES[status.role],
    leaderId: node?.status().leader ?? "",
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    lastIndex: status.lastIndex,
    term: status.term,
    peers: peers.map((id) => ({
      id,
      address: nameOf(id),
      suffrage: isVoter(id) ? "Voter" : "Nonvoter",
    })),
    stats: [
      ...(status.problem === undefined ? [] : [["problem", status.problem] as const]),
      ["first_log_index", String(status.firstIndex)],
      ["last_snapshot_index", String(status.snapshotIndex)],
      ...(membership ? [["members", membersText(membership)] as const] : []),
      ...(node?.peers ?? []).map((peer) => [`peer ${peer.node}`, peerText(peer)] as const),
    ],
    ...versions,
  };
}

function membersText({ voters, outgoing, learners }: NonNullable<AdminLog["node"]>["membership"]): string {
  const parts = { voters, outgoing, learners };
  return Object.entries(parts)
    .filter(([, nodes]) => nodes.length > 0)
    .map(([part, nodes]) => `${part}=${nodes.join(",")}`)
    .join(" ");
}

function peerText({ state, matchIndex, inFlight, isActive, hasRegressed }: PeerStatus): string {
  const regression = hasRegressed ? " lost_what_it_acknowledged=true" : "";
  return `state=${state} match_index=${matchIndex} in_flight=${inFlight} active=${isActive}${regression}`;
}
