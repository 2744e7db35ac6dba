import { maxFrameCount, tooManyFrames } from "@hearth/profile";
import {
  PairInterner,
  type FunctionColumns,
  type MappingColumns,
  type StringColumn,
  type Symbols,
} from "@hearth/symbols";
import type { Demangle } from "../../normalize/function-names.ts";
import type { OtlpDictionary } from "../export/otlp-export.ts";
import type { AttributeReader } from "./attributes.ts";
import { indexOutOfRange, malformed, type ConvertLimits } from "./converted-export.ts";
import { finish, hashBytes, mix } from "./profile-payload.ts";
import { isFirstMappingEmpty } from "./first-entries.ts";
import { convertLocations, NO_LOCATION, type ConvertedLocations } from "./location-converter.ts";
import { convertStrings, StringIndexes, textIndex } from "./string-converter.ts";
import { Uint32List } from "../export/uint32-list.ts";

/**
 * The attributes that can hold a binary's build ID, in order of preference. The GNU build ID comes
 * first because every debugger understands it. The htlhash (a hash of the file's head, tail and
 * length), which older profilers call `profiling`, comes before Go's ID, because debug files are
 * uploaded under hexadecimal IDs and Go's is not one.
 */
const BUILD_ID_KEYS = [
  "process.executable.build_id.gnu",
  "process.executable.build_id.htlhash",
  "process.executable.build_id.profiling",
  "process.executable.build_id.go",
];

/** The function name that we give to unknown frames. We use the same name for pprof profiles. */
const UNKNOWN_FRAME = "[unknown]";

const UNSEEN = 0xff_ff_ff_ff;
const MAX_EXPECTED_STACKTRACES = 1 << 16;

/**
 * Converts an OTLP dictionary to `Symbols`. Stacks are converted lazily, when a sample first refers
 * to them. All other tables are converted in the constructor.
 */
export class SymbolsConverter {
  readonly #dictionary: OtlpDictionary;
  readonly #maxDepth: number;
  readonly #strings: StringColumn;
  readonly #mappings: MappingColumns;
  readonly #functions: FunctionColumns;
  readonly #converted: ConvertedLocations;
  /** Stack traces as pairs of (parent, location). Pair 0 is the root. */
  readonly #stacktraces: PairInterner;
  /**
   * Maps each stack in the OTLP dictionary to the index of the converted stack trace, or to
   * `UNSEEN` if the stack hasn't been converted yet.
   */
  readonly #numbers: Uint32Array;
  #truncatedCount = 0;
  /** The number of frames converted so far. A prefix of several stack traces counts once. */
  #frameCount = 0;
  readonly #locationHashes: Uint32Array;
  /** Content hash of each stack trace. */
  readonly #stacktraceHashes = new Uint32List();

  constructor(
    dictionary: OtlpDictionary,
    reader: AttributeReader,
    limits: ConvertLimits,
    demangle?: Demangle,
  ) {
    this.#dictionary = dictionary;
    this.#maxDepth = limits.maxStacktraceDepth === 0 ? Number.POSITIVE_INFINITY : limits.maxStacktraceDepth;
    const strings = new StringIndexes(dictionary.strings, demangle);
    this.#functions = convertFunctions(dictionary, strings);
    const binaries = binaryNames(dictionary, strings);
    this.#converted = convertLocations(dictionary, this.#functions, binaries);
    const buildIds = binaries.map((_, mapping) => strings.add(buildIdOf(dictionary, mapping, reader)));
    this.#mappings = convertMappings(dictionary, { binaries, buildIds, flags: this.#converted.mappingFlags });
    this.#strings = convertStrings(dictionary.strings, strings.added, limits.maxSymbolValueLengthBytes);
    this.#numbers = new Uint32Array(dictionary.stacks.count).fill(UNSEEN);
    this.#locationHashes = this.#hashLocations();
    const expectedCount = Math.min(dictionary.stacks.location.length, MAX_EXPECTED_STACKTRACES);
    this.#stacktraces = new PairInterner(expectedCount);
    this.#stacktraces.intern(0, 0);
    this.#stacktraceHashes.append(0);
  }

  /**
   * Converts entry `index` of the dictionary's stack table and returns its stack trace number.
   * Index 0 (the empty stack) is valid even if the table has no entries.
   *
   * @throws {RejectedProfile} if `index` or one of the stack's location indexes is out of range.
   */
  stacktrace(index: number): number {
    if (index >= this.#numbers.length) {
      if (index === 0) return 0;
      throw indexOutOfRange("stack", index, { table: "stack_table", count: this.#dictionary.stacks.count });
    }
    const known = this.#numbers[index]!;
    if (known !== UNSEEN) return known;
    return (this.#numbers[index] = this.#convert(index));
  }

  /** Number of stacks that were truncated to the maximum depth. */
  get truncatedCount(): number {
    return this.#truncatedCount;
  }

  /** Returns a hash of a stack trace's content, independent of the dictionary's order. */
  stacktraceHash(stacktrace: number): number {
    return this.#stacktraceHashes.at(stacktrace);
  }

  #convert(index: number): number {
    const { firstLocation, location } = this.#dictionary.stacks;
    const first = firstLocation[index]!;
    const end = firstLocation[index + 1]!;
    const { start: kept, frameCount } = this.#keptPart(first, end);
    const limit = maxFrameCount(location.length);
    if (this.#frameCount + frameCount > limit) throw malformed(tooManyFrames(limit));
    if (kept > first) this.#truncatedCount++;
    let stacktrace = 0;
    for (let at = end - 1; at >= kept; at--) {
      const number = this.#location(location[at]!);
      if (number !== NO_LOCATION) stacktrace = this.#descend(stacktrace, number);
    }
    return stacktrace;
  }

  /**
   * Determines how much of a stack fits within the depth limit, keeping the frames nearest the
   * root. Inlined calls count as frames.
   */
  #keptPart(first: number, end: number): { start: number; frameCount: number } {
    const { location } = this.#dictionary.stacks;
    let frameCount = 0;
    for (let start = end; start > first; start--) {
      const more = this.#frameCountOf(this.#location(location[start - 1]!));
      if (frameCount + more > this.#maxDepth) return { start, frameCount };
      frameCount += more;
    }
    return { start: first, frameCount };
  }

  #frameCountOf(location: number): number {
    if (location === NO_LOCATION) return 0;
    const { firstLine } = this.#converted.locations;
    return Math.max(1, firstLine[location + 1]! - firstLine[location]!);
  }

  #descend(parent: number, location: number): number {
    const stacktrace = this.#stacktraces.intern(parent, location);
    if (stacktrace === this.#stacktraceHashes.count) {
      this.#frameCount += this.#frameCountOf(location);
      const hash = mix(this.#stacktraceHashes.at(parent), this.#locationHashes[location]!);
      this.#stacktraceHashes.append(finish(hash));
    }
    return stacktrace;
  }

  #location(index: number): number {
    const { numbers } = this.#converted;
    if (index < numbers.length) return numbers[index]!;
    if (index === 0) return NO_LOCATION;
    throw indexOutOfRange("location", index, { table: "location_table", count: numbers.length });
  }

  #hashLocations(): Uint32Array {
    const { offsets, bytes } = this.#strings;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const hashOfString = (index: number): number => hashBytes(view, offsets[index]!, offsets[index + 1]!);
    const functionHashes = Uint32Array.from(this.#functions.name, (name, index) =>
      mix(hashOfString(name), hashOfString(this.#functions.filename[index]!)),
    );
    const mappingHashes = Uint32Array.from(this.#mappings.filename, (name, index) =>
      mix(hashOfString(name), hashOfString(this.#mappings.buildId[index]!)),
    );
    const { locations, lines } = this.#converted;
    return Uint32Array.from(locations.mapping, (mapping, index) => {
      let hash = mix(mappingHashes[mapping]!, locations.addressLow[index]!);
      hash = mix(hash, locations.addressHigh[index]!);
      for (let at = locations.firstLine[index]!; at < locations.firstLine[index + 1]!; at++) {
        hash = mix(mix(hash, functionHashes[lines.functionIndex[at]!]!), lines.line[at]!);
      }
      return finish(hash);
    });
  }

  build(): Symbols {
    const { count, first, second } = this.#stacktraces;
    return {
      strings: this.#strings,
      mappings: this.#mappings,
      functions: this.#functions,
      locations: this.#converted.locations,
      lines: this.#converted.lines,
      stacktraces: { parent: first.subarray(0, count), location: second.subarray(0, count) },
    };
  }
}

/** Returns a mapping's build ID, or an empty string if it has none. */
function buildIdOf({ mappings }: OtlpDictionary, mapping: number, reader: AttributeReader): string {
  const { firstAttribute, attribute } = mappings;
  let text = "";
  let rank = BUILD_ID_KEYS.length;
  for (const index of attribute.subarray(firstAttribute[mapping], firstAttribute[mapping + 1])) {
    const { key = "", value = "" } = reader.tableEntry(index) ?? {};
    const entryRank = BUILD_ID_KEYS.indexOf(key);
    if (entryRank < 0 || entryRank >= rank || value === "") continue;
    rank = entryRank;
    text = value;
  }
  return text;
}

/** Returns the string index of each mapping's file name. */
function binaryNames({ mappings }: OtlpDictionary, strings: StringIndexes): Uint32Array {
  return mappings.filename.map((filename, index) =>
    index === 0 && isFirstMappingEmpty(mappings) ? 0 : strings.required(filename),
  );
}

/**
 * Converts the dictionary's mappings, moving mapping `i` to index `i + 1`. The shift keeps index 0
 * empty, as the output format requires. The dictionary's own mapping 0 is not empty, because we use
 * it to hold the flags for locations that have no mapping.
 */
function convertMappings(
  { mappings }: OtlpDictionary,
  { binaries, buildIds, flags }: { binaries: Uint32Array; buildIds: Uint32Array; flags: Uint8Array },
): MappingColumns {
  const count = flags.length + 1;
  const columns = {
    startLow: new Uint32Array(count),
    startHigh: new Uint32Array(count),
    limitLow: new Uint32Array(count),
    limitHigh: new Uint32Array(count),
    offsetLow: new Uint32Array(count),
    offsetHigh: new Uint32Array(count),
    filename: new Uint32Array(count),
    buildId: new Uint32Array(count),
    flags: new Uint8Array(count),
  };
  columns.flags.set(flags, 1);
  columns.filename.set(binaries, 1);
  columns.buildId.set(buildIds, 1);
  for (let i = 0; i < mappings.count; i++) {
    // Skip the address range of a symbolized mapping. Addresses are needed only for locations that
    // have no functions.
    if (flags[i] !== 0) continue;
    columns.startLow[i + 1] = mappings.startLow[i]!;
    columns.startHigh[i + 1] = mappings.startHigh[i]!;
    columns.limitLow[i + 1] = mappings.limitLow[i]!;
    columns.limitHigh[i + 1] = mappings.limitHigh[i]!;
    columns.offsetLow[i + 1] = mappings.offsetLow[i]!;
    columns.offsetHigh[i + 1] = mappings.offsetHigh[i]!;
  }
  return columns;
}

/**
 * Converts the dictionary's functions, moving function `i` to index `i + 1` because index 0 must be
 * empty, and appends a placeholder function for unknown frames. If a function has no name, we use
 * its system name or file name, so that flame graphs have something to show.
 */
function convertFunctions({ functions, strings }: OtlpDictionary, indexes: StringIndexes): FunctionColumns {
  const count = functions.count + 2;
  const columns = {
    name: new Uint32Array(count),
    systemName: new Uint32Array(count),
    filename: new Uint32Array(count),
    startLine: new Int32Array(count),
  };
  for (let i = 0; i < functions.count; i++) {
    const systemName = indexes.functionName(textIndex(strings, functions.systemName[i]!));
    const filename = textIndex(strings, functions.filename[i]!);
    const symbol = indexes.functionName(indexes.required(functions.name[i]!)) || systemName;
    const name = indexes.demangled(symbol);
    columns.name[i + 1] = name || filename;
    columns.systemName[i + 1] = systemName || (name === symbol ? 0 : symbol);
    columns.filename[i + 1] = filename;
    columns.startLine[i + 1] = functions.startLine[i]!;
  }
  columns.name[count - 1] = indexes.add(UNKNOWN_FRAME);
  return columns;
}
