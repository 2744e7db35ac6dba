import { grown, type Memory } from "@hearth/columns";

import type { LineColumns, LocationColumns } from "./columns.ts";
import { finish, mix } from "./hash.ts";
import { SlotTable } from "./slot-table.ts";

/** Locations of another set of symbols, to look up in or add to a {@link LocationTable}. */
export interface SourceLocations {
  readonly locations: LocationColumns;
  readonly lines: LineColumns;
  /**
   * Translates each mapping's index in the source to its index in the target. A mapping that is
   * missing from the target gets an unused index, so any location lookup that involves the mapping
   * finds no match.
   */
  readonly mappingMap: Uint32Array;
  /**
   * Maps each function's index in the source to its index in the target. A function that is missing
   * from the target maps to an index that no function in the target has.
   */
  readonly functionMap: Uint32Array;
}

const NONE: SourceLocations = {
  locations: {
    mapping: new Uint32Array(1),
    addressLow: new Uint32Array(1),
    addressHigh: new Uint32Array(1),
    firstLine: new Uint32Array(2),
    isFolded: new Uint8Array(1),
  },
  lines: { functionIndex: new Uint32Array(0), line: new Int32Array(0) },
  mappingMap: new Uint32Array(1),
  functionMap: new Uint32Array(0),
};

/** A deduplicated table of locations and their lines. Entry 0 is the empty location. */
export class LocationTable {
  readonly #memory: Memory;
  readonly #plain: PlainLocations;
  /**
   * The hash table for locations that cannot go in {@link PlainLocations}, for example because they
   * have an address or several lines.
   */
  readonly #others: SlotTable;
  #count = 0;
  #mapping: Uint32Array;
  #addressLow: Uint32Array;
  #addressHigh: Uint32Array;
  #isFolded: Uint8Array;
  #firstLine: Uint32Array;
  #functionIndex: Uint32Array;
  #line: Int32Array;

  constructor(memory: Memory) {
    this.#memory = memory;
    this.#plain = new PlainLocations(1024, memory);
    this.#others = new SlotTable(16, memory);
    this.#mapping = memory.uint32(1024);
    this.#addressLow = memory.uint32(1024);
    this.#addressHigh = memory.uint32(1024);
    this.#isFolded = memory.uint8(1024);
    this.#firstLine = memory.uint32(1025);
    this.#functionIndex = memory.uint32(1024);
    this.#line = memory.int32(1024);
    this.intern(NONE, 0);
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Looks up many locations at once, without adding any.
   *
   * @param wanted - one flag per source location, set to 1 if the location should be looked up.
   * @param numbers - the output. If source location `i` is found, `numbers[i]` is set to its index
   *   in this table.
   */
  findAll(from: SourceLocations, wanted: Uint8Array, numbers: Uint32Array): void {
    const { mappingMap, functionMap } = from;
    // Copying the columns to local variables makes this loop twice as fast.
    const { mapping, firstLine } = from.locations;
    const { functionIndex, line } = from.lines;
    const { slots } = this.#plain;
    for (let i = 1; i < wanted.length; i++) {
      if (wanted[i] === 0) continue;
      if (!isPlain(from.locations, i)) {
        const found = this.#findOther(from, i, hashOf(from, i));
        if (found >= 0) numbers[i] = found;
        continue;
      }
      const first = firstLine[i]!;
      const functionHere = functionMap[functionIndex[first]!]! | 0;
      const lineHere = line[first]!;
      const mappingHere = mappingMap[mapping[i]!]! | 0;
      let at = firstPlainSlot(slots, functionHere, lineHere);
      for (; slots[at + 3] !== 0; at = nextPlainSlot(slots, at)) {
        if (slots[at] === functionHere && slots[at + 1] === lineHere && slots[at + 2] === mappingHere) break;
      }
      if (slots[at + 3] !== 0) numbers[i] = slots[at + 3]! - 1;
    }
  }

  /**
   * Adds the source location at `index` unless it is already present, and returns its index in this
   * table. The location's mapping and functions must already have been added to their destination
   * tables.
   */
  intern(from: SourceLocations, index: number): number {
    return isPlain(from.locations, index) ? this.#internPlain(from, index) : this.#internOther(from, index);
  }

  /** Returns the columns without copying them. They are valid until the next location is added. */
  view(): { locations: LocationColumns; lines: LineColumns } {
    const count = this.#count;
    const lineCount = this.#firstLine[count]!;
    return {
      locations: {
        mapping: this.#mapping.subarray(0, count),
        addressLow: this.#addressLow.subarray(0, count),
        addressHigh: this.#addressHigh.subarray(0, count),
        firstLine: this.#firstLine.subarray(0, count + 1),
        isFolded: this.#isFolded.subarray(0, count),
      },
      lines: {
        functionIndex: this.#functionIndex.subarray(0, lineCount),
        line: this.#line.subarray(0, lineCount),
      },
    };
  }

  #internPlain(from: SourceLocations, index: number): number {
    const { locations, lines, mappingMap, functionMap } = from;
    const first = locations.firstLine[index]!;
    const functionIndex = functionMap[lines.functionIndex[first]!]!;
    const line = lines.line[first]!;
    const mapping = mappingMap[locations.mapping[index]!]!;
    const found = this.#plain.find(functionIndex, line, mapping);
    if (found >= 0) return found;
    this.#plain.add(functionIndex, line, mapping, this.#count);
    return this.#add(from, index);
  }

  #internOther(from: SourceLocations, index: number): number {
    const hash = hashOf(from, index);
    const found = this.#findOther(from, index, hash);
    if (found >= 0) return found;
    this.#others.put(hash, this.#count);
    return this.#add(from, index);
  }

  #findOther(from: SourceLocations, index: number, hash: number): number {
    let id = this.#others.firstWith(hash);
    while (id >= 0 && !this.#isEqual(id, from, index)) id = this.#others.nextWith(hash);
    return id;
  }

  #isEqual(id: number, from: SourceLocations, index: number): boolean {
    const { mapping, addressLow, addressHigh, isFolded } = from.locations;
    return (
      this.#addressLow[id] === addressLow[index] &&
      this.#addressHigh[id] === addressHigh[index] &&
      this.#mapping[id] === from.mappingMap[mapping[index]!] &&
      this.#isFolded[id] === isFolded[index] &&
      this.#linesEqual(id, from, index)
    );
  }

  #linesEqual(id: number, { locations, lines, functionMap }: SourceLocations, index: number): boolean {
    const own = this.#firstLine[id]!;
    const first = locations.firstLine[index]!;
    const lineCount = locations.firstLine[index + 1]! - first;
    if (this.#firstLine[id + 1]! - own !== lineCount) return false;
    for (let i = 0; i < lineCount; i++) {
      if (this.#functionIndex[own + i] !== functionMap[lines.functionIndex[first + i]!]) return false;
      if (this.#line[own + i] !== lines.line[first + i]) return false;
    }
    return true;
  }

  #add(from: SourceLocations, index: number): number {
    const { mapping, addressLow, addressHigh, isFolded } = from.locations;
    const id = this.#count++;
    this.#addLines(id, from, index);
    this.#mapping = grown(this.#mapping, id + 1, this.#memory);
    this.#addressLow = grown(this.#addressLow, id + 1, this.#memory);
    this.#addressHigh = grown(this.#addressHigh, id + 1, this.#memory);
    this.#isFolded = grown(this.#isFolded, id + 1, this.#memory);
    this.#mapping[id] = from.mappingMap[mapping[index]!]!;
    this.#addressLow[id] = addressLow[index]!;
    this.#addressHigh[id] = addressHigh[index]!;
    this.#isFolded[id] = isFolded[index]!;
    return id;
  }

  #addLines(id: number, { locations, lines, functionMap }: SourceLocations, index: number): void {
    const own = this.#firstLine[id]!;
    const first = locations.firstLine[index]!;
    const lineCount = locations.firstLine[index + 1]! - first;
    this.#firstLine = grown(this.#firstLine, id + 2, this.#memory);
    this.#functionIndex = grown(this.#functionIndex, own + lineCount, this.#memory);
    this.#line = grown(this.#line, own + lineCount, this.#memory);
    for (let i = 0; i < lineCount; i++) {
      this.#functionIndex[own + i] = functionMap[lines.functionIndex[first + i]!]!;
      this.#line[own + i] = lines.line[first + i]!;
    }
    this.#firstLine[id + 1] = own + lineCount;
  }
}

function isPlain({ addressLow, addressHigh, isFolded, firstLine }: LocationColumns, index: number): boolean {
  const lineCount = firstLine[index + 1]! - firstLine[index]!;
  return lineCount === 1 && (addressLow[index]! | addressHigh[index]! | isFolded[index]!) === 0;
}

function hashOf(from: SourceLocations, index: number): number {
  const { locations, lines, mappingMap, functionMap } = from;
  let mixed = mix(locations.isFolded[index]!, mappingMap[locations.mapping[index]!]!);
  mixed = mix(mix(mixed, locations.addressLow[index]!), locations.addressHigh[index]!);
  const end = locations.firstLine[index + 1]!;
  for (let i = locations.firstLine[index]!; i < end; i++) {
    mixed = mix(mix(mixed, functionMap[lines.functionIndex[i]!]!), lines.line[i]!);
  }
  return finish(mixed);
}

/**
 * The number of 32-bit words in a slot. The layout is `[function, line, mapping, id + 1]`. We add 1
 * to the location's ID so that 0 can mark a free slot.
 */
const WIDTH = 4;

/**
 * A hash table specialized for "plain" locations. A location is plain if it has exactly one line,
 * has no address, and is not folded. Nearly all locations in symbolized profiles are plain. Such a
 * location fits entirely in its slot, so a lookup touches only one place in memory.
 */
class PlainLocations {
  readonly #memory: Memory;
  /** The slots of the hash table, which is kept at most half full. */
  #slots: Int32Array;
  #count = 0;

  constructor(expectedCount: number, memory: Memory) {
    let size = 32;
    while (size < expectedCount * 2) size *= 2;
    this.#memory = memory;
    this.#slots = memory.int32(size * WIDTH);
  }

  /**
   * The raw slots. They are exposed so that hot loops can probe the table directly, using {@link
   * firstPlainSlot} and {@link nextPlainSlot}.
   */
  get slots(): Int32Array {
    return this.#slots;
  }

  /** Returns the ID of the location, or -1 if it is not in the table. */
  find(functionIndex: number, line: number, mapping: number): number {
    const slots = this.#slots;
    let at = firstPlainSlot(slots, functionIndex, line);
    for (; slots[at + 3] !== 0; at = nextPlainSlot(slots, at)) {
      const isEqual =
        slots[at] === (functionIndex | 0) && slots[at + 1] === line && slots[at + 2] === (mapping | 0);
      if (isEqual) break;
    }
    return slots[at + 3]! - 1;
  }

  /** Adds a location, which must not be in the table yet. */
  add(functionIndex: number, line: number, mapping: number, id: number): void {
    if (++this.#count * 2 * WIDTH > this.#slots.length) this.#grow();
    place(this.#slots, functionIndex, line, mapping, id + 1);
  }

  #grow(): void {
    const before = this.#slots;
    this.#slots = this.#memory.int32(before.length * 2);
    for (let at = 0; at < before.length; at += WIDTH) {
      const entry = before[at + 3]!;
      if (entry !== 0) place(this.#slots, before[at]!, before[at + 1]!, before[at + 2]!, entry);
    }
  }
}

/**
 * Returns the offset of the first slot to probe for a location. The hash ignores the location's
 * mapping, because there are only a few distinct mappings.
 */
function firstPlainSlot(slots: Int32Array, functionIndex: number, line: number): number {
  const hash = finish(mix(mix(0, functionIndex), line));
  return (hash << 2) & (slots.length - 1);
}

/** Returns the offset of the slot after `at`, wrapping around at the end of the table. */
function nextPlainSlot(slots: Int32Array, at: number): number {
  return (at + WIDTH) & (slots.length - 1);
}

function place(slots: Int32Array, functionIndex: number, line: number, mapping: number, entry: number): void {
  let at = firstPlainSlot(slots, functionIndex, line);
  while (slots[at + 3] !== 0) at = nextPlainSlot(slots, at);
  slots[at] = functionIndex;
  slots[at + 1] = line;
  slots[at + 2] = mapping;
  slots[at + 3] = entry;
}
