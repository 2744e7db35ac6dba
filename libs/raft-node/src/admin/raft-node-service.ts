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
import { isVoter, nameOf, membersOf, type PeerStatus } from "@hearth/raft";

export interface RaftNodeServiceDeps extends RaftAdminDeps {
  /** The `host:port` address at which other nodes can reach this node. */
  readonly name: string;
  readonly build: Build;
  /** The newest version of the format of log commands that this node can apply. */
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
  const { log } = deps;
  const admin = new RaftAdmin(deps);
  return implement(
    RaftNodeService,
    {
      async readIndex(_request, { signal }) {
        const index = await log.readIndex(signal);
        const { term } = log.status();
        return create(ReadIndexResponseSchema, { commitIndex: BigInt(index), term: BigInt(term) });
      },
      nodeInfo: () => create(NodeInfoResponseSchema, { node: nodeInfo(deps) }),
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

/** Collects the information that this node reports to operators. */
function nodeInfo(deps: RaftNodeServiceDeps): MessageInitShape<typeof NodeInfoSchema> {
  const { log, name, build } = deps;
  const status = log.status();
  const { node } = log;
  const membership = node?.membership;
  const stats = [
    ...(status.problem === undefined ? [] : [["problem", status.problem] as const]),
    ["first_log_index", String(status.firstIndex)] as const,
    ["last_snapshot_index", String(status.snapshotIndex)] as const,
    ...(membership ? [["members", membersText(membership)] as const] : []),
    ...(node?.peers ?? []).map((peer) => [`peer ${peer.node}`, peerText(peer)] as const),
  ];
  return {
    // The address stands in for the ID until the node's files have been read successfully.
    serverId: log.identity?.nodeId ?? name,
    advertisedAddress: name,
    state: STATE_NAMES[status.role],
    leaderId: node?.status().leader ?? "",
    commitIndex: BigInt(status.commitIndex),
    appliedIndex: BigInt(status.appliedIndex),
    lastIndex: BigInt(status.lastIndex),
    stats: { name: stats.map(([key]) => key), value: stats.map(([, value]) => value) },
    peers: membership
      ? membersOf(membership).map((id) => ({
          serverId: id,
          serverAddress: nameOf(id),
          suffrage: isVoter(membership, id) ? "Voter" : "Nonvoter",
        }))
      : [],
    currentTerm: BigInt(status.term),
    buildVersion: build.version,
    buildRevision: build.revision,
    supportedFsmVersion: deps.newestCommandVersion,
    activeFsmVersion: deps.commandVersion(),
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
