/*
 * A graph is built from its root by repeatedly expanding the largest unexpanded frame, until the
 * node limit is reached. We never build the complete graph and then prune it, because a graph such
 * as the callers of `malloc` can be far larger than the call tree.
 */

import { compareText } from "../compare-text.ts";
import type { Origin } from "../names/known-code.ts";
import { type CallNodes, childLinks, nodeTotals } from "../weighted-call-tree.ts";
import type { AnalysisOptions, FunctionIndex, FunctionSums } from "./function-index.ts";
import type { FunctionTotals } from "./function-totals.ts";

/** A call tree for display: in depth-first order, with siblings sorted by name. */
export interface Graph {
  /** The function names. Indexes {@link ROOT_NAME} and {@link OTHER_NAME} are reserved. */
  readonly names: readonly string[];
  /** Whose code each name is: own code, a library, the standard library or the runtime. */
  readonly owners: readonly Origin[];
  readonly parent: readonly number[];
  readonly name: readonly number[];
  /** In a comparison, `self` holds the older profile, side A. */
  readonly self: readonly number[];
  /** Side B of a comparison, before scaling. The column is empty in other graphs. */
  readonly selfB: readonly number[];
}

export interface Graphs {
  /** Absent only if `omitGraph` was set. */
  readonly graph?: Graph;
  /**
   * `callers` and `callees` are present if `functionName` was set. In both graphs, that function is
   * the root's only child.
   */
  readonly callers?: Graph;
  readonly callees?: Graph;
}

/** The name index of the root, "total". */
export const ROOT_NAME = 0;

/** The name index of "other", which stands for the siblings beyond the node limit. */
export const OTHER_NAME = 1;

/** The values of one profile, or of both sides of a comparison. */
interface Sides {
  readonly a: Pick<FunctionSums, "total" | "totalByNode">;
  readonly b?: Sides["a"] | undefined;
}

interface GraphNodes extends Pick<FunctionIndex, "links" | "origins"> {
  readonly tree: CallNodes;
}

/**
 * One of the tree nodes that are merged into a frame. It adds the total of the tree node `source`
 * to the frame. `source` is usually `node` itself. In a graph of callers it is the call that we
 * started from, and on the path to a focused node it is that focused node.
 */
interface Member {
  readonly node: number;
  readonly source: number;
}

/**
 * A node of the graph. It merges all tree nodes that are reached through the same sequence of
 * function names.
 */
interface Frame {
  readonly name: number;
  readonly a: number;
  readonly b: number;
  /**
   * The frame's priority for expansion: its share of side A or of side B, whichever is larger.
   * Using shares rather than values keeps the details of the side with the smaller total.
   */
  readonly weight: number;
  members: readonly Member[];
  /** Undefined for a frame beyond the node limit. */
  children?: Frame[];
}

type Expand = (member: Member) => Member[];

/** Builds the flame graph, and the callers and callees of a function, as the options require. */
export function buildGraphs(index: FunctionIndex, sides: Sides, options: AnalysisOptions): Graphs {
  const build = (members: Member[], expand: Expand): Graph => {
    const frames = grow(
      members,
      expand,
      (group) => framesOf(index, sides, group),
      options.maxNodes || Infinity,
    );
    return layOut(index, frames, sides.b !== undefined);
  };
  const down: Expand = ({ node }) => childrenOf(index, node);
  const up: Expand = ({ node, source }) => {
    const parent = index.tree.parent[node]!;
    return parent === 0 ? [] : [{ node: parent, source }];
  };
  const focused = towardFocus(index, options.focus ?? []);
  const calls = options.functionName ? callsOf(index, options.functionName) : undefined;
  return {
    ...(!options.omitGraph && { graph: build(focused({ node: 0, source: 0 }), focused) }),
    ...(calls && { callers: build(calls, up), callees: build(calls, down) }),
  };
}

/**
 * Builds a graph from the top of a tree that already has the graph's shape.
 *
 * @param tree - nodes with the name {@link FOLDED_NAME} stand for all that was left out.
 * @param sides - the totals of each whole profile, and its self value on each node.
 */
export function graphOfTop(
  tree: CallNodes,
  sides: readonly { readonly totals: FunctionTotals; readonly self: Float64Array }[],
  maxNodes: number | undefined,
): Graph {
  const originOf = new Map(
    sides.flatMap(({ totals }) => totals.functions.map(({ name, owner }) => [name, owner] as const)),
  );
  const nodes = {
    tree,
    links: childLinks(tree.parent),
    origins: tree.names.map((name) => originOf.get(name) ?? "runtime"),
  };
  const [a, b] = sides.map(({ totals, self }) => ({
    total: totals.total,
    totalByNode: nodeTotals(tree.parent, self),
  }));
  const group = (members: readonly Member[]): Frame[] => framesOf(nodes, { a: a!, b }, members);
  const frames = grow(
    childrenOf(nodes, 0),
    ({ node }) => childrenOf(nodes, node),
    group,
    maxNodes || Infinity,
  );
  return layOut(nodes, frames, b !== undefined);
}

function childrenOf({ links }: GraphNodes, parent: number): Member[] {
  const children = [];
  for (let node = links.firstChild[parent]!; node !== 0; node = links.nextSibling[node]!) {
    children.push({ node, source: node });
  }
  return children;
}

function callsOf({ tree, isOutermost }: FunctionIndex, functionName: string): Member[] {
  const name = tree.names.indexOf(functionName);
  const calls = [];
  for (let node = 1; node < isOutermost.length; node++) {
    if (tree.name[node] === name && isOutermost[node] === 1) calls.push({ node, source: node });
  }
  return calls;
}

/**
 * Returns an `Expand` that follows only the path from the root to the focused node, and then all
 * callees below that node.
 */
function towardFocus(index: FunctionIndex, focus: readonly string[]): Expand {
  const { names, name } = index.tree;
  const nextOnPath = new Map<number, number>();
  let focused = 0;
  for (const text of focus) {
    const child = childrenOf(index, focused).find(({ node }) => names[name[node]!] === text);
    if (!child) return () => [];
    nextOnPath.set(focused, child.node);
    focused = child.node;
  }
  return ({ node }) => {
    const next = nextOnPath.get(node);
    return next === undefined ? childrenOf(index, node) : [{ node: next, source: focused }];
  };
}

function grow(
  members: readonly Member[],
  expand: Expand,
  group: (members: readonly Member[]) => Frame[],
  maxNodes: number,
): Frame[] {
  const roots = group(members);
  const waiting = new MaxHeap<Frame>();
  const wait = (frames: readonly Frame[]): void => {
    for (const frame of frames) if (frame.name !== FOLDED_NAME) waiting.push(frame);
  };
  wait(roots);
  for (let count = 0; count < maxNodes; count++) {
    const frame = waiting.pop();
    if (!frame) break;
    frame.children = group(frame.members.flatMap(expand));
    frame.members = [];
    wait(frame.children);
  }
  return roots;
}

function framesOf({ tree }: GraphNodes, sides: Sides, all: readonly Member[]): Frame[] {
  const frames: Frame[] = [];
  for (const [name, members] of Map.groupBy(all, ({ node }) => tree.name[node]!)) {
    let a = 0;
    let b = 0;
    for (const { source } of members) {
      a += sides.a.totalByNode[source]!;
      b += sides.b?.totalByNode[source] ?? 0;
    }
    const weight = Math.max(a / (sides.a.total || 1), b / (sides.b?.total || 1));
    if (weight > 0) frames.push({ name, a, b, weight, members });
  }
  return frames.sort((x, y) => compareText(tree.names[x.name] ?? "", tree.names[y.name] ?? ""));
}

/**
 * Values of `Frame.name` for the frames that are not functions: the root, and "other", which sums
 * up the siblings beyond the node limit.
 */
const ROOT = -1;
export const FOLDED_NAME = -2;

function layOut(index: GraphNodes, roots: Frame[], isComparison: boolean): Graph {
  const names = ["total", "other"];
  const owners: Origin[] = ["runtime", "runtime"];
  const nameIndexes = new Map([
    [ROOT, ROOT_NAME],
    [FOLDED_NAME, OTHER_NAME],
  ]);
  const columns: Record<"parent" | "name" | "self" | "selfB", number[]> = {
    parent: [],
    name: [],
    self: [],
    selfB: [],
  };
  const stack: [Frame, number][] = [[{ ...combined(ROOT, roots), children: roots }, 0]];
  for (let next = stack.pop(); next; next = stack.pop()) {
    const [{ name, a, b, children = [] }, parent] = next;
    if (!nameIndexes.has(name)) {
      nameIndexes.set(name, names.push(index.tree.names[name]!) - 1);
      owners.push(index.origins[name]!);
    }
    const node = columns.parent.push(parent) - 1;
    const below = combined(FOLDED_NAME, children);
    columns.name.push(nameIndexes.get(name)!);
    // Rounding can make the difference negative if the totals exceed 2^53.
    columns.self.push(Math.max(0, a - below.a));
    if (isComparison) columns.selfB.push(Math.max(0, b - below.b));
    const omitted = children.filter((child) => !child.children);
    if (omitted.length > 0) stack.push([combined(FOLDED_NAME, omitted), node]);
    for (const child of children.toReversed()) if (child.children) stack.push([child, node]);
  }
  return { names, owners, ...columns };
}

function combined(name: number, frames: readonly Frame[]): Frame {
  const a = frames.reduce((sum, frame) => sum + frame.a, 0);
  const b = frames.reduce((sum, frame) => sum + frame.b, 0);
  return { name, a, b, weight: 0, members: [] };
}

interface Entry<Item> {
  readonly item: Item;
  readonly weight: number;
  readonly arrival: number;
}

/**
 * A binary heap that returns the item with the largest weight first. Ties leave in the order in
 * which they came, so lighter items have no effect on that order.
 */
class MaxHeap<Item extends { readonly weight: number }> {
  readonly #entries: Entry<Item>[] = [];
  #arrivals = 0;

  push(item: Item): void {
    const entries = this.#entries;
    const entry = { item, weight: item.weight, arrival: this.#arrivals++ };
    let at = entries.length;
    for (; at > 0 && isBefore(entry, entries[(at - 1) >> 1]!); at = (at - 1) >> 1) {
      entries[at] = entries[(at - 1) >> 1]!;
    }
    entries[at] = entry;
  }

  pop(): Item | undefined {
    const entries = this.#entries;
    const largest = entries[0]?.item;
    const last = entries.pop();
    if (last === undefined || entries.length === 0) return largest;
    let at = 0;
    for (let child = 1; child < entries.length; child = 2 * at + 1) {
      if (child + 1 < entries.length && isBefore(entries[child + 1]!, entries[child]!)) child++;
      if (isBefore(last, entries[child]!)) break;
      entries[at] = entries[child]!;
      at = child;
    }
    entries[at] = last;
    return largest;
  }
}

function isBefore(a: Entry<unknown>, b: Entry<unknown>): boolean {
  return a.weight > b.weight || (a.weight === b.weight && a.arrival < b.arrival);
}
