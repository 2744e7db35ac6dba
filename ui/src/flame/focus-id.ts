/**
 * The URL identifies the focused (zoomed-in) frame as `hash~function`, where the hash covers the
 * frame's whole path from the root. Such an ID is short, and stays valid when new profiles change
 * the tree. If the path no longer exists, we fall back to another frame of the same function.
 */
import { type FrameTree, isFunction, isOther, largestOf, pathOf, ROOT } from "./frame-tree.ts";
import { hashText } from "./hash.ts";

/** Returns the ID of a frame. The root has the empty ID. */
export function focusId(tree: FrameTree, frame: number): string {
  return frame === ROOT ? "" : pathId(pathOf(tree, frame));
}

export function focusedName(id: string): string {
  return id.slice(id.indexOf("~") + 1);
}

/** Returns the frame with this ID, or else the largest frame of the same function. */
export function findFocus(tree: FrameTree, id: string): number | undefined {
  if (id === "") return ROOT;
  const frames = framesNamed(tree, focusedName(id));
  return frames.find((frame) => focusId(tree, frame) === id) ?? largestOf(tree, frames);
}

/**
 * Finds the path that an ID refers to by searching the function's tree of callers. This works even
 * for a frame that was left out of a truncated graph.
 *
 * If no path has the ID's hash, returns the path with the largest value. An inner call of a
 * recursive function never matches, because the tree of callers has only the outermost calls.
 */
export function pathFromCallers(callers: FrameTree, id: string): string[] | undefined {
  const pathTo = (frame: number): string[] => [...pathOf(callers, frame).reverse(), focusedName(id)];
  const selfOf = (frame: number): number => callers.self[frame]! + (callers.baseline?.self[frame] ?? 0);
  // In a tree of callers, a frame with a self value is the outermost frame of some stack trace.
  const starts = [...callers.self.keys()].filter((at) => selfOf(at) > 0 && !isOther(callers, at));
  const start = starts.find((frame) => pathId(pathTo(frame)) === id) ?? largestOf(callers, starts);
  return start === undefined ? undefined : pathTo(start);
}

function pathId(path: readonly string[]): string {
  return `${hashText(path.join("\n")).toString(36)}~${path.at(-1)}`;
}

function framesNamed(tree: FrameTree, name: string): number[] {
  const frames = [];
  for (let frame = 1; frame < tree.name.length; frame++) {
    if (isFunction(tree, frame, name)) frames.push(frame);
  }
  return frames;
}
