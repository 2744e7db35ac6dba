import { copied, heap, type ExactColumn, type Memory } from "@hearth/columns";
import { SymbolsBuilder } from "@hearth/symbols";
import { copySamples, type SampleSource } from "./copy-rows.ts";
import type { ProfileColumns, RowColumns, SampleColumns } from "./profile-columns.ts";
import { RowMerger } from "./row-merger.ts";

/** Rows to leave out of a merge. */
export interface ExcludedRows {
  /** One flag per row, which is 1 if the row is excluded. */
  readonly isExcluded: Uint8Array;
  readonly count: number;
}

/**
 * Merges profiles from one service into a single set of columns. It is used both to build segments
 * and to aggregate pushes. In the result, series are sorted by their labels, and rows are sorted by
 * series, time and profile ID. A row is one profile of one series. If several rows have the same
 * sort key, only the first is kept.
 */
export class ProfileMerger {
  readonly #memory: Memory;
  readonly #scratch: Memory;
  readonly #rows: RowMerger;
  readonly #symbols: SymbolsBuilder;
  readonly #sources: SampleSource[] = [];
  #droppedRows = 0;

  /**
   * Creates a merger that allocates the merged columns from `memory`.
   *
   * @param scratch - memory that is only needed during a call to {@link add}. The caller may reuse
   *   it between calls, so that a merge of hundreds of inputs doesn't pile up their leftovers.
   */
  constructor(memory: Memory = heap, scratch: Memory = memory) {
    this.#memory = memory;
    this.#scratch = scratch;
    this.#rows = new RowMerger(memory);
    this.#symbols = new SymbolsBuilder(memory, scratch);
  }

  /** Merges `parts` in one go. */
  static merge(parts: readonly ProfileColumns[], memory: Memory = heap): ProfileColumns {
    const merger = new ProfileMerger(memory);
    for (const part of parts) merger.add(part);
    return merger.build();
  }

  /** The number of rows that were dropped as duplicates from retried pushes. */
  get droppedRows(): number {
    return this.#droppedRows;
  }

  get rowCount(): number {
    return this.#rows.rowCount;
  }

  /**
   * Adds the rows of `columns` to the merge. The merger copies what it needs, so the memory of
   * `columns` can be freed or reused afterwards.
   *
   * @param columns - validated columns, such as the result of `decodeProfileColumns`.
   * @param excluded - rows to leave out, if any. Series and symbols that are used only by these
   *   rows are left out too.
   * @returns the indexes of the rows that were kept, in ascending order.
   */
  add(columns: ProfileColumns, excluded?: ExcludedRows): Uint32Array {
    const rows = copyOfRows(columns.rows, this.#memory);
    const kept = this.#rows.add({ series: columns.series, rows }, excluded?.isExcluded);
    this.#droppedRows += rows.count - kept.length - (excluded?.count ?? 0);
    const numbers = this.#symbols.merge(columns.symbols, usedStacktraces(columns, kept, this.#scratch));
    this.#sources.push({ rows, samples: renumberedSamples(columns.samples, numbers, this.#memory) });
    return kept;
  }

  /**
   * Returns the merged columns. Their symbols share memory with the merger, so they are only valid
   * until the next call to {@link add}.
   */
  build(): ProfileColumns {
    const { series, rows, rowOrder } = this.#rows.build();
    const samples = copySamples(this.#sources, rowOrder, rows, this.#memory);
    return { series, rows, samples, symbols: this.#symbols.view() };
  }
}

/** Returns the stack traces of all samples in the kept rows. */
function usedStacktraces({ rows, samples }: ProfileColumns, kept: Uint32Array, memory: Memory): Uint32Array {
  if (kept.length === rows.count) return samples.stacktrace;
  const used = memory.uint32(samples.count);
  let count = 0;
  for (const row of kept) {
    const own = samples.stacktrace.subarray(rows.firstSample[row], rows.firstSample[row + 1]);
    used.set(own, count);
    count += own.length;
  }
  return used.subarray(0, count);
}

/** Returns rows that share no memory with the given ones. */
export function copyOfRows(rows: RowColumns, memory: Memory): RowColumns {
  const { sender, idle, summed, firstTimeMs } = rows;
  return {
    count: rows.count,
    series: copied(rows.series, memory),
    timeMs: copied(rows.timeMs, memory),
    timeRestNanos: copied(rows.timeRestNanos, memory),
    profileId: copied(rows.profileId, memory),
    total: copyOfExact(rows.total, memory),
    firstSample: copied(rows.firstSample, memory),
    period: copied(rows.period, memory),
    durationNanos: copied(rows.durationNanos, memory),
    ...(sender && { sender: copied(sender, memory) }),
    ...(idle && { idle: copied(idle, memory) }),
    ...(firstTimeMs && { firstTimeMs: copied(firstTimeMs, memory) }),
    ...(summed && {
      summed: {
        rowProfiles: copied(summed.rowProfiles, memory),
        setProfiles: copied(summed.setProfiles, memory),
      },
    }),
  };
}

/** Copies samples, and replaces each stack trace by its entry in `numbers`. */
function renumberedSamples(samples: SampleColumns, numbers: Uint32Array, memory: Memory): SampleColumns {
  const { count, stacktrace: own, spanId, traceId } = samples;
  const stacktrace = memory.uint32(count);
  for (let i = 0; i < count; i++) stacktrace[i] = numbers[own[i]!]!;
  return {
    count,
    stacktrace,
    value: copyOfExact(samples.value, memory),
    spanId: spanId && copied(spanId, memory),
    traceId: traceId && copied(traceId, memory),
  };
}

function copyOfExact({ low, high }: ExactColumn, memory: Memory): ExactColumn {
  return { low: copied(low, memory), high: high && copied(high, memory) };
}
