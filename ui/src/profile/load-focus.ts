import { OTHER_NAME, type Graph, type Origin } from "@hearth/analysis";

import { findFocus, focusedName, focusId, pathFromCallers } from "../flame/focus-id.ts";
import {
  framesAlong,
  frameTree,
  functionTree,
  isOther,
  pathOf,
  ROOT,
  truncatedWeight,
  type FrameTree,
} from "../flame/frame-tree.ts";
import type { Graphs, SourceOptions } from "./source.ts";

export interface FocusRequest {
  readonly id: string;
  readonly maxNodes: number;
  readonly load: (options: SourceOptions) => Promise<Graphs>;
}

/**
 * Loads the frames that were left out below the focused frame, spending the whole node limit on
 * that subtree. The focused frame may itself have been left out, for example when someone opens a
 * link to a deep zoom.
 */
export async function loadFocus(truncated: FrameTree, request: FocusRequest): Promise<FrameTree> {
  const path = await findPath(truncated, request);
  if (!path) return truncated;
  for (let tree = truncated; ;) {
    const frames = framesAlong(tree, path);
    const focus = frames[path.length];
    if (focus !== undefined && truncatedWeight(tree, focus) === 0) return tree;
    // Request the path only as far as its first missing frame. The response has only the stack
    // traces that start with the requested path. With a longer path, the missing frame would lack
    // its other callees, and its total would be too small.
    const part = path.slice(0, frames.length);
    const { graph } = await request.load({
      focus: part,
      maxNodes: Math.max(request.maxNodes, 2 * path.length),
      maxRows: 1,
    });
    const grown = graph ? replaceSubtree(tree, part, frameTree(graph)) : tree;
    if (grown === tree || part.length === path.length) return grown;
    tree = grown;
  }
}

async function findPath(tree: FrameTree, { id, load }: FocusRequest): Promise<string[] | undefined> {
  const frame = findFocus(tree, id);
  const knownPath = frame === undefined ? undefined : pathOf(tree, frame);
  if (frame !== undefined && focusId(tree, frame) === id) return knownPath;
  const callers = functionTree(
    (await load({ functionName: focusedName(id), omitGraph: true, maxRows: 1 })).callers,
  );
  return (callers && pathFromCallers(callers, id)) ?? knownPath;
}

/**
 * Replaces the subtree at `path` with the more detailed subtree from `detail`. If the last frame of
 * the path was left out of `tree`, the frame is inserted, and its value is subtracted from the
 * `other` frame that stood for it.
 *
 * @returns `tree` unchanged if `detail` lacks the path, or `tree` lacks the path's parent frame.
 */
function replaceSubtree(tree: FrameTree, path: readonly string[], detail: FrameTree): FrameTree {
  const [pathParent, replaced] = framesAlong(tree, path).slice(path.length - 1);
  const top = framesAlong(detail, path)[path.length];
  if (pathParent === undefined || top === undefined) return tree;
  // The frames in [start, end) are replaced. A new frame goes before `other`, the last child.
  const lastFrame = tree.end[pathParent]! - 1;
  const hasOther = isOther(tree, lastFrame) && tree.parent[lastFrame] === pathParent;
  const start = replaced ?? (hasOther ? lastFrame : lastFrame + 1);
  const end = replaced === undefined ? start : tree.end[replaced]!;
  const growth = detail.end[top]! - top - (end - start);

  const graph = new GraphBuilder(tree);
  for (let frame = ROOT; frame < start; frame++) graph.copy(tree, frame, tree.parent[frame]!);
  for (let frame = top; frame < detail.end[top]!; frame++) {
    graph.copy(detail, frame, frame === top ? pathParent : detail.parent[frame]! - top + start);
  }
  for (let frame = end; frame < tree.end[ROOT]!; frame++) {
    const parent = tree.parent[frame]!;
    graph.copy(tree, frame, parent < start ? parent : parent + growth);
  }
  if (replaced === undefined && hasOther) graph.subtract(lastFrame + growth, detail, top);
  return frameTree(graph);
}

class GraphBuilder implements Graph {
  readonly names: string[];
  readonly owners: Origin[];
  readonly name: number[] = [];
  readonly parent: number[] = [];
  readonly self: number[] = [];
  readonly selfB: number[] = [];
  readonly #nameIndexes = new Map<string, number>();

  constructor({ names, owners }: FrameTree) {
    this.names = names.slice(0, OTHER_NAME + 1);
    this.owners = owners.slice(0, OTHER_NAME + 1);
  }

  copy(tree: FrameTree, frame: number, parent: number): void {
    this.name.push(this.#intern(tree, tree.name[frame]!));
    this.parent.push(parent);
    this.self.push((tree.baseline ?? tree).self[frame]!);
    if (tree.baseline) this.selfB.push(tree.self[frame]!);
  }

  /**
   * Subtracts the total of `frame` in `tree` from the self value of `node`. The result is clamped
   * to zero, because `tree` was queried later than this graph and may include more profiles.
   */
  subtract(node: number, tree: FrameTree, frame: number): void {
    this.self[node] = Math.max(0, this.self[node]! - (tree.baseline ?? tree).total[frame]!);
    if (tree.baseline) this.selfB[node] = Math.max(0, this.selfB[node]! - tree.total[frame]!);
  }

  #intern({ names, owners }: FrameTree, index: number): number {
    if (index <= OTHER_NAME) return index;
    const text = names[index]!;
    if (!this.#nameIndexes.has(text)) {
      this.#nameIndexes.set(text, this.names.push(text) - 1);
      this.owners.push(owners[index]!);
    }
    return this.#nameIndexes.get(text)!;
  }
}
