/**
 * The URL names the focused frame as `hash~function`, where the hash covers the frame's whole path.
 * Such an ID stays short and survives new data. If the path is gone, the name still finds a frame.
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
 * Recovers the path behind an ID from the function's tree of callers. This finds frames that were
 * left out of a truncated graph. Without a matching hash, the result is the largest path. That
 * also happens for an inner recursive call, because the tree of callers has only outermost calls.
 */
export function pathFromCallers(callers: FrameTree, id: string): string[] | undefined {
  const pathTo = (frame: number): string[] => [...pathOf(callers, frame).reverse(), focusedName(id)];
  const selfOf = (frame: number): number => callers.self[frame]! + (callers.baseline?.self[frame] ?? 0);
  // A stack begins at each caller that has a self value.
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
