import { type ExactColumn, ExactSums, WORD } from "@hearth/columns";
import type { StringColumn } from "@hearth/symbols";

import { isAtLeast, kthLargest, type ExactValue } from "./kth-largest.ts";

/**
 * A call tree of function names and exact values, stored in columns. Node 0 is a virtual root with
 * an empty name and a self value of 0. Every other node represents a function called by its parent.
 */
export interface Tree {
  /** The distinct function names. Index 0 is the empty string. */
  readonly names: StringColumn;
  /**
   * The index of each node's parent. Parents come before their children (`parent[i] < i`), except
   * that the root at index 0 is its own parent.
   */
  readonly parent: Uint32Array;
  /** Each node's name, as an index into `names` or {@link FOLDED}. Siblings never share one. */
  readonly name: Uint32Array;
  /** The self value of each node: what was measured in the function, excluding its callees. */
  readonly self: ExactColumn;
}

/**
 * The name index that marks a folded node. When a tree is truncated, the children removed from a
 * node are replaced by a single childless node, called a folded node. A folded node is displayed as
 * {@link FOLDED_TEXT}, but stays separate from any real function with that name.
 */
export const FOLDED = 0xffff_ffff;

/** The name under which folded nodes appear in query responses. */
export const FOLDED_TEXT = "other";

export const FOLDED_BYTES: Uint8Array = new TextEncoder().encode(FOLDED_TEXT);

export function emptyTree(): Tree {
  return {
    names: { bytes: new Uint8Array(), offsets: new Uint32Array(2) },
    parent: new Uint32Array(1),
    name: new Uint32Array(1),
    self: new ExactSums(1),
  };
}

export function isEmptyTree(tree: Tree): boolean {
  return tree.parent.length <= 1;
}

/** Returns the total of each node: its self value plus the totals of its children. */
export function treeTotals(parent: Uint32Array, self: ExactColumn): ExactColumn {
  if (self.high === undefined) {
    const low = smallTotals(parent, self.low);
    // The root has the largest total. If the root's total is small enough to be exact in floating
    // point, so is every other total.
    if (low[0]! < WORD) return { low, high: undefined };
  }
  return largeTotals(parent, self);
}

function smallTotals(parent: Uint32Array, self: Float64Array): Float64Array {
  const totals = self.slice();
  for (let node = parent.length - 1; node > 0; node--) totals[parent[node]!]! += totals[node]!;
  return totals;
}

function largeTotals(parent: Uint32Array, self: ExactColumn): ExactColumn {
  const totals = new ExactSums(parent.length);
  const { low, high } = self;
  for (let node = parent.length - 1; node > 0; node--) {
    totals.add(node, low[node]!, high?.[node]);
    totals.add(parent[node]!, totals.low[node]!, totals.high?.[node]);
  }
  totals.add(0, low[0]!, high?.[0]);
  return totals;
}

export function nameCount(names: StringColumn): number {
  return names.offsets.length - 1;
}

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
