import { heap, type Memory } from "@hearth/columns";
import type { Symbols } from "./columns.ts";
import { withAncestors } from "./symbols-builder.ts";

/**
 * Returns whether `symbols` look like the result of `pickSymbols`. That is the case if the `used`
 * stack traces refer to every entry, and if locations and functions are numbered in the order of
 * their first use (the order that compresses best). Merging such symbols into an empty builder
 * would change nothing except for removing duplicates.
 */
export function isPicked(symbols: Symbols, used: Uint32Array, memory: Memory = heap): boolean {
  const { stacktraces, locations, lines, functions, mappings } = symbols;
  return (
    usesAllInOrder(stacktraces.location, locations.mapping.length) &&
    usesAllInOrder(lines.functionIndex, functions.name.length) &&
    usesAllInOrder(locations.mapping, mappings.filename.length) &&
    usesAllStrings(symbols, memory) &&
    !withAncestors(stacktraces.parent, used, memory).includes(0)
  );
}

function usesAllInOrder(references: Uint32Array, count: number): boolean {
  let next = 1;
  for (let i = 0, end = references.length; i < end; i++) {
    if (references[i]! > next) return false;
    if (references[i] === next) next++;
  }
  return next === count;
}

function usesAllStrings({ strings, functions, mappings }: Symbols, memory: Memory): boolean {
  const isUsed = memory.uint8(strings.offsets.length - 1);
  for (const column of [
    functions.name,
    functions.systemName,
    functions.filename,
    mappings.filename,
    mappings.buildId,
  ])
    mark(column, isUsed);
  return !isUsed.includes(0, 1);
}

function mark(references: Uint32Array, isUsed: Uint8Array): void {
  for (let i = 0, end = references.length; i < end; i++) isUsed[references[i]!] = 1;
}
