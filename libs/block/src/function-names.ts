import type { Memory } from "@hearth/columns";
import { StringInterner, type Symbols } from "@hearth/symbols";

/** A deduplicated table of function names. */
export interface FunctionNames {
  readonly interner: StringInterner;
  /** Maps each function to the index of its name in `interner`. */
  readonly nameOf: Uint32Array;
}

/** Assigns a number to each distinct function name. */
export function functionNames({ functions, strings }: Symbols, memory: Memory): FunctionNames {
  const interner = new StringInterner(memory, functions.name.length);
  const nameOf = memory.uint32(functions.name.length);
  for (let i = 0; i < nameOf.length; i++) {
    const name = functions.name[i]!;
    nameOf[i] = interner.intern(strings.bytes, strings.offsets[name]!, strings.offsets[name + 1]!);
  }
  return { interner, nameOf };
}
