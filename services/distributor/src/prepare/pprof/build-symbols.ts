import type { Memory } from "@hearth/columns";
import { HAS_FUNCTIONS, type WorkingProfile } from "@hearth/formats/normalize";
import {
  copyString,
  viewOf,
  type FunctionColumns,
  type LineColumns,
  type LocationColumns,
  type MappingColumns,
  type StacktraceColumns,
  type StringColumn,
  type Symbols,
} from "@hearth/symbols";

/** Specifies which of a profile's symbols to copy. */
export interface UsedSymbols {
  /** Maps each renumbered location to its index in the profile. Entry 0 is the empty one. */
  readonly locations: Uint32Array;
  /** One flag per location in the profile, set to 1 if the location's address should be dropped. */
  readonly dropsAddress: Uint8Array;
  readonly stacktraces: StacktraceColumns;
}

/**
 * Copies the symbols that the stack traces refer to, and renumbers these symbols in order of first
 * use. Strings are copied as raw bytes.
 *
 * If only some of a mapping's locations have function names, we make two copies of the mapping.
 * Symbolized locations use a copy without addresses, which is identical for every process that runs
 * the binary. The other locations use a copy that keeps its addresses and is marked as not
 * symbolized.
 *
 * The {@link Numbering} therefore has two entries for mapping `i`: entry `i` for the copy with
 * addresses, and entry `mappings.count + i` for the copy without.
 */
export function buildSymbols(profile: WorkingProfile, used: UsedSymbols): Symbols {
  const mappings = new Numbering(2 * profile.pprof.mappings.count, profile.memory);
  const functions = new Numbering(profile.pprof.functions.count, profile.memory);
  const strings = new Numbering(profile.stringCount, profile.memory);
  const locations = copyLocations(profile, used, mappings);
  const lines = copyLines(profile, used.locations, functions, locations.firstLine.at(-1)!);
  return {
    locations,
    lines,
    mappings: copyMappings(profile, mappings, strings),
    functions: copyFunctions(profile, functions, strings),
    strings: copyStrings(profile, strings),
    stacktraces: used.stacktraces,
  };
}

/** Numbers the entries of a table in order of first use. Entry 0 always keeps number 0. */
class Numbering {
  readonly #numbers: Uint32Array;
  readonly #entries: Uint32Array;
  #count = 1;

  /**
   * `count` is the size of the original table. Entry 0, the empty entry, is always included, even
   * if `count` is 0.
   */
  constructor(count: number, memory: Memory) {
    this.#numbers = memory.uint32(count);
    this.#entries = memory.uint32(Math.max(1, count));
  }

  numberOf(entry: number): number {
    const known = this.#numbers[entry]!;
    if (known !== 0 || entry === 0) return known;
    const number = this.#count++;
    this.#entries[number] = entry;
    this.#numbers[entry] = number;
    return number;
  }

  /** Maps each number back to the entry's index. It is valid until another one is numbered. */
  get entries(): Uint32Array {
    return this.#entries.subarray(0, this.#count);
  }
}

function copyLocations(profile: WorkingProfile, used: UsedSymbols, mappings: Numbering): LocationColumns {
  const from = profile.pprof.locations;
  const count = used.locations.length;
  const to = {
    mapping: profile.memory.uint32(count),
    addressLow: profile.memory.uint32(count),
    addressHigh: profile.memory.uint32(count),
    firstLine: profile.memory.uint32(count + 1),
    isFolded: profile.memory.uint8(count),
  };
  for (let number = 1; number < count; number++) {
    const index = used.locations[number]!;
    const mapping = from.mapping[index]!;
    if (used.dropsAddress[index] === 1) {
      to.mapping[number] = mappings.numberOf(profile.pprof.mappings.count + mapping);
    } else {
      to.mapping[number] = mappings.numberOf(mapping);
      to.addressLow[number] = from.addressLow[index]!;
      if (from.addressHigh !== undefined) to.addressHigh[number] = from.addressHigh[index]!;
    }
    to.isFolded[number] = from.isFolded[index]!;
    to.firstLine[number + 1] = to.firstLine[number]! + from.firstLine[index + 1]! - from.firstLine[index]!;
  }
  return to;
}

function copyLines(
  profile: WorkingProfile,
  usedLocations: Uint32Array,
  functions: Numbering,
  count: number,
): LineColumns {
  const { locations, lines: from } = profile.pprof;
  const to = { functionIndex: profile.memory.uint32(count), line: profile.memory.int32(count) };
  let position = 0;
  for (let number = 1; number < usedLocations.length; number++) {
    const index = usedLocations[number]!;
    const end = locations.firstLine[index + 1]!;
    for (let line = locations.firstLine[index]!; line < end; line++) {
      to.functionIndex[position] = functions.numberOf(from.functionIndex[line]!);
      to.line[position++] = from.line[line]!;
    }
  }
  return to;
}

function copyMappings(profile: WorkingProfile, mappings: Numbering, strings: Numbering): MappingColumns {
  const from = profile.pprof.mappings;
  // An entry at or above `from.count` stands for a copy of a mapping with its addresses removed.
  // Such an entry points past the end of the column, so the lookup falls back to 0.
  const address = (column: Uint32Array | undefined): Uint32Array =>
    Uint32Array.from(mappings.entries, (entry) => column?.[entry] ?? 0);
  const copied = mappings.entries.map((entry) => entry % from.count);
  return {
    startLow: address(from.startLow),
    startHigh: address(from.startHigh),
    limitLow: address(from.limitLow),
    limitHigh: address(from.limitHigh),
    offsetLow: address(from.offsetLow),
    offsetHigh: address(from.offsetHigh),
    filename: copied.map((index) => strings.numberOf(from.filename[index]!)),
    buildId: copied.map((index) => strings.numberOf(from.buildId[index]!)),
    flags: Uint8Array.from(mappings.entries, (entry) =>
      entry < from.count ? from.flags[entry]! & ~HAS_FUNCTIONS : from.flags[entry - from.count]!,
    ),
  };
}

function copyFunctions(profile: WorkingProfile, functions: Numbering, strings: Numbering): FunctionColumns {
  const from = profile.pprof.functions;
  const { entries } = functions;
  const count = entries.length;
  const to = {
    name: profile.memory.uint32(count),
    systemName: profile.memory.uint32(count),
    filename: profile.memory.uint32(count),
    startLine: profile.memory.int32(count),
  };
  for (let number = 1; number < count; number++) {
    const index = entries[number]!;
    to.name[number] = strings.numberOf(from.name[index]!);
    to.systemName[number] = strings.numberOf(from.systemName[index]!);
    to.filename[number] = strings.numberOf(from.filename[index]!);
    to.startLine[number] = from.startLine[index]!;
  }
  return to;
}

function copyStrings(profile: WorkingProfile, { entries }: Numbering): StringColumn {
  const { stringStart, stringEnd, memory } = profile;
  const offsets = memory.uint32(entries.length + 1);
  for (let i = 0; i < entries.length; i++)
    offsets[i + 1] = offsets[i]! + stringEnd[entries[i]!]! - stringStart[entries[i]!]!;
  const bytes = memory.uint8(offsets[entries.length]!);
  const from = viewOf(profile.bytes);
  const to = viewOf(bytes);
  for (let i = 0; i < entries.length; i++)
    copyString(from, stringStart[entries[i]!]!, to, offsets[i]!, offsets[i + 1]! - offsets[i]!);
  return { bytes, offsets };
}
