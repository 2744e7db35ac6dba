import { ExactSums } from "@hearth/columns";
import { encodeProfileColumns, type ProfileColumns, type SampleColumns } from "@hearth/profile";
import { pickSymbols, SymbolsBuilder, type Symbols } from "@hearth/symbols";
import type { SampleSums } from "./sample-sums.ts";

/**
 * A symbol table shared by all datasets that a worker thread reads. Each dataset's stack traces are
 * merged into the table only once. After that, queries can sum samples by stack trace index without
 * looking at any symbols.
 */
export class SharedSymbols {
  /**
   * A number that identifies this table in cache keys. The keys must include it because a stack
   * trace index is valid only in the table that assigned it.
   */
  readonly id: number;
  readonly #builder = new SymbolsBuilder();
  #view: Symbols | undefined;

  constructor(id: number) {
    this.id = id;
  }

  /** Number of stack traces. */
  get count(): number {
    return this.#builder.stacktraceCount;
  }

  /** The estimated memory usage of the table. */
  get sizeBytes(): number {
    return this.#builder.strings.sizeBytes + this.#builder.locationCount * 64 + this.count * 16;
  }

  /**
   * Merges `symbols` into this table. Returns an array that maps each input stack trace to its
   * index in this table.
   */
  merge(symbols: Symbols): Uint32Array {
    const all = new Uint32Array(symbols.stacktraces.parent.length);
    for (let i = 0; i < all.length; i++) all[i] = i;
    this.#view = undefined;
    return this.#builder.merge(symbols, all);
  }

  /** Returns all symbols without copying them. The result is valid until the next merge. */
  view(): Symbols {
    return (this.#view ??= this.#builder.view());
  }

  /**
   * Encodes `sums` as profile columns with a single row. The output contains only the stack traces
   * whose sum is nonzero, along with the symbols that they use.
   *
   * @param sums - the sum for each stack trace in this table.
   */
  encode({ low, high }: SampleSums): Uint8Array {
    const used = nonZeroEntries(low, high);
    const { symbols, remap } = pickSymbols(this.view(), used);
    const value = { low: picked(low, used), high: high && picked(high, used) };
    return encodeProfileColumns(oneRow(symbols, { stacktrace: picked(remap, used), value }));
  }
}

/** Returns the indexes of the nonzero values, in ascending order. */
function nonZeroEntries(low: Float64Array, high: Float64Array | undefined): Uint32Array {
  const entries = new Uint32Array(low.length);
  let count = 0;
  for (let i = 0; i < low.length; i++) {
    if (low[i] !== 0 || (high !== undefined && high[i] !== 0)) entries[count++] = i;
  }
  return entries.subarray(0, count);
}

function picked<C extends Uint32Array | Float64Array>(column: C, entries: Uint32Array): C {
  const own = new (column.constructor as new (length: number) => C)(entries.length);
  for (let i = 0; i < entries.length; i++) own[i] = column[entries[i]!]!;
  return own;
}

/**
 * Wraps the samples in a `ProfileColumns` object with a single row. The row has no labels and no
 * timestamp.
 */
function oneRow(
  symbols: Symbols,
  { stacktrace, value }: Pick<SampleColumns, "stacktrace" | "value">,
): ProfileColumns {
  const total = new ExactSums(1);
  for (let i = 0; i < stacktrace.length; i++) total.add(0, value.low[i]!, value.high?.[i]);
  return {
    series: [{ labels: [], fingerprint: 0n }],
    rows: {
      count: 1,
      series: new Uint32Array(1),
      timeMs: new Float64Array(1),
      timeRestNanos: new Uint32Array(1),
      profileId: new Uint8Array(16),
      total,
      firstSample: Uint32Array.of(0, stacktrace.length),
      period: new Float64Array(1),
      durationNanos: new Float64Array(1),
    },
    samples: { count: stacktrace.length, stacktrace, value, spanId: undefined, traceId: undefined },
    symbols,
  };
}
