import { compareBytes } from "@hearth/labels";
import type { Profile } from "@hearth/proto/google/v1";

import { buildCallGraph, type CallEdge, type CallGraph, type CallNode } from "./call-graph.ts";

/** The part of a call graph that is drawn. */
export interface DrawnGraph extends CallGraph {
  /** The number of nodes that the graph had before it was trimmed. */
  readonly nodeCount: number;
}

/**
 * Builds the call graph, trims it to the `maxNodes` highest-ranked nodes and removes redundant
 * edges. The nodes are returned in the order defined by {@link byEntropyScore}.
 */
export function selectGraph(profile: Profile, maxNodes: number): DrawnGraph {
  const whole = buildCallGraph(profile);
  const ranked = byEntropyScore(whole.nodes);
  const kept = ranked.slice(0, maxNodes);
  const isWhole = kept.length === ranked.length;
  const nodes = isWhole
    ? ranked
    : byEntropyScore(buildCallGraph(profile, new Set(kept.map(({ key }) => key))).nodes);
  removeRedundantEdges(nodes);
  return { nodes, total: whole.total, nodeCount: whole.nodes.length };
}

/**
 * Sorts nodes from most to least interesting. Nodes where calls branch reveal the most about a
 * program, so the score is based on a node's cumulative value multiplied by how much it branches. A
 * node that only passes calls from one caller to one callee scores low, however large its
 * cumulative value is.
 */
function byEntropyScore(nodes: readonly CallNode[]): CallNode[] {
  const scored = nodes.map((node) => ({ node, score: entropyScore(node) }));
  return scored
    .sort((a, b) => b.score - a.score || compareBytes(a.node.key, b.node.key))
    .map(({ node }) => node);
}

function entropyScore({ callers, callees, flat, cumulative }: CallNode): number {
  const spread = branching([...callers.values()], 0) + branching([...callees.values()], flat);
  return Math.trunc(spread * cumulative) + flat;
}

/**
 * Measures how much a node branches. The result is the entropy, in bits, of the node's edge weights
 * together with its `self` value. Returns 1 if there are no edges.
 */
function branching(edges: readonly CallEdge[], self: number): number {
  if (edges.length === 0) return 1;
  const weights = [...edges.map(({ weight }) => weight), self].filter((weight) => weight > 0);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return weights.reduce((bits, weight) => bits - (weight / total) * Math.log2(weight / total), 0);
}

/** Sorts edges, heaviest first. */
export function byWeight(edges: Iterable<CallEdge>): CallEdge[] {
  return [...edges].sort(
    (a, b) =>
      b.weight - a.weight ||
      compareBytes(a.caller.key, b.caller.key) ||
      compareBytes(a.callee.key, b.callee.key),
  );
}

/**
 * Removes residual edges (edges that pass through omitted nodes) whose endpoints are already
 * connected by another path. We check each node's incoming edges from lightest to heaviest, and
 * stop at the first edge that is not residual.
 */
function removeRedundantEdges(nodes: readonly CallNode[]): void {
  for (const node of nodes.toReversed()) {
    for (const edge of byWeight(node.callers.values()).reverse()) {
      if (!edge.isResidual) break;
      if (!hasOtherPath(edge)) continue;
      edge.caller.callees.delete(edge.callee);
      edge.callee.callers.delete(edge.caller);
    }
  }
}

function hasOtherPath(edge: CallEdge): boolean {
  const seen = new Set([edge.callee]);
  // This is a breadth-first search that uses `seen` as its queue: iterating over a Set also visits
  // the nodes added during the loop.
  for (const node of seen) {
    for (const other of node.callers.values()) {
      if (other === edge) continue;
      if (other.caller === edge.caller && !seen.has(other.caller)) return true;
      seen.add(other.caller);
    }
  }
  return false;
}
