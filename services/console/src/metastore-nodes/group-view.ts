/** State that a node reports about itself. */
export interface NodeView {
  /** The address that was used to reach the node, in the same format as `-metastore.address`. */
  readonly address: string;
  readonly serverId: string;
  readonly state: string;
  /** The server ID of the leader, or an empty string if the node does not know of a leader. */
  readonly leaderId: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly version: string;
  readonly revision: string;
  readonly peers: readonly { readonly serverId: string; readonly suffrage: string }[];
  /** Additional statistics reported by the node, as name-value pairs. */
  readonly stats: readonly (readonly [string, string])[];
}

export type NodeResult =
  | { readonly type: "responded"; readonly node: NodeView }
  | { readonly type: "silent"; readonly address: string; readonly reason: string };

export interface ListedNode extends NodeView {
  readonly suffrage: string;
}

/** State of the whole group, combined from the reports of its nodes. */
export interface GroupView {
  /** The nodes that responded, sorted by server ID. Each node appears only once. */
  readonly nodes: readonly ListedNode[];
  /** The server IDs of the group members that did not respond. */
  readonly missing: readonly string[];
  /** The addresses that did not respond, each with the reason for the failure. */
  readonly silent: readonly { readonly address: string; readonly reason: string }[];
  readonly leader: NodeView | undefined;
  /**
   * The current Raft term, or undefined if the nodes reported different terms or no node responded.
   */
  readonly term: number | undefined;
}

/**
 * The voting status shown for a running node that is not a member of the group. Such a node was
 * either removed or never added.
 */
export const NO_SUFFRAGE = "none";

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
  const leader = leaderOf(nodes);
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

/**
 * Returns the current leader. A deposed leader may not know yet that it was replaced, so if several
 * nodes claim to be the leader, we pick the node with the highest term.
 */
function leaderOf(nodes: readonly NodeView[]): NodeView | undefined {
  return latest(nodes.filter(({ state }) => state === "Leader"));
}

function latest(nodes: readonly NodeView[]): NodeView | undefined {
  return nodes.toSorted((a, b) => b.term - a.term || b.lastIndex - a.lastIndex)[0];
}
