/** Fills in the functions and lines of locations that have only an address. */
import { heap } from "@hearth/columns";
import { ResourceExhaustedError } from "@hearth/errors";
import { mapAhead } from "@hearth/runtime";
import {
  ALL_MAPPING_FLAGS,
  PairInterner,
  StringInterner,
  type MappingColumns,
  type Symbols,
} from "@hearth/symbols";
import { addressOf } from "./addresses.ts";
import { Call, Row, type IndexPage, type SymbolIndex } from "./format/index-page.ts";
import { mappingsWithFileOffsets } from "./jemalloc-offsets.ts";
import { lastAtMost, Table } from "./table.ts";
import { translationOf, type MappedRange } from "./translate-addresses.ts";

/** How many pages of the debug files' indexes we read ahead. A page covers a range of addresses. */
const PAGES_AHEAD = 16;
/** Inlined calls multiply the size of a profile, so there is a limit on the frames that we add. */
const MAX_ADDED_FRAMES = 8_000_000;

/**
 * Returns a copy of `symbols` in which every location that an index knows has its frames. Stack
 * traces and location numbers stay the same. A symbolized location loses its address, which differs
 * between processes of the same binary and would keep their samples from adding up. Names that the
 * profile already has are kept.
 *
 * @param indexes - the indexed debug files, keyed by position in `symbols.mappings`.
 * @throws {ResourceExhaustedError} if the result would have too many frames.
 * @throws the errors of reading a page.
 */
export async function symbolize(
  symbols: Symbols,
  indexes: ReadonlyMap<number, SymbolIndex>,
): Promise<Symbols> {
  const usable = new Map(indexes);
  for (const mapping of await mappingsWithFileOffsets(symbols, indexes)) usable.delete(mapping);
  const found = new FoundFrames(symbols);
  const read = async (wanted: WantedPage) => ({ wanted, page: await wanted.index.page(wanted.page) });
  for await (const { wanted, page } of mapAhead(wantedPages(symbols, usable), PAGES_AHEAD, read))
    found.addPage(page, wanted.places);
  return found.isEmpty ? symbols : found.build();
}

interface WantedPage {
  readonly index: SymbolIndex;
  readonly page: number;
  /** Rows of a location and its offset in the code. */
  readonly places: Table;
}

function wantedPages(
  { locations, mappings }: Symbols,
  indexes: ReadonlyMap<number, SymbolIndex>,
): WantedPage[] {
  const { firstLine, mapping, addressLow, addressHigh } = locations;
  const unnamed = new Map<number, number[]>(Array.from(indexes.keys(), (each) => [each, []]));
  for (let location = 1; location < mapping.length; location++)
    if (firstLine[location] === firstLine[location + 1]) unnamed.get(mapping[location]!)?.push(location);
  const wanted = new Map(Array.from(indexes.values(), (index) => [index, new Map<number, WantedPage>()]));
  for (const [each, index] of indexes) {
    const { base, segments, pageStarts } = index.header;
    const own = unnamed.get(each)!;
    const addresses = own.map((location) => addressOf(addressLow[location]!, addressHigh[location]!));
    const translate = translationOf(rangeOf(mappings, each), segments, addresses);
    const pages = wanted.get(index)!;
    for (let i = 0; i < own.length; i++) {
      const address = translate(addresses[i]!);
      if (address === undefined) continue;
      const offset = address - base;
      const page = lastAtMost(pageStarts, offset);
      if (page < 0 || offset >= 2 ** 32) continue;
      if (!pages.has(page)) pages.set(page, { index, page, places: new Table(2, heap) });
      pages.get(page)!.places.add(own[i]!, offset);
    }
  }
  return [...wanted.values()].flatMap((pages) => [...pages.values()].sort((a, b) => a.page - b.page));
}

function rangeOf(mappings: MappingColumns, mapping: number): MappedRange {
  return {
    start: addressOf(mappings.startLow[mapping]!, mappings.startHigh[mapping]!),
    limit: addressOf(mappings.limitLow[mapping]!, mappings.limitHigh[mapping]!),
    offset: addressOf(mappings.offsetLow[mapping]!, mappings.offsetHigh[mapping]!),
  };
}

/**
 * Collects the frames that were found. `build` appends their strings and functions to the profile's
 * tables.
 */
class FoundFrames {
  readonly #symbols: Symbols;
  readonly #strings = new StringInterner();
  /** Numbers pairs of a name and a system name. */
  readonly #names = new PairInterner();
  /** Numbers pairs of an ID in `#names` and a file. */
  readonly #functions = new PairInterner();
  /** Rows of function and line. Those of a location are adjacent, with the innermost first. */
  readonly #frames = new Table(2, heap);
  readonly #firstFrame: Uint32Array;
  readonly #frameCount: Uint32Array;

  constructor(symbols: Symbols) {
    this.#symbols = symbols;
    this.#firstFrame = new Uint32Array(symbols.locations.mapping.length);
    this.#frameCount = new Uint32Array(symbols.locations.mapping.length);
  }

  get isEmpty(): boolean {
    return this.#frames.count === 0;
  }

  addPage({ strings, calls, rows }: IndexPage, places: Table): void {
    const known = new Uint32Array(strings.offsets.length);
    const string = (id: number): number =>
      (known[id] ||= this.#strings.intern(strings.bytes, strings.offsets[id]!, strings.offsets[id + 1]!));
    for (let place = 0; place < places.count; place++) {
      const location = places.get(place, 0);
      const row = Row.width * lastAtMost(rows, places.get(place, 1), rows.length / Row.width, Row.width);
      let file = rows[row + Row.file]!;
      let line = rows[row + Row.line]!;
      this.#firstFrame[location] = this.#frames.count;
      for (let at = Call.width * rows[row + Row.call]!; at > 0; at = Call.width * calls[at + Call.caller]!) {
        const names = this.#names.intern(
          string(calls[at + Call.name]!),
          string(calls[at + Call.systemName]!),
        );
        this.#frames.add(this.#functions.intern(names, string(file)), line);
        file = calls[at + Call.file]!;
        line = calls[at + Call.line]!;
      }
      this.#frameCount[location] = this.#frames.count - this.#firstFrame[location];
      checkFrames(this.#frames.count);
    }
  }

  build(): Symbols {
    const { strings, functions, stacktraces } = this.#symbols;
    checkFrames(stacktraces.location.reduce((sum, location) => sum + this.#frameCount[location]!, 0));
    const added = this.#strings.view();
    const firstString = strings.offsets.length - 1;
    const endByte = strings.offsets[firstString]!;
    const pairs = this.#functions;
    const column = (own: Uint32Array, stringOf: (fn: number) => number): Uint32Array => {
      const all = extended(own, pairs.count);
      for (let fn = 0; fn < pairs.count; fn++)
        all[own.length + fn] = stringOf(fn) && firstString + stringOf(fn) - 1;
      return all;
    };
    const bytes = extended(strings.bytes.subarray(0, endByte), added.bytes.length);
    bytes.set(added.bytes, endByte);
    // Both tables start with the empty string, which we keep only once.
    const offsets = extended(strings.offsets, this.#strings.count - 1);
    for (let id = 1; id < this.#strings.count; id++)
      offsets[firstString + id] = endByte + added.offsets[id + 1]!;
    return {
      ...this.#locations(),
      strings: { bytes, offsets },
      functions: {
        name: column(functions.name, (fn) => this.#names.first[pairs.first[fn]!]!),
        systemName: column(functions.systemName, (fn) => this.#names.second[pairs.first[fn]!]!),
        filename: column(functions.filename, (fn) => pairs.second[fn]!),
        startLine: extended(functions.startLine, pairs.count),
      },
      stacktraces,
    };
  }

  #locations(): Pick<Symbols, "locations" | "lines" | "mappings"> {
    const { locations: own, lines: ownLines, functions, mappings } = this.#symbols;
    const [mapping, addressLow, addressHigh] = [
      own.mapping.slice(),
      own.addressLow.slice(),
      own.addressHigh.slice(),
    ];
    const firstLine = new Uint32Array(own.firstLine.length);
    const lineCount = ownLines.line.length + this.#frames.count;
    const lines = { functionIndex: new Uint32Array(lineCount), line: new Int32Array(lineCount) };
    let at = 0;
    for (let location = 0; location < mapping.length; location++) {
      for (let i = own.firstLine[location]!; i < own.firstLine[location + 1]!; i++, at++) {
        lines.functionIndex[at] = ownLines.functionIndex[i]!;
        lines.line[at] = ownLines.line[i]!;
      }
      const first = this.#firstFrame[location]!;
      const end = first + this.#frameCount[location]!;
      for (let frame = first; frame < end; frame++, at++) {
        lines.functionIndex[at] = functions.name.length + this.#frames.get(frame, 0);
        lines.line[at] = Math.max(0, this.#frames.get(frame, 1) | 0);
      }
      firstLine[location + 1] = at;
      if (first === end) continue;
      // Move the location to the symbolized copy of its mapping. See `withNamedCopies`.
      mapping[location]! += mappings.flags.length;
      addressLow[location] = addressHigh[location] = 0;
    }
    const locations = { mapping, addressLow, addressHigh, firstLine, isFolded: own.isFolded };
    return { locations, lines, mappings: withNamedCopies(mappings) };
  }
}

/** Appends a copy of each mapping. The copies have no addresses, and are flagged as symbolized. */
function withNamedCopies(mappings: MappingColumns): MappingColumns {
  const count = mappings.flags.length;
  const twice = (column: Uint32Array): Uint32Array => extended(column, count).copyWithin(count, 0);
  return {
    startLow: extended(mappings.startLow, count),
    startHigh: extended(mappings.startHigh, count),
    limitLow: extended(mappings.limitLow, count),
    limitHigh: extended(mappings.limitHigh, count),
    offsetLow: extended(mappings.offsetLow, count),
    offsetHigh: extended(mappings.offsetHigh, count),
    filename: twice(mappings.filename),
    buildId: twice(mappings.buildId),
    flags: extended(mappings.flags, count).fill(ALL_MAPPING_FLAGS, count),
  };
}

/** Returns a copy of `column` with `count` zeros at its end. */
function extended<T extends Uint8Array | Uint32Array | Int32Array>(column: T, count: number): T {
  const types = { Uint8Array, Uint32Array, Int32Array };
  const longer = new types[column[Symbol.toStringTag]](column.length + count);
  longer.set(column);
  return longer as T;
}

function checkFrames(count: number): void {
  if (count > MAX_ADDED_FRAMES)
    throw new ResourceExhaustedError(`naming the addresses would add more than ${MAX_ADDED_FRAMES} frames`);
}
