import { findFocus, focusedName, focusId, pathFromCallers } from "../flame/focus-id.ts";
import {
  framesAlong,
  frameTree,
  type FrameTree,
  functionTree,
  pathOf,
  truncatedWeight,
} from "../flame/frame-tree.ts";
import { replaceSubtree } from "../flame/graft.ts";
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
