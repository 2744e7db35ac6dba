import {
  finish,
  mix,
  SlotTable,
  type FunctionColumns,
  type LineColumns,
  type LocationColumns,
} from "@hearth/symbols";
import type { OtlpDictionary } from "../export/otlp-export.ts";
import { Uint32List } from "../export/uint32-list.ts";
import { isFirstLocationEmpty } from "./first-entries.ts";

/**
 * The location number that means "no location". It stands for the dictionary's empty entry 0, and
 * is left out of stack traces.
 */
export const NO_LOCATION = 0;

export interface ConvertedLocations {
  readonly locations: LocationColumns;
  readonly lines: LineColumns;
  /** Maps each of the dictionary's locations to an index in `locations`, or `NO_LOCATION`. */
  readonly numbers: Uint32Array;
  /** The flags for each mapping in the dictionary, in the same format as `MappingColumns.flags`. */
  readonly mappingFlags: Uint8Array;
}

const HAS_FUNCTIONS = 1;
const HAS_FILENAMES = 2;
const HAS_LINE_NUMBERS = 4;
const ALL_FLAGS = HAS_FUNCTIONS | HAS_FILENAMES | HAS_LINE_NUMBERS;

/**
 * Converts the dictionary's locations and their lines. We don't want to lose a whole stack trace to
 * one invalid reference, so a location without a valid function is identified by its address or its
 * binary instead. A location that has neither becomes an unknown frame.
 *
 * A mapping gets the `HAS_FUNCTIONS` flag if every location in it has a function. The flags for
 * file names and line numbers work the same way. When `HAS_FUNCTIONS` is set, we drop the
 * locations' addresses, which lets us merge locations that differ only in address.
 *
 * @param functions - an empty function, the dictionary's functions, and a placeholder function for
 *   unknown frames.
 * @param binaries - the string index of each mapping's file name.
 */
export function convertLocations(
  dictionary: OtlpDictionary,
  functions: FunctionColumns,
  binaries: Uint32Array,
): ConvertedLocations {
  // An empty location 0 is a placeholder that belongs to no mapping.
  const first = isFirstLocationEmpty(dictionary) ? 1 : 0;
  const flags = mappingFlags(dictionary, functions, first);
  const table = new LocationTable();
  const numbers = new Uint32Array(dictionary.locations.count);
  for (let i = first; i < numbers.length; i++)
    numbers[i] = convertLocation(dictionary, i, { functions, binaries, flags, table });
  return { ...table.build(), numbers, mappingFlags: flags };
}

interface Conversion {
  readonly functions: FunctionColumns;
  readonly binaries: Uint32Array;
  readonly flags: Uint8Array;
  readonly table: LocationTable;
}

function convertLocation(
  { locations }: OtlpDictionary,
  index: number,
  { functions, binaries, flags, table }: Conversion,
): number {
  for (let at = locations.firstLine[index]!; at < locations.firstLine[index + 1]!; at++) {
    const functionIndex = locations.lineFunction[at]! + 1;
    if (isKnown(functions, functionIndex)) table.addLine(functionIndex, locations.line[at]!);
  }
  const mapping = mappingOf(locations.mapping[index]!, flags);
  const dropsAddress = (flags[mapping]! & HAS_FUNCTIONS) !== 0;
  const low = dropsAddress ? 0 : locations.addressLow[index]!;
  const high = dropsAddress ? 0 : locations.addressHigh[index]!;
  const hasBinary = (binaries[mapping] ?? 0) !== 0;
  if (!table.hasNewLines && !hasBinary && low === 0 && high === 0)
    table.addLine(unknownFunction(functions), 0);
  return table.intern(mapping, low, high);
}

/** Whether the function exists and has a name. */
function isKnown(functions: FunctionColumns, functionIndex: number): boolean {
  return functionIndex < unknownFunction(functions) && functions.name[functionIndex] !== 0;
}

function unknownFunction({ name }: FunctionColumns): number {
  return name.length - 1;
}

/** Returns `index` if that mapping exists. Otherwise returns 0, which means "no mapping". */
function mappingOf(index: number, flags: Uint8Array): number {
  return index < flags.length ? index : 0;
}

/**
 * Computes the flags for each mapping. The result always has an entry for mapping 0, even if the
 * dictionary's mapping table is empty.
 */
function mappingFlags(
  { mappings, locations }: OtlpDictionary,
  functions: FunctionColumns,
  firstLocation: number,
): Uint8Array {
  const flags = new Uint8Array(Math.max(1, mappings.count)).fill(ALL_FLAGS);
  const isUsed = new Uint8Array(flags.length);
  for (let i = firstLocation; i < locations.count; i++) {
    const mapping = mappingOf(locations.mapping[i]!, flags);
    isUsed[mapping] = 1;
    const first = locations.firstLine[i]!;
    const end = locations.firstLine[i + 1]!;
    if (first === end) flags[mapping] = 0;
    for (let at = first; at < end; at++) {
      const functionIndex = locations.lineFunction[at]! + 1;
      if (!isKnown(functions, functionIndex)) flags[mapping] = 0;
      if (functions.filename[functionIndex] === 0) flags[mapping]! &= ~HAS_FILENAMES;
      if (locations.line[at]! <= 0) flags[mapping]! &= ~HAS_LINE_NUMBERS;
    }
  }
  return flags.map((flag, mapping) => (isUsed[mapping] === 1 ? flag : 0));
}

/** A table that stores each distinct location once. Location 0 is an empty placeholder. */
class LocationTable {
  readonly #slots = new SlotTable(256);
  readonly #mapping = new Uint32List();
  readonly #addressLow = new Uint32List();
  readonly #addressHigh = new Uint32List();
  readonly #firstLine = new Uint32List();
  readonly #lineFunction = new Uint32List();
  readonly #line = new Uint32List();

  constructor() {
    this.#firstLine.append(0);
    this.intern(0, 0, 0);
  }

  /** Whether any lines have been added to the location that is being built. */
  get hasNewLines(): boolean {
    return this.#line.count > this.#lastLine();
  }

  /** Adds a line to the location that is being built, which {@link intern} finishes. */
  addLine(functionIndex: number, line: number): void {
    this.#lineFunction.append(functionIndex);
    this.#line.append(line);
  }

  /**
   * Finishes the location that is being built and returns its number. If the table already has an
   * equal location, that entry is reused.
   */
  intern(mapping: number, addressLow: number, addressHigh: number): number {
    const hash = this.#hash(mapping, addressLow, addressHigh);
    const known = this.#slots.find(hash, (id) => this.#equals(id, mapping, addressLow, addressHigh));
    if (known >= 0) {
      this.#dropLinesFrom(this.#lastLine());
      return known;
    }
    this.#mapping.append(mapping);
    this.#addressLow.append(addressLow);
    this.#addressHigh.append(addressHigh);
    this.#firstLine.append(this.#line.count);
    return this.#slots.add(hash);
  }

  #lastLine(): number {
    return this.#firstLine.last();
  }

  #dropLinesFrom(count: number): void {
    this.#lineFunction.truncate(count);
    this.#line.truncate(count);
  }

  #hash(mapping: number, addressLow: number, addressHigh: number): number {
    let hash = mix(mix(mix(0, mapping), addressLow), addressHigh);
    for (let at = this.#lastLine(); at < this.#line.count; at++) {
      hash = mix(mix(hash, this.#lineFunction.at(at)), this.#line.at(at));
    }
    return finish(hash);
  }

  /** Returns whether location `id` equals the location that is being built. */
  #equals(id: number, mapping: number, addressLow: number, addressHigh: number): boolean {
    const first = this.#firstLine.at(id);
    const added = this.#lastLine();
    const count = this.#line.count - added;
    if (this.#firstLine.at(id + 1) - first !== count || this.#mapping.at(id) !== mapping) return false;
    if (this.#addressLow.at(id) !== addressLow || this.#addressHigh.at(id) !== addressHigh) return false;
    for (let i = 0; i < count; i++) {
      if (this.#line.at(first + i) !== this.#line.at(added + i)) return false;
      if (this.#lineFunction.at(first + i) !== this.#lineFunction.at(added + i)) return false;
    }
    return true;
  }

  build(): Pick<ConvertedLocations, "locations" | "lines"> {
    return {
      locations: {
        // Shift the mapping indexes up by one. The output reserves index 0 for an empty mapping.
        // The dictionary's mapping 0 may have flags set, so it has to move to index 1.
        mapping: this.#mapping.build().map((mapping, index) => (index === 0 ? 0 : mapping + 1)),
        addressLow: this.#addressLow.build(),
        addressHigh: this.#addressHigh.build(),
        firstLine: this.#firstLine.build(),
        isFolded: new Uint8Array(this.#mapping.count),
      },
      lines: { functionIndex: this.#lineFunction.build(), line: this.#line.buildSigned() },
    };
  }
}
