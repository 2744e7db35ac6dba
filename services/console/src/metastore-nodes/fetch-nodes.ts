import type { Client, Transport } from "@connectrpc/connect";
import { DomainError } from "@hearth/errors";
import type { NodeInfo, RaftNodeService } from "@hearth/proto/raft_node";

import type { NodeResult, NodeView } from "./group-view.ts";

/** A single node of the metastore group. */
export interface MetastoreTarget {
  readonly address: string;
  readonly client: Client<typeof RaftNodeService>;
}

export interface MetastoreNodes {
  /** Returns the currently known nodes. */
  readonly targets: () => readonly MetastoreTarget[];
  /** A transport that sends calls to the current leader. */
  readonly group: Transport;
}

/** How long to wait for a node's status before showing the node as unresponsive. */
const TIMEOUT_MS = 2_000;

/**
 * Fetches the status of all nodes in parallel. This never rejects. If a node does not respond, its
 * entry in the result describes the error instead.
 */
export function fetchNodes(targets: readonly MetastoreTarget[]): Promise<NodeResult[]> {
  return Promise.all(targets.map((target) => fetchNode(target)));
}

async function fetchNode({ address, client }: MetastoreTarget): Promise<NodeResult> {
  try {
    const { node } = await client.nodeInfo({}, { timeoutMs: TIMEOUT_MS });
    if (!node) return { type: "silent", address, reason: "the response is empty" };
    return { type: "responded", node: viewOf(address, node) };
  } catch (error) {
    const reason = error instanceof DomainError ? error.message : String(error);
    return { type: "silent", address, reason };
  }
}

function viewOf(address: string, node: NodeInfo): NodeView {
  const { name: names = [], value: values = [] } = node.stats ?? {};
  return {
    address,
    serverId: node.serverId,
    state: node.state,
    leaderId: node.leaderId,
    term: Number(node.currentTerm),
    commitIndex: Number(node.commitIndex),
    appliedIndex: Number(node.appliedIndex),
    lastIndex: Number(node.lastIndex),
    version: node.buildVersion,
    revision: node.buildRevision,
    peers: node.peers.map(({ serverId, suffrage }) => ({ serverId, suffrage })),
    stats: names.map((name, at) => [name, values[at] ?? ""]),
  };
}
