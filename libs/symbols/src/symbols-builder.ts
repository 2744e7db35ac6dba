import { heap, type Memory } from "@hearth/columns";
import type { Symbols } from "./columns.ts";
import { FunctionTable } from "./function-table.ts";
import { LocationTable } from "./location-table.ts";
import { MappingTable } from "./mapping-table.ts";
import { StacktraceTable } from "./stacktrace-table.ts";
import { StringInterner } from "./string-interner.ts";
import { SymbolsMerge, unmapped } from "./symbols-merge.ts";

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
