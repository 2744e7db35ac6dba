import { nameOf, membersOf, type NodeId, type PeerStatus } from "@hearth/raft";

import type { AdminLog } from "./raft-admin.ts";
import { STATE_NAMES } from "./state-name.ts";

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

/**
 * Collects the information that this node reports to operators.
 *
 * @param name - the node's address. It also stands in for the server ID until the node's files have
 *   been read successfully.
 */
export function nodeFacts(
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
