import { ExactSums, type ExactColumn } from "@hearth/columns";

import { isAtLeast, kthLargest, type ExactValue } from "./kth-largest.ts";
import { FOLDED, treeTotals, type Tree } from "./tree.ts";

/**
 * Truncates a tree to the `maxNodes` nodes with the largest totals, plus any that tie for last
 * place. Under each kept node, the removed children are summed into a single {@link FOLDED} node.
 * The root and folded nodes do not count toward the limit, so truncating the result again has no
 * effect.
 *
 * @param maxNodes - the number of nodes to keep. A value below 1 keeps all nodes.
 */
export function truncateTree(tree: Tree, maxNodes: number): Tree {
  const ranked = rankedNodes(tree.name);
  if (maxNodes < 1 || ranked.length <= maxNodes) return tree;
  const totals = treeTotals(tree.parent, tree.self);
  return foldBelow(tree, totals, kthLargest(totals, ranked, maxNodes));
}

function rankedNodes(name: Uint32Array): Uint32Array {
  const nodes = new Uint32Array(name.length);
  let count = 0;
  for (let node = 1; node < name.length; node++) if (name[node] !== FOLDED) nodes[count++] = node;
  return nodes.subarray(0, count);
}

/**
 * A truncated tree under construction. The kept nodes come first, in their original order, and the
 * folded nodes are appended after them.
 */
interface Cut {
  readonly parent: Uint32Array;
  readonly name: Uint32Array;
  readonly self: ExactSums;
  count: number;
}

const NO_NODE = 0xffff_ffff;

function foldBelow(tree: Tree, totals: ExactColumn, threshold: ExactValue): Tree {
  const nodeCount = tree.parent.length;
  const moved = new Uint32Array(nodeCount).fill(NO_NODE);
  // The truncated tree never has more nodes than the original, because each folded node replaces at
  // least one original node. Arrays of the original size are therefore large enough.
  const cut: Cut = {
    parent: new Uint32Array(nodeCount),
    name: new Uint32Array(nodeCount),
    self: new ExactSums(nodeCount),
    count: 0,
  };
  for (let node = 0; node < nodeCount; node++) {
    const isKept = node === 0 || (tree.name[node] !== FOLDED && isAtLeast(totals, node, threshold));
    if (!isKept) continue;
    moved[node] = cut.count;
    append(cut, moved[tree.parent[node]!]!, tree.name[node]!);
    cut.self.add(moved[node]!, tree.self.low[node]!, tree.self.high?.[node]);
  }
  foldOthers(tree, totals, moved, cut);
  return {
    names: tree.names,
    parent: cut.parent.slice(0, cut.count),
    name: cut.name.slice(0, cut.count),
    self: { low: cut.self.low.slice(0, cut.count), high: cut.self.high?.slice(0, cut.count) },
  };
}

function foldOthers(tree: Tree, totals: ExactColumn, moved: Uint32Array, cut: Cut): void {
  const fold = new Uint32Array(cut.count).fill(NO_NODE);
  for (let node = 1; node < moved.length; node++) {
    const parent = moved[tree.parent[node]!]!;
    if (moved[node] !== NO_NODE || parent === NO_NODE) continue;
    if (fold[parent] === NO_NODE) fold[parent] = append(cut, parent, FOLDED);
    cut.self.add(fold[parent]!, totals.low[node]!, totals.high?.[node]);
  }
}

function append(cut: Cut, parent: number, name: number): number {
  cut.parent[cut.count] = parent;
  cut.name[cut.count] = name;
  return cut.count++;
}
