import { heap, type Memory } from "@hearth/columns";

import type { Symbols } from "./columns.ts";
import { FunctionTable } from "./function-table.ts";
import { LocationTable, type SourceLocations } from "./location-table.ts";
import { MappingTable } from "./mapping-table.ts";
import { StacktraceTable } from "./stacktrace-table.ts";
import { StringInterner } from "./string-interner.ts";

/**
 * Merges the symbols of many profiles or blocks. It deduplicates strings, functions, mappings,
 * locations and stack traces, and keeps only the symbols used by the requested stack traces.
 * Indexes are assigned in order of arrival, so merging the same inputs in the same order always
 * produces the same output.
 */
export class SymbolsBuilder {
  readonly strings: StringInterner;
  readonly #scratch: Memory;
  readonly #functions: FunctionTable;
  readonly #mappings: MappingTable;
  readonly #locations: LocationTable;
  readonly #stacktraces: StacktraceTable;

  /** @param scratch - the allocator for the temporary arrays and the result of each merge. */
  constructor(memory: Memory = heap, scratch: Memory = memory) {
    this.#scratch = scratch;
    this.strings = new StringInterner(memory);
    this.#functions = new FunctionTable(memory);
    this.#mappings = new MappingTable(memory);
    this.#locations = new LocationTable(memory);
    this.#stacktraces = new StacktraceTable(memory);
  }

  get stacktraceCount(): number {
    return this.#stacktraces.count;
  }

  get locationCount(): number {
    return this.#locations.count;
  }

  /**
   * Adds the given stack traces, along with all symbols that they refer to.
   *
   * @param symbols - the source symbols, which must have passed `checkSymbols`.
   * @param used - indexes into `symbols.stacktraces`. They may be in any order and may repeat.
   *   By default, all stack traces are added.
   * @returns the new index of each stack trace in `symbols`. Stack traces that were left out map to
   *   {@link NOT_MERGED}.
   */
  merge(symbols: Symbols, used?: Uint32Array): Uint32Array {
    const { parent } = symbols.stacktraces;
    const wanted = used
      ? withAncestors(parent, used, this.#scratch)
      : this.#scratch.uint8(parent.length).fill(1);
    const merge = new SymbolsMerge(
      symbols,
      {
        strings: this.strings,
        functions: this.#functions,
        mappings: this.#mappings,
        locations: this.#locations,
      },
      this.#scratch,
    );
    const locations = merge.mergeLocations(wanted);
    const remap = unmapped(parent.length, this.#scratch);
    const { count: locationCount } = this.#locations;
    this.#stacktraces.internAll(symbols.stacktraces, wanted, { locations, locationCount }, remap);
    return remap;
  }

  /** Returns a copy of all merged symbols. */
  build(): Symbols {
    const { strings: _, ...views } = this.view();
    return { ...copyColumns(views), strings: this.strings.build() };
  }

  /** Returns all merged symbols without copying them. They are valid until the next merge. */
  view(): Symbols {
    return {
      strings: this.strings.view(),
      mappings: this.#mappings.build(),
      functions: this.#functions.view(),
      ...this.#locations.view(),
      stacktraces: this.#stacktraces.view(),
    };
  }
}

type Tables = Omit<Symbols, "strings">;

/** Copies all columns that still share memory with the builder. */
function copyColumns({ mappings, functions, locations, lines, stacktraces }: Tables): Tables {
  return {
    mappings,
    functions: copied(functions),
    locations: copied(locations),
    lines: copied(lines),
    stacktraces: copied(stacktraces),
  };
}

function copied<T extends object>(columns: T): T {
  const entries = Object.entries(columns as Record<string, Uint32Array>);
  return Object.fromEntries(entries.map(([name, column]) => [name, column.slice()])) as T;
}

/** Returns one flag per stack trace, which is 1 for those in `used` and for their ancestors. */
export function withAncestors(parent: Uint32Array, used: Uint32Array, memory: Memory = heap): Uint8Array {
  const wanted = memory.uint8(parent.length);
  wanted[0] = 1;
  for (let i = 0; i < used.length; i++) {
    for (let at = used[i]!; wanted[at] === 0; at = parent[at]!) wanted[at] = 1;
  }
  return wanted;
}

/**
 * A sentinel index for entries that were not merged. It cannot collide with a real index, because
 * no table ever grows that large.
 */
export const NOT_MERGED = 0xffffffff;

export interface SymbolTables {
  readonly strings: StringInterner;
  readonly functions: FunctionTable;
  readonly mappings: MappingTable;
  readonly locations: LocationTable;
}

/** One flag for each string, function and location in the source: 1 if it must be merged. */
interface Wanted {
  readonly strings: Uint8Array;
  readonly functions: Uint8Array;
  readonly locations: Uint8Array;
}

/**
 * Merges one set of source symbols into the target tables, in two steps:
 *
 * 1. Look up the symbols that the target already has. When the blocks come from the same program,
 *    this step finds nearly all symbols. For speed, we scan one source table at a time.
 * 2. Add the missing symbols in the order in which the stack traces refer to them, so that adjacent
 *    frames end up next to each other in the tables.
 */
class SymbolsMerge {
  readonly #from: Symbols;
  readonly #into: SymbolTables;
  readonly #memory: Memory;
  readonly #stringMap: Uint32Array;
  readonly #functionMap: Uint32Array;
  readonly #mappingMap: Uint32Array;
  readonly #locationMap: Uint32Array;
  readonly #source: SourceLocations;

  constructor(from: Symbols, into: SymbolTables, memory: Memory) {
    this.#from = from;
    this.#into = into;
    this.#memory = memory;
    this.#stringMap = unmapped(from.strings.offsets.length - 1, memory);
    this.#functionMap = unmapped(from.functions.name.length, memory);
    this.#mappingMap = unmapped(from.mappings.filename.length, memory);
    this.#locationMap = unmapped(from.locations.mapping.length, memory);
    this.#source = {
      locations: from.locations,
      lines: from.lines,
      mappingMap: this.#mappingMap,
      functionMap: this.#functionMap,
    };
  }

  /**
   * Merges the locations used by the wanted stack traces.
   *
   * @param wanted - one flag per source stack trace, set to 1 if its location is needed.
   * @returns an array that maps each source location to its index in the target.
   */
  mergeLocations(wanted: Uint8Array): Uint32Array {
    if (this.#into.locations.count > 1) this.#find(this.#wantedBy(wanted));
    this.#addMissing(wanted);
    return this.#locationMap;
  }

  #wantedBy(stacktraces: Uint8Array): Wanted {
    const { location } = this.#from.stacktraces;
    const { firstLine } = this.#from.locations;
    const { functionIndex } = this.#from.lines;
    const { name, systemName, filename } = this.#from.functions;
    const locations = this.#memory.uint8(this.#locationMap.length);
    const functions = this.#memory.uint8(this.#functionMap.length);
    const strings = this.#memory.uint8(this.#stringMap.length);
    for (let i = 1; i < stacktraces.length; i++) if (stacktraces[i] === 1) locations[location[i]!] = 1;
    for (let i = 1; i < locations.length; i++) {
      if (locations[i] === 0) continue;
      for (let line = firstLine[i]!; line < firstLine[i + 1]!; line++) functions[functionIndex[line]!] = 1;
    }
    for (let i = 1; i < functions.length; i++) {
      if (functions[i] === 0) continue;
      strings[name[i]!] = 1;
      strings[systemName[i]!] = 1;
      strings[filename[i]!] = 1;
    }
    return { locations, functions, strings };
  }

  /**
   * Looks up the wanted strings, functions and locations in the target tables, but does not add any
   * that are missing. Mappings, in contrast, are added right away, because there are so few of
   * them.
   */
  #find(wanted: Wanted): void {
    const { strings, functions, locations } = this.#from;
    this.#into.strings.findAll(strings, wanted.strings, this.#stringMap);
    const source = { functions, stringMap: this.#stringMap };
    this.#into.functions.findAll(source, wanted.functions, this.#functionMap);
    for (let i = 1; i < wanted.locations.length; i++) {
      if (wanted.locations[i] === 1) this.#addMapping(locations.mapping[i]!);
    }
    this.#into.locations.findAll(this.#source, wanted.locations, this.#locationMap);
  }

  /**
   * Adds any locations in the wanted stack traces that are missing from the target. Also adds the
   * functions, mappings and strings that those locations refer to.
   */
  #addMissing(wanted: Uint8Array): void {
    const { location } = this.#from.stacktraces;
    const map = this.#locationMap;
    for (let i = 1; i < wanted.length; i++) {
      if (wanted[i] === 1 && map[location[i]!] === NOT_MERGED) this.#addLocation(location[i]!);
    }
  }

  #addLocation(index: number): void {
    const { locations, lines } = this.#from;
    const end = locations.firstLine[index + 1]!;
    for (let line = locations.firstLine[index]!; line < end; line++)
      this.#addFunction(lines.functionIndex[line]!);
    this.#addMapping(locations.mapping[index]!);
    this.#locationMap[index] = this.#into.locations.intern(this.#source, index);
  }

  #addFunction(index: number): void {
    if (this.#functionMap[index] !== NOT_MERGED) return;
    const { name, systemName, filename } = this.#from.functions;
    this.#addString(name[index]!);
    this.#addString(systemName[index]!);
    this.#addString(filename[index]!);
    const source = { functions: this.#from.functions, stringMap: this.#stringMap };
    this.#functionMap[index] = this.#into.functions.intern(source, index);
  }

  #addMapping(index: number): void {
    if (this.#mappingMap[index] !== NOT_MERGED) return;
    const { mappings } = this.#from;
    this.#mappingMap[index] = this.#into.mappings.intern(
      mappings,
      index,
      this.#addString(mappings.filename[index]!),
      this.#addString(mappings.buildId[index]!),
    );
  }

  #addString(index: number): number {
    const known = this.#stringMap[index]!;
    if (known !== NOT_MERGED) return known;
    const { bytes, offsets } = this.#from.strings;
    return (this.#stringMap[index] = this.#into.strings.intern(bytes, offsets[index]!, offsets[index + 1]!));
  }
}

/**
 * Creates a map from source indexes to target indexes, initially filled with {@link NOT_MERGED}.
 * The exception is index 0, which maps to 0 because all tables reserve that index for the empty
 * entry.
 */
function unmapped(count: number, memory: Memory): Uint32Array {
  const map = memory.uint32(count).fill(NOT_MERGED);
  map[0] = 0;
  return map;
}
