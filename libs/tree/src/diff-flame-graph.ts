import { ExactSums, exactToBigInt, LARGEST, type ExactColumn, WORD } from "@hearth/columns";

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
import { isAtLeast, kthLargest, ZERO, type ExactValue } from "./kth-largest.ts";
import { sortedChildren, type SortedChildren } from "./sorted-children.ts";
import { TreeBuilder, type TreeNodes } from "./tree-builder.ts";
import { FOLDED, treeTotals, type Tree } from "./tree.ts";

/**
 * A flame graph that compares two call trees. Each bar has seven values: its distance, total and
 * self value in the left tree, the same three values for the right tree, and the index of its name.
 * The distance is the gap to the previous bar in the row, and is measured separately for each tree.
 */
export interface DiffFlameGraph extends BarRows {
  /** The combined total of both trees. */
  readonly total: bigint;
  /** Largest self value in either tree. */
  readonly maxSelf: bigint;
  /** The total of the left tree, in the unit of its values. */
  readonly leftTicks: bigint;
  readonly rightTicks: bigint;
}

/** A node gets its own bar only if its total reaches this minimum in the left or the right tree. */
export type MinTotals = readonly [left: number, right: number];

const VALUES_PER_BAR = 7;

/**
 * Two trees mapped onto one shared set of nodes, so that a node index refers to the same call path
 * in both.
 */
interface AlignedTrees {
  readonly nodes: TreeNodes;
  readonly childLists: SortedChildren;
  readonly left: Side;
  readonly right: Side;
}

interface Side {
  readonly self: ExactColumn;
  readonly total: ExactColumn;
}

/**
 * Builds a flame graph that compares two trees. A node that exists in only one tree has zero width
 * in the other.
 *
 * Nodes are ranked by their left or right total, whichever is larger. The top `maxNodes` nodes
 * (counting the root) are kept, along with any that tie for last place. Under each kept node, the
 * children that did not make the cut are folded into a single bar.
 *
 * @param maxNodes - the number of nodes to keep. A value below 1 keeps all nodes.
 */
export function diffFlameGraph(
  left: Tree,
  right: Tree,
  maxNodes: number,
  minTotals: MinTotals = [0, 0],
): DiffFlameGraph {
  const aligned = align(left, right);
  return new DiffDrawing(aligned, diffThreshold(aligned, maxNodes), minTotals).draw();
}

function align(left: Tree, right: Tree): AlignedTrees {
  const builder = new TreeBuilder(Math.max(left.parent.length, right.parent.length));
  const ownLeft = builder.mergeNodes(left.names, left.parent, left.name);
  const ownRight = builder.mergeNodes(right.names, right.parent, right.name);
  const nodes = builder.nodes();
  return {
    nodes,
    childLists: sortedChildren(nodes, "last"),
    left: sideOf(nodes, left, ownLeft),
    right: sideOf(nodes, right, ownRight),
  };
}

/**
 * Computes the self and total values for one side of the diff. The results are indexed like
 * `nodes`, which holds the union of both trees.
 *
 * @param own - maps each node of `tree` to its index in `nodes`.
 */
function sideOf(nodes: TreeNodes, tree: Tree, own: Uint32Array): Side {
  const self = new ExactSums(nodes.parent.length);
  for (let node = 1; node < own.length; node++) {
    self.add(own[node]!, tree.self.low[node]!, tree.self.high?.[node]);
  }
  return { self, total: treeTotals(nodes.parent, self) };
}

function diffThreshold({ nodes, left, right }: AlignedTrees, maxNodes: number): ExactValue {
  const nodeCount = nodes.parent.length;
  if (maxNodes < 1 || nodeCount <= maxNodes) return ZERO;
  const larger = new ExactSums(nodeCount);
  const ranked = new Uint32Array(nodeCount);
  let count = 0;
  for (let node = 0; node < nodeCount; node++) {
    const highLead = (left.total.high?.[node] ?? 0) - (right.total.high?.[node] ?? 0);
    const side = (highLead || left.total.low[node]! - right.total.low[node]!) > 0 ? left : right;
    larger.add(node, side.total.low[node]!, side.total.high?.[node]);
    if (nodes.name[node] !== FOLDED) ranked[count++] = node;
  }
  return count <= maxNodes ? ZERO : kthLargest(larger, ranked.subarray(0, count), maxNodes);
}

/** The node index of an "other" bar, which stands for several folded nodes. */
const NO_NODE = 0xffff_ffff;

/** The positions and widths of the bars on one side of the diff. */
class SideBars implements Extents {
  readonly x: ExactSums;
  readonly total: ExactSums;
  readonly self: ExactSums;
  readonly #side: Side;

  constructor(side: Side, capacity: number) {
    this.#side = side;
    this.x = new ExactSums(capacity);
    this.total = new ExactSums(capacity);
    this.self = new ExactSums(capacity);
  }

  /** Copies a node's total and self value to its bar. */
  draw(bar: number, node: number): void {
    addFrom(this.total, bar, this.#side.total, node);
    addFrom(this.self, bar, this.#side.self, node);
  }

  /**
   * Folds a node into an "other" bar. That bar has no children, so the node's whole total counts
   * toward the bar's self value.
   */
  fold(bar: number, node: number): void {
    addFrom(this.total, bar, this.#side.total, node);
    addFrom(this.self, bar, this.#side.total, node);
  }

  addValues(values: ExactSums, at: number, bar: number, before: number): void {
    addDistance(values, at, this, bar, before);
    addFrom(values, at + 1, this.total, bar);
    addFrom(values, at + 2, this.self, bar);
  }
}

class DiffDrawing {
  readonly #aligned: AlignedTrees;
  readonly #threshold: ExactValue;
  readonly #minTotals: readonly ExactValue[];
  readonly #names: NameList;
  /** The node that each bar represents. Bars are numbered row by row. */
  readonly #node: Uint32Array;
  readonly #sides: readonly [left: SideBars, right: SideBars];
  #barCount = 0;

  constructor(aligned: AlignedTrees, threshold: ExactValue, minTotals: MinTotals) {
    this.#minTotals = minTotals.map((total) => ({ low: total % WORD, high: Math.floor(total / WORD) }));
    this.#aligned = aligned;
    this.#threshold = threshold;
    this.#names = new NameList(aligned.nodes.names);
    // There are no more bars than nodes, because an "other" bar replaces at least one node.
    const capacity = aligned.nodes.parent.length;
    this.#node = new Uint32Array(capacity);
    this.#sides = [new SideBars(aligned.left, capacity), new SideBars(aligned.right, capacity)];
  }

  draw(): DiffFlameGraph {
    const rowStarts = [0];
    this.#draw(0);
    for (let start = 0; start < this.#barCount;) {
      const end = this.#barCount;
      for (let bar = start; bar < end; bar++) this.#drawAbove(bar);
      rowStarts.push(VALUES_PER_BAR * end);
      start = end;
    }
    const [left, right] = this.#sides;
    const leftTicks = exactToBigInt(left.total, 0);
    const rightTicks = exactToBigInt(right.total, 0);
    const total = leftTicks + rightTicks;
    const selfs = this.#sides.map(({ self }) => largest(self, this.#barCount));
    return {
      rowStarts: Uint32Array.from(rowStarts),
      values: this.#values(rowStarts),
      names: this.#names.utf8,
      total: total < LARGEST ? total : LARGEST,
      maxSelf: selfs.reduce((most, self) => (self > most ? self : most)),
      leftTicks,
      rightTicks,
    };
  }

  #values(rowStarts: readonly number[]): ExactColumn {
    const { name } = this.#aligned.nodes;
    const [left, right] = this.#sides;
    const values = new ExactSums(VALUES_PER_BAR * this.#barCount);
    for (let bar = 0, row = 0; bar < this.#barCount; bar++) {
      const at = VALUES_PER_BAR * bar;
      const isFirst = at === rowStarts[row];
      if (isFirst) row++;
      const before = isFirst ? bar : bar - 1;
      left.addValues(values, at, bar, before);
      right.addValues(values, at + 3, bar, before);
      const node = this.#node[bar]!;
      const barName = node === NO_NODE ? FOLDED : name[node]!;
      values.add(at + 6, bar === 0 ? ROOT_NAME : this.#names.number(barName));
    }
    return values;
  }

  /**
   * Draws the children of the bar at index `below`. Each child that survives truncation gets its
   * own bar, and the remaining children are folded into one final bar.
   */
  #drawAbove(below: number): void {
    const node = this.#node[below]!;
    if (node === NO_NODE) return;
    const { first, children } = this.#aligned.childLists;
    const firstAbove = this.#barCount;
    let foldedCount = 0;
    for (let i = first[node]!; i < first[node + 1]!; i++) {
      if (this.#stays(children[i]!)) this.#place(this.#draw(children[i]!), firstAbove, below);
      else foldedCount++;
    }
    if (foldedCount === 0) return;
    const folded = this.#barCount++;
    this.#node[folded] = NO_NODE;
    for (let i = first[node]!; i < first[node + 1]!; i++) {
      if (!this.#stays(children[i]!)) for (const side of this.#sides) side.fold(folded, children[i]!);
    }
    this.#place(folded, firstAbove, below);
  }

  /** Adds a bar for a node and returns the bar's index. */
  #draw(node: number): number {
    const bar = this.#barCount++;
    this.#node[bar] = node;
    for (const side of this.#sides) side.draw(bar, node);
    return bar;
  }

  #place(bar: number, firstAbove: number, below: number): void {
    for (const side of this.#sides) {
      if (bar === firstAbove) placeAbove(side, bar, below);
      else placeAfter(side, bar, bar - 1);
    }
  }

  #stays(node: number): boolean {
    const { nodes, left, right } = this.#aligned;
    if (nodes.name[node] === FOLDED) return false;
    if (
      !isAtLeast(left.total, node, this.#minTotals[0]!) &&
      !isAtLeast(right.total, node, this.#minTotals[1]!)
    )
      return false;
    return isAtLeast(left.total, node, this.#threshold) || isAtLeast(right.total, node, this.#threshold);
  }
}
