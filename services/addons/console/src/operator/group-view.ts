import { createClient } from "@connectrpc/connect";
import { DomainError } from "@hearth/errors";
import { type NodeInfo, RaftNodeService } from "@hearth/proto/raft_node";
import { type GroupView, NO_SUFFRAGE, type NodeView } from "@hearth/ui";

import type { Member } from "../status/heartbeats.ts";

export type NodeResult =
  | { readonly type: "responded"; readonly node: NodeView }
  | { readonly type: "silent"; readonly address: string; readonly reason: string };

/** How long to wait for a node's status before showing the node as unresponsive. */
const TIMEOUT_MS = 2_000;

/**
 * Asks all nodes of the metastore's Raft group for their status. It never rejects: failures are
 * part of the result.
 */
export async function fetchGroup(nodes: readonly Member[]): Promise<GroupView> {
  return groupView(await Promise.all(nodes.map((node) => fetchNode(node))));
}

export function groupView(results: readonly NodeResult[]): GroupView {
  const byId = new Map<string, NodeView>();
  for (const result of results) {
    // Skip duplicates. The local node may have responded twice, once in process and once through
    // its network address.
    if (result.type === "responded" && !byId.has(result.node.serverId)) {
      byId.set(result.node.serverId, result.node);
    }
  }
  const nodes = [...byId.values()].toSorted((a, b) => (a.serverId < b.serverId ? -1 : 1));
  // A deposed leader may not know yet that it was replaced, so the highest term wins.
  const leader = latest(nodes.filter(({ state }) => state === "Leader"));
  const peers = (leader ?? latest(nodes))?.peers ?? [];
  const suffrages = new Map(peers.map(({ serverId, suffrage }) => [serverId, suffrage]));
  const [first] = nodes;
  return {
    nodes: nodes.map((node) => ({ ...node, suffrage: suffrages.get(node.serverId) ?? NO_SUFFRAGE })),
    missing: [...suffrages.keys()].filter((serverId) => !byId.has(serverId)),
    silent: results.flatMap((result) => (result.type === "silent" ? [result] : [])),
    leader,
    term: first && nodes.every(({ term }) => term === first.term) ? first.term : undefined,
  };
}

function latest(nodes: readonly NodeView[]): NodeView | undefined {
  return nodes.toSorted((a, b) => b.term - a.term || b.lastIndex - a.lastIndex)[0];
}

async function fetchNode({ address, transport }: Member): Promise<NodeResult> {
  try {
    const { node } = await createClient(RaftNodeService, transport).nodeInfo({}, { timeoutMs: TIMEOUT_MS });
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
