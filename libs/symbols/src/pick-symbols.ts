import { heap, type Memory } from "@hearth/columns";
import type { LineColumns, LocationColumns, Symbols } from "./columns.ts";
import { pickStrings } from "./strings.ts";
import { NOT_MERGED, withAncestors } from "./symbols-builder.ts";

/**
 * Extracts the symbols used by the given stack traces, and renumbers them as `SymbolsBuilder`
 * would. This is much faster than merging into an empty builder, because nothing is hashed or
 * compared. The result is the same, except that any duplicates in the input are kept.
 *
 * @param used - indexes into `from.stacktraces`. They may be in any order and may repeat.
 * @param memory - the allocator for the extracted symbols.
 * @returns the extracted symbols, and a `remap` array that gives the new index of each stack trace.
 *   Stack traces that were left out map to {@link NOT_MERGED}.
 */
export function pickSymbols(
  from: Symbols,
  used: Uint32Array,
  memory: Memory = heap,
): { symbols: Symbols; remap: Uint32Array } {
  const { parent, location } = from.stacktraces;
  const remap = memory.uint32(parent.length).fill(NOT_MERGED);
  const chosen = numberWanted(withAncestors(parent, used, memory), remap, memory);
  const picking = new SymbolsPicking(from, memory);
  const stacktraces = {
    parent: renumbered(pickEntries(parent, chosen, memory), remap),
    location: picking.locations(pickEntries(location, chosen, memory)),
  };
  return { symbols: { ...picking.tables(), stacktraces }, remap };
}

/** Writes the new index of each wanted entry to `numbers`, and returns their old indexes. */
function numberWanted(wanted: Uint8Array, numbers: Uint32Array, memory: Memory): Uint32Array {
  const chosen = memory.uint32(wanted.length);
  let count = 0;
  for (let i = 0, end = wanted.length; i < end; i++) {
    if (wanted[i] === 0) continue;
    chosen[count] = i;
    numbers[i] = count++;
  }
  return chosen.subarray(0, count);
}

/**
 * Tracks which entries of a table have been chosen, and assigns them new indexes in the order in
 * which they are first requested. Entry 0 is always included.
 */
class Picking {
  /** The new index of each entry, or 0 if the entry has not been chosen. */
  readonly numbers: Uint32Array;
  readonly #chosen: Uint32Array;
  #count = 1;

  constructor(count: number, memory: Memory) {
    this.numbers = memory.uint32(count);
    this.#chosen = memory.uint32(count);
  }

  /** The old indexes of the chosen entries. */
  get chosen(): Uint32Array {
    return this.#chosen.subarray(0, this.#count);
  }

  /** Chooses an entry, and returns true unless the entry had already been chosen. */
  choose(index: number): boolean {
    if (index === 0 || this.numbers[index] !== 0) return false;
    this.#chosen[this.#count] = index;
    this.numbers[index] = this.#count++;
    return true;
  }
}

class SymbolsPicking {
  readonly #from: Symbols;
  readonly #memory: Memory;
  readonly #strings: Picking;
  readonly #mappings: Picking;
  readonly #functions: Picking;
  readonly #locations: Picking;

  constructor(from: Symbols, memory: Memory) {
    this.#from = from;
    this.#memory = memory;
    this.#strings = new Picking(from.strings.offsets.length - 1, memory);
    this.#mappings = new Picking(from.mappings.filename.length, memory);
    this.#functions = new Picking(from.functions.name.length, memory);
    this.#locations = new Picking(from.locations.mapping.length, memory);
  }

  /** Chooses the locations at `indexes`, and replaces each index with the location's new index. */
  locations(indexes: Uint32Array): Uint32Array {
    for (let i = 0, end = indexes.length; i < end; i++)
      if (this.#locations.choose(indexes[i]!)) this.#chooseParts(indexes[i]!);
    return renumbered(indexes, this.#locations.numbers);
  }

  /** Builds new symbol tables that contain only the chosen entries. */
  tables(): Omit<Symbols, "stacktraces"> {
    const { strings, mappings, functions } = this.#from;
    const memory = this.#memory;
    const mapping = (column: Uint32Array): Uint32Array => pickEntries(column, this.#mappings.chosen, memory);
    const fn = (column: Uint32Array): Uint32Array => pickEntries(column, this.#functions.chosen, memory);
    const { numbers } = this.#strings;
    return {
      mappings: {
        startLow: mapping(mappings.startLow),
        startHigh: mapping(mappings.startHigh),
        limitLow: mapping(mappings.limitLow),
        limitHigh: mapping(mappings.limitHigh),
        offsetLow: mapping(mappings.offsetLow),
        offsetHigh: mapping(mappings.offsetHigh),
        filename: renumbered(mapping(mappings.filename), numbers),
        buildId: renumbered(mapping(mappings.buildId), numbers),
        flags: pickFlags(mappings.flags, this.#mappings.chosen, memory),
      },
      functions: {
        name: renumbered(fn(functions.name), numbers),
        systemName: renumbered(fn(functions.systemName), numbers),
        filename: renumbered(fn(functions.filename), numbers),
        startLine: pickSigned(functions.startLine, this.#functions.chosen, memory),
      },
      ...this.#locationsAndLines(),
      strings: pickStrings(strings, this.#strings.chosen, memory),
    };
  }

  #chooseParts(location: number): void {
    const { locations, lines, functions, mappings } = this.#from;
    for (let at = locations.firstLine[location]!; at < locations.firstLine[location + 1]!; at++) {
      const index = lines.functionIndex[at]!;
      if (!this.#functions.choose(index)) continue;
      this.#strings.choose(functions.name[index]!);
      this.#strings.choose(functions.systemName[index]!);
      this.#strings.choose(functions.filename[index]!);
    }
    const mapping = locations.mapping[location]!;
    if (!this.#mappings.choose(mapping)) return;
    this.#strings.choose(mappings.filename[mapping]!);
    this.#strings.choose(mappings.buildId[mapping]!);
  }

  #locationsAndLines(): { locations: LocationColumns; lines: LineColumns } {
    const { locations, lines } = this.#from;
    const { chosen } = this.#locations;
    const memory = this.#memory;
    const { firstLine, chosenLines } = pickLines(locations.firstLine, chosen, memory);
    return {
      locations: {
        mapping: renumbered(pickEntries(locations.mapping, chosen, memory), this.#mappings.numbers),
        addressLow: pickEntries(locations.addressLow, chosen, memory),
        addressHigh: pickEntries(locations.addressHigh, chosen, memory),
        firstLine,
        isFolded: pickFlags(locations.isFolded, chosen, memory),
      },
      lines: {
        functionIndex: renumbered(
          pickEntries(lines.functionIndex, chosenLines, memory),
          this.#functions.numbers,
        ),
        line: pickSigned(lines.line, chosenLines, memory),
      },
    };
  }
}

/** Returns the new line offsets of the `chosen` locations, and the old indexes of their lines. */
function pickLines(
  from: Uint32Array,
  chosen: Uint32Array,
  memory: Memory,
): { firstLine: Uint32Array; chosenLines: Uint32Array } {
  const firstLine = memory.uint32(chosen.length + 1);
  for (let i = 0, end = chosen.length; i < end; i++)
    firstLine[i + 1] = firstLine[i]! + from[chosen[i]! + 1]! - from[chosen[i]!]!;
  const chosenLines = memory.uint32(firstLine[chosen.length]!);
  for (let i = 0, count = 0, end = chosen.length; i < end; i++)
    for (let at = from[chosen[i]!]!; at < from[chosen[i]! + 1]!; at++) chosenLines[count++] = at;
  return { firstLine, chosenLines };
}

/** Replaces each index in `column` with its entry in `numbers`, in place. */
function renumbered(column: Uint32Array, numbers: Uint32Array): Uint32Array {
  for (let i = 0, end = column.length; i < end; i++) column[i] = numbers[column[i]!]!;
  return column;
}

// There is one function for each array type, so that the JIT compiler can specialize the loops.
// The loops read `length` only once, because V8's mid-tier compiler turns each read into a call.

function pickEntries(column: Uint32Array, chosen: Uint32Array, memory: Memory): Uint32Array {
  const own = memory.uint32(chosen.length);
  for (let i = 0, end = chosen.length; i < end; i++) own[i] = column[chosen[i]!]!;
  return own;
}

function pickSigned(column: Int32Array, chosen: Uint32Array, memory: Memory): Int32Array {
  const own = memory.int32(chosen.length);
  for (let i = 0, end = chosen.length; i < end; i++) own[i] = column[chosen[i]!]!;
  return own;
}

function pickFlags(column: Uint8Array, chosen: Uint32Array, memory: Memory): Uint8Array {
  const own = memory.uint8(chosen.length);
  for (let i = 0, end = chosen.length; i < end; i++) own[i] = column[chosen[i]!]!;
  return own;
}
