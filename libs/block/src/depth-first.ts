import type { Memory } from "@hearth/columns";
import type { Symbols } from "@hearth/symbols";

/**
 * Renumbers stack traces, which form a tree, so that each is followed by all its descendants. Their
 * table then compresses better, and whoever walks it finds each parent in the processor's cache.
 *
 * @returns the symbols, and the new number of each stack trace.
 */
export function depthFirst(symbols: Symbols, memory: Memory): { symbols: Symbols; numbers: Uint32Array } {
  const from = symbols.stacktraces;
  const count = from.parent.length;
  const [numbers, parent, location] = [memory.uint32(count), memory.uint32(count), memory.uint32(count)];
  // To save memory, `parent` serves as `descendants` and `lastAssigned` before it gets the parents.
  const descendants = parent;
  for (let i = count - 1; i > 0; i--) descendants[from.parent[i]!]! += descendants[i]! + 1;
  const lastAssigned = descendants;
  lastAssigned[0] = 0;
  for (let i = 1; i < count; i++) {
    const number = (numbers[i] = lastAssigned[from.parent[i]!]! + 1);
    lastAssigned[from.parent[i]!] = number + descendants[i]!;
    lastAssigned[i] = number;
  }
  for (let i = 0; i < count; i++) {
    parent[numbers[i]!] = numbers[from.parent[i]!]!;
    location[numbers[i]!] = from.location[i]!;
  }
  return { symbols: { ...symbols, stacktraces: { parent, location } }, numbers };
}

/** Returns a copy of `indexes` in which each is replaced by its entry in `numbers`. */
export function renumbered(indexes: Uint32Array, numbers: Uint32Array, memory: Memory): Uint32Array {
  const copy = memory.uint32(indexes.length);
  for (let i = 0; i < copy.length; i++) copy[i] = numbers[indexes[i]!]!;
  return copy;
}
