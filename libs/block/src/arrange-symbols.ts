import { heap, type Memory } from "@hearth/columns";
import { type StringColumn, StringInterner, type Symbols } from "@hearth/symbols";

import type { EncodedSection } from "./codec/section-codec.ts";
import { renumbered } from "./depth-first.ts";
import { encodeNames, encodeSymbols } from "./sections/symbols-section.ts";

/** Yields the sections `names` and `symbols`. */
export function* encodeSymbolSections(symbols: Symbols, memory: Memory): Generator<EncodedSection> {
  const { interner, nameOf } = functionNames(symbols, memory);
  const names = interner.view();
  yield { kind: "names", raw: encodeNames(names, memory), compression: "normal" };
  const arranged = arrangeSymbols(symbols, { names, nameOf }, memory);
  yield { kind: "symbols", raw: encodeSymbols(arranged, interner.count, memory), compression: "normal" };
}

/**
 * Renumbers the symbols of a dataset to prepare them for storage. The new string table starts with
 * the function names, at the same indexes as in the `names` section. All other strings follow.
 * Locations are sorted by address to keep the address deltas small. Stack traces are not
 * renumbered.
 */
function arrangeSymbols(symbols: Symbols, known: KnownNames, memory: Memory): Symbols {
  return sortLocations(withNamesFirst(symbols, known, memory), memory);
}

export interface KnownNames {
  readonly names: StringColumn;
  /** Maps each function to the index of its name in `names`. */
  readonly nameOf: Uint32Array;
}

function withNamesFirst(symbols: Symbols, { names, nameOf }: KnownNames, memory: Memory): Symbols {
  const { strings, mappings, functions } = symbols;
  const numbers = new StringNumbers(strings, names, memory);
  for (let i = 0; i < nameOf.length; i++) numbers.assign(functions.name[i]!, nameOf[i]!);
  const withNewIndexes = (column: Uint32Array): Uint32Array => {
    const to = memory.uint32(column.length);
    for (let i = 0; i < to.length; i++) to[i] = numbers.of(column[i]!);
    return to;
  };
  return {
    ...symbols,
    functions: {
      name: nameOf,
      systemName: withNewIndexes(functions.systemName),
      filename: withNewIndexes(functions.filename),
      startLine: functions.startLine,
    },
    mappings: {
      ...mappings,
      filename: withNewIndexes(mappings.filename),
      buildId: withNewIndexes(mappings.buildId),
    },
    strings: numbers.build(),
  };
}

/**
 * Builds a renumbered string table. Function names keep the indexes that they have in `names`, and
 * every other string is appended the first time it is looked up.
 */
class StringNumbers {
  readonly #strings: StringColumn;
  readonly #names: StringColumn;
  /** Maps each string's old index to its new index plus 1, or to 0 if it has none yet. */
  readonly #numbers: Uint32Array;
  /** The old indexes of all strings other than function names, in their new order. */
  readonly #others: number[] = [];
  readonly #memory: Memory;

  constructor(strings: StringColumn, names: StringColumn, memory: Memory) {
    this.#memory = memory;
    this.#strings = strings;
    this.#names = names;
    this.#numbers = memory.uint32(strings.offsets.length - 1);
    this.#numbers[0] = 1;
  }

  assign(string: number, number: number): void {
    this.#numbers[string] = number + 1;
  }

  of(string: number): number {
    if (this.#numbers[string] === 0) this.#numbers[string] = this.#nameCount + this.#others.push(string);
    return this.#numbers[string]! - 1;
  }

  build(): StringColumn {
    const from = this.#strings.offsets;
    const nameBytes = this.#names.bytes.length;
    const offsets = this.#memory.uint32(this.#nameCount + this.#others.length + 1);
    offsets.set(this.#names.offsets);
    for (let index = 0; index < this.#others.length; index++) {
      const string = this.#others[index]!;
      const at = this.#nameCount + index;
      offsets[at + 1] = offsets[at]! + from[string + 1]! - from[string]!;
    }
    const bytes = this.#memory.uint8(offsets.at(-1)!);
    bytes.set(this.#names.bytes);
    let at = nameBytes;
    for (let index = 0; index < this.#others.length; index++) {
      const string = this.#others[index]!;
      bytes.set(this.#strings.bytes.subarray(from[string], from[string + 1]), at);
      at += from[string + 1]! - from[string]!;
    }
    return { bytes, offsets };
  }

  get #nameCount(): number {
    return this.#names.offsets.length - 1;
  }
}

function sortLocations(symbols: Symbols, memory: Memory): Symbols {
  const { locations, lines, stacktraces } = symbols;
  // Symbolized locations have no addresses, so there is often nothing to sort.
  if (isZero(locations.addressLow) && isZero(locations.addressHigh)) return symbols;
  const order = orderByAddress(locations.addressLow, locations.addressHigh, memory);
  const numbers = memory.uint32(order.length);
  for (let i = 0; i < order.length; i++) numbers[order[i]!] = i;
  const firstLine = memory.uint32(order.length + 1);
  const functionIndex = memory.uint32(lines.line.length);
  const line = memory.int32(lines.line.length);
  for (let i = 0, to = 0; i < order.length; i++) {
    const from = order[i]!;
    for (let at = locations.firstLine[from]!; at < locations.firstLine[from + 1]!; at++, to++) {
      functionIndex[to] = lines.functionIndex[at]!;
      line[to] = lines.line[at]!;
    }
    firstLine[i + 1] = to;
  }
  const isFolded = memory.uint8(order.length);
  for (let i = 0; i < order.length; i++) isFolded[i] = locations.isFolded[order[i]!]!;
  return {
    ...symbols,
    locations: {
      mapping: renumbered(order, locations.mapping, memory),
      addressLow: renumbered(order, locations.addressLow, memory),
      addressHigh: renumbered(order, locations.addressHigh, memory),
      isFolded,
      firstLine,
    },
    lines: { functionIndex, line },
    stacktraces: {
      parent: stacktraces.parent,
      location: renumbered(stacktraces.location, numbers, memory),
    },
  };
}

function isZero(column: Uint32Array): boolean {
  for (let i = 0, count = column.length; i < count; i++) if (column[i] !== 0) return false;
  return true;
}

/** A deduplicated table of function names. */
export interface FunctionNames {
  readonly interner: StringInterner;
  /** Maps each function to the index of its name in `interner`. */
  readonly nameOf: Uint32Array;
}

/** Assigns a number to each distinct function name. */
function functionNames({ functions, strings }: Symbols, memory: Memory): FunctionNames {
  const interner = new StringInterner(memory, functions.name.length);
  const nameOf = memory.uint32(functions.name.length);
  for (let i = 0; i < nameOf.length; i++) {
    const name = functions.name[i]!;
    nameOf[i] = interner.intern(strings.bytes, strings.offsets[name]!, strings.offsets[name + 1]!);
  }
  return { interner, nameOf };
}

/** The bits that each pass of the radix sort handles. A 32-bit word takes three passes. */
const DIGIT_BITS = 11;
const DIGITS = 1 << DIGIT_BITS;

/**
 * Returns the indexes of the given 64-bit addresses, sorted by ascending address. The sort is
 * stable, and index 0 always stays first.
 *
 * @param low - the lower 32 bits of each address.
 * @param high - the upper 32 bits of each address.
 * @remarks We use a radix sort, which runs in linear time and needs no comparator. With a
 *   comparison sort, most of the time needed to write a small block would be spent in the
 *   comparator.
 */
export function orderByAddress(low: Uint32Array, high: Uint32Array, memory: Memory = heap): Uint32Array {
  let order = memory.uint32(Math.max(0, low.length - 1));
  for (let i = 0; i < order.length; i++) order[i] = i + 1;
  let spare = memory.uint32(order.length);
  const starts = memory.uint32(DIGITS + 1);
  for (const half of [low, high]) {
    for (let shift = 0; shift < 32; shift += DIGIT_BITS) {
      if (!sortByDigit({ from: order, to: spare, starts }, half, shift)) continue;
      [order, spare] = [spare, order];
    }
  }
  const whole = memory.uint32(low.length);
  whole.set(order, low.length - order.length);
  return whole;
}

interface SortPass {
  readonly from: Uint32Array;
  readonly to: Uint32Array;
  /** Scratch space that tracks the next output position for each digit value. */
  readonly starts: Uint32Array;
}

/**
 * Runs one pass of the radix sort, ordering the entries by the digit at bit offset `shift`. If all
 * entries have the same digit, it returns false and leaves `to` untouched.
 */
function sortByDigit({ from, to, starts }: SortPass, keys: Uint32Array, shift: number): boolean {
  starts.fill(0);
  for (let i = 0; i < from.length; i++) starts[((keys[from[i]!]! >>> shift) & (DIGITS - 1)) + 1]!++;
  for (let digit = 0; digit < DIGITS; digit++) {
    if (starts[digit + 1] === from.length) return false;
    starts[digit + 1]! += starts[digit]!;
  }
  for (let i = 0; i < from.length; i++) {
    const entry = from[i]!;
    to[starts[(keys[entry]! >>> shift) & (DIGITS - 1)]!++] = entry;
  }
  return true;
}
