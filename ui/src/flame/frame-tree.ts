import { type Graph, nodeTotals, OTHER_NAME } from "@hearth/analysis";

export const ROOT = 0;

export interface Values {
  readonly self: Float64Array;
  readonly total: Float64Array;
}

/**
 * A call tree in depth-first order. The descendants of a frame are the range `(frame, end[frame])`.
 * Every walk is therefore a plain loop, and even very deep stacks need no recursion.
 */
export interface FrameTree extends Values, Pick<Graph, "names" | "owners"> {
  /** Each frame's index into `names` and `owners` (whose code it is, such as a library's). */
  readonly name: Uint32Array;
  readonly parent: Uint32Array;
  readonly end: Uint32Array;
  /** Side A of a comparison, usually the older one. The tree's own values are then side B. */
  readonly baseline: Values | undefined;
  /** If the values are estimates, this is the most that one sample stands for. */
  readonly samplingInterval?: number | undefined;
  /**
   * Flags the frames that may be drawn in one bar with a callee, because that callee has nearly all
   * of their weight.
   */
  readonly isFoldable?: readonly boolean[];
  /**
   * Flags the foldable frames that are in another package than their caller. A bar shows only the
   * ends of its chain, so such a call must not be inside one.
   */
  readonly entersPackage?: readonly boolean[];
}

/** @param top - the node that becomes the root. All later nodes must be its descendants. */
export function frameTree(graph: Graph, top = ROOT): FrameTree {
  const parent = new Uint32Array(graph.parent).subarray(top).map((node) => Math.max(ROOT, node - top));
  const end = parent.map((_, frame) => frame + 1);
  for (let frame = end.length - 1; frame > ROOT; frame--) {
    end[parent[frame]!] = Math.max(end[parent[frame]!]!, end[frame]!);
  }
  const sideOf = (column: readonly number[]): Values =>
    valuesOf(parent, new Float64Array(column).subarray(top));
  const isComparison = graph.selfB.length > 0;
  return {
    names: graph.names,
    owners: graph.owners,
    name: new Uint32Array(graph.name).subarray(top),
    parent,
    end,
    ...sideOf(isComparison ? graph.selfB : graph.self),
    baseline: isComparison ? sideOf(graph.self) : undefined,
  };
}

export function valuesOf(parent: Uint32Array, self: Float64Array): Values {
  return { self, total: nodeTotals(parent, self) };
}

/**
 * Converts the graph of a function's callers or callees to a tree whose root is that function.
 * Returns undefined if the function has no samples.
 */
export function functionTree(graph: Graph | undefined): FrameTree | undefined {
  return graph && graph.parent.length > 1 ? frameTree(graph, 1) : undefined;
}

/** Tells whether a frame stands for siblings that were left out because of the node limit. */
export function isOther(tree: FrameTree, frame: number): boolean {
  return tree.name[frame] === OTHER_NAME;
}

/** Multiplies the values of a tree. In a comparison, only side B changes. */
export function scaleTree(tree: FrameTree, factor: number): FrameTree {
  if (factor === 1) return tree;
  const scale = (value: number): number => value * factor;
  return { ...tree, self: tree.self.map(scale), total: tree.total.map(scale) };
}

export function nameOf(tree: FrameTree, frame: number): string {
  return tree.names[tree.name[frame]!]!;
}

/**
 * Tells whether a frame belongs to the function `name`. The placeholder for left-out frames never
 * matches, so it cannot be confused with a real function that is named "other".
 */
export function isFunction(tree: FrameTree, frame: number, name: string): boolean {
  return tree.name[frame]! > OTHER_NAME && nameOf(tree, frame) === name;
}

/** Returns the value that decides the width of a bar. In a comparison, that is A plus B. */
export function weightOf(tree: FrameTree, frame: number): number {
  return tree.total[frame]! + (tree.baseline?.total[frame] ?? 0);
}

export function childrenOf(tree: FrameTree, frame: number): number[] {
  const children = [];
  for (let child = frame + 1; child < tree.end[frame]!; child = tree.end[child]!) children.push(child);
  return children;
}

export function largestOf(tree: FrameTree, frames: readonly number[]): number | undefined {
  let largest = frames[0];
  for (const frame of frames) if (weightOf(tree, frame) > weightOf(tree, largest!)) largest = frame;
  return largest;
}

/** Returns the function names from below the root down to `frame`. */
export function pathOf(tree: FrameTree, frame: number): string[] {
  const path = [];
  for (let at = frame; at !== ROOT; at = tree.parent[at]!) path.push(nameOf(tree, at));
  return path.reverse();
}

/** Returns the root and the frames along `path`. Stops at the first name that the tree lacks. */
export function framesAlong(tree: FrameTree, path: readonly string[]): number[] {
  const frames = [ROOT];
  for (const name of path) {
    const next = childrenOf(tree, frames.at(-1)!).find((child) => isFunction(tree, child, name));
    if (next === undefined) break;
    frames.push(next);
  }
  return frames;
}

/** Returns the weight of the frames below `frame` that the server's node limit has cut off. */
export function truncatedWeight(tree: FrameTree, frame: number): number {
  let sum = 0;
  for (let at = frame; at < tree.end[frame]!; at++) if (isOther(tree, at)) sum += weightOf(tree, at);
  return sum;
}
