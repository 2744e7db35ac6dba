import { ExactSums, exactToBigInt } from "@hearth/columns";

import {
  addDistance,
  addFrom,
  type BarRows,
  type Extents,
  largest,
  NameList,
  placeAbove,
  placeAfter,
  ROOT_NAME,
} from "./bars.ts";
import { sortedChildren, type SortedChildren } from "./sorted-children.ts";
import { treeTotals, type Tree } from "./tree.ts";

/**
 * A call tree laid out as rows of bars. Each bar has four values: its distance from the end of the
 * previous bar in the row, its total, its self value, and the index of its name.
 */
export interface FlameGraph extends BarRows {
  readonly total: bigint;
  /** The largest self value of any node. */
  readonly maxSelf: bigint;
}

const VALUES = 4;

/**
 * Lays out a tree as a flame graph. Children are placed in the row above their parent, starting
 * after a gap that represents the parent's self value. Siblings are sorted by name, except that the
 * "other" node, which stands for truncated nodes, comes last.
 */
export function flameGraph(tree: Tree): FlameGraph {
  const nodeCount = tree.parent.length;
  const total = treeTotals(tree.parent, tree.self);
  const childLists = sortedChildren(tree, "last");
  const names = new NameList(tree.names);
  const extents = { x: new ExactSums(nodeCount), total, self: tree.self };
  const values = new ExactSums(VALUES * nodeCount);
  /** The node that each bar represents. Bars are numbered row by row. */
  const order = new Uint32Array(nodeCount);
  const rowStarts = [0];
  for (let bar = 0, start = 0, end = 1, count = 1; bar < nodeCount; bar++) {
    const node = order[bar]!;
    const at = VALUES * bar;
    addDistance(values, at, extents, node, bar === start ? node : order[bar - 1]!);
    addFrom(values, at + 1, total, node);
    addFrom(values, at + 2, tree.self, node);
    values.add(at + 3, node === 0 ? ROOT_NAME : names.number(tree.name[node]!));
    count = placeChildren(extents, childLists, node, order, count);
    if (bar + 1 < end) continue;
    rowStarts.push(VALUES * end);
    start = end;
    end = count;
  }
  return {
    names: names.utf8,
    rowStarts: Uint32Array.from(rowStarts),
    values,
    total: exactToBigInt(total, 0),
    maxSelf: largest(tree.self, nodeCount),
  };
}

/** Appends the children of a node to the `count` bars in `order`, and returns the new count. */
function placeChildren(
  extents: Extents,
  { first, children }: SortedChildren,
  node: number,
  order: Uint32Array,
  count: number,
): number {
  for (let i = first[node]!; i < first[node + 1]!; i++) {
    const child = children[i]!;
    if (i === first[node]) placeAbove(extents, child, node);
    else placeAfter(extents, child, children[i - 1]!);
    order[count++] = child;
  }
  return count;
}
