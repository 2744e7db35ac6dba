import type { Memory } from "@hearth/columns";
import { StringInterner, type Symbols } from "@hearth/symbols";

/** Returns whether any frame has only an address, and no function. */
export function hasUnnamedFrames({ locations: { firstLine } }: Symbols): boolean {
  for (let location = 1; location + 1 < firstLine.length; location++) {
    if (firstLine[location] === firstLine[location + 1]) return true;
  }
  return false;
}

/** A deduplicated table of function names. */
export interface FunctionNames {
  readonly interner: StringInterner;
  /** Maps each function to the index of its name in `interner`. */
  readonly nameOf: Uint32Array;
}

/** Assigns a number to each distinct function name. */
export function functionNames(
  { functions, strings }: Symbols,
  memory: Memory,
  interner = new StringInterner(memory, functions.name.length),
): FunctionNames {
  const nameOf = memory.uint32(functions.name.length);
  for (let i = 0; i < nameOf.length; i++) {
    const name = functions.name[i]!;
    nameOf[i] = interner.intern(strings.bytes, strings.offsets[name]!, strings.offsets[name + 1]!);
  }
  return { interner, nameOf };
}
