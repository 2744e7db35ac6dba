/*
 * Partial results hold each name and each shared prefix of a stack once, but some responses repeat
 * them. A few kilobytes can therefore take seconds to merge. These functions estimate that work in
 * linear time, in the unit of a merge task's cost.
 */
import { decodeProfileColumns } from "@hearth/profile";
import { decodeTree, repeatedNameBytes } from "@hearth/tree";

const NAME_BYTE_COST = 1 / 4;
const LOCATION_COST = 1 / 4;
const NODE_COST = 4;

/** Returns the cost of writing the name of every node. */
export function namesCost(trees: readonly Uint8Array[]): number {
  return NAME_BYTE_COST * trees.reduce((sum, tree) => sum + repeatedNameBytes(decodeTree(tree)), 0);
}

/**
 * Returns the cost of visiting every location of every sample, and of a call tree that has a node
 * for every inlined call.
 */
export function stacksCost(columns: readonly Uint8Array[]): number {
  let cost = 0;
  for (const encoded of columns) {
    const { symbols, samples } = decodeProfileColumns(encoded);
    const { parent, location } = symbols.stacktraces;
    const { firstLine } = symbols.locations;
    const depth = new Uint32Array(parent.length);
    for (let stack = 1; stack < parent.length; stack++) {
      depth[stack] = depth[parent[stack]!]! + 1;
      const lineCount = firstLine[location[stack]! + 1]! - firstLine[location[stack]!]!;
      cost += NODE_COST * Math.max(0, lineCount - 1);
    }
    for (let i = 0; i < samples.count; i++) cost += LOCATION_COST * depth[samples.stacktrace[i]!]!;
  }
  return cost;
}
