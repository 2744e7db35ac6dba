/* Turns stack traces into call trees, in which each inlined call has a node of its own. */
import type { Memory } from "@hearth/columns";
import type { Symbols } from "./columns.ts";
import type { PrefixTree } from "./prefix-tree.ts";

/** The frame number for each entry of the line table, and for each location that has no lines. */
export type FrameNumbers = Readonly<Record<"ofLine" | "ofAddress", Uint32Array>>;

/**
 * Adds stack traces to a tree, and returns the node of each.
 *
 * @param isWanted - has a 0 for each stack trace to leave out, and for all that extend it.
 */
export function mergeStacks(
  { stacktraces: { parent, location }, locations: { firstLine } }: Symbols,
  { ofLine, ofAddress }: FrameNumbers,
  nodes: PrefixTree,
  isWanted?: Uint8Array,
): Uint32Array {
  const nodeOf = new Uint32Array(parent.length);
  for (let i = 1; i < parent.length; i++) {
    if (isWanted?.[i] === 0) continue;
    const at = location[i]!;
    const first = firstLine[at]!;
    const end = firstLine[at + 1]!;
    let node = nodeOf[parent[i]!]!;
    if (first === end && at !== 0) node = nodes.child(node, ofAddress[at]!);
    for (let line = end - 1; line >= first; line--) node = nodes.child(node, ofLine[line]!);
    nodeOf[i] = node;
  }
  return nodeOf;
}

/** Returns how many nodes {@link expandStacks} makes, including the root. */
function expandedCountOf({ stacktraces: { location }, locations: { firstLine } }: Symbols): number {
  let count = 1;
  for (let i = 1, end = location.length; i < end; i++) {
    const at = location[i]!;
    count += firstLine[at + 1]! - firstLine[at]! || Number(at !== 0);
  }
  return count;
}

/**
 * Like {@link mergeStacks}, into a new tree in which siblings may have the same frame. That takes
 * no lookups, most of which would miss the processor's caches.
 */
export function expandStacks(
  symbols: Symbols,
  { ofLine, ofAddress }: FrameNumbers,
  memory: Memory,
): Record<"parent" | "frame" | "nodeOf", Uint32Array> {
  const { parent: callers, location } = symbols.stacktraces;
  const { firstLine } = symbols.locations;
  const count = expandedCountOf(symbols);
  const tree = {
    parent: memory.uint32(count),
    frame: memory.uint32(count),
    nodeOf: memory.uint32(callers.length),
  };
  const { parent, frame, nodeOf } = tree;
  for (let i = 1, next = 1, stackCount = callers.length; i < stackCount; i++) {
    const at = location[i]!;
    const first = firstLine[at]!;
    const end = firstLine[at + 1]!;
    let node = nodeOf[callers[i]!]!;
    if (first === end && at !== 0) {
      parent[next] = node;
      frame[(node = next++)] = ofAddress[at]!;
    }
    for (let line = end - 1; line >= first; line--) {
      parent[next] = node;
      frame[(node = next++)] = ofLine[line]!;
    }
    nodeOf[i] = node;
  }
  return tree;
}
