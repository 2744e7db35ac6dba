import { heap, type Memory, ExactSums } from "@hearth/columns";
import type { ProfileColumns, RowColumns, SampleColumns } from "./profile-columns.ts";
import { sumRowColumns } from "./row-sums.ts";

/**
 * Downsamples each series by summing all its rows in a time bucket into one row. Buckets are
 * `resolutionMs` long and start at multiples of `resolutionMs`. Samples with the same stack trace
 * are added up, and span and trace IDs are always dropped.
 *
 * Each output row takes the latest timestamp, the total duration and the largest period of its
 * input rows, and records how many profiles it stands for. Its profile ID is derived from the input
 * IDs; see `sumRowColumns`.
 *
 * @param columns - the input, which is not modified. Its rows must be unique and sorted by series,
 *   time and profile ID, like the output of `ProfileMerger`.
 * @param memory - where to allocate the new rows and samples. Series and symbols are shared with
 *   `columns`.
 * @returns the summed rows, sorted like the input. Each row has one sample per stack trace, in
 *   stack trace order.
 * @remarks The operation is idempotent. It can also be done in stages, as long as each resolution
 *   divides the next. For example, summing per 5 minutes and then per hour gives the same result as
 *   summing per hour directly, apart from the profile IDs.
 */
export function sumRowsByTime(
  columns: ProfileColumns,
  resolutionMs: number,
  memory: Memory = heap,
): ProfileColumns {
  const { series, rows, symbols } = columns;
  const firstRow = bucketStarts(rows, resolutionMs, memory);
  const { samples, firstSample } = sumSamples(columns, firstRow, memory);
  const target = memory.uint32(rows.count);
  const timeFrom = memory.uint32(firstRow.length - 1);
  for (let to = 0; to < timeFrom.length; to++) {
    target.fill(to, firstRow[to], firstRow[to + 1]);
    timeFrom[to] = firstRow[to + 1]! - 1;
  }
  const periodOf = (row: number): number => Math.floor(rows.timeMs[row]! / resolutionMs);
  const sums = sumRowColumns(columns, { target, timeFrom, periodOf }, memory);
  return {
    series,
    rows: { ...sums, series: seriesOf(rows, firstRow, memory), firstSample },
    samples,
    symbols,
  };
}

/**
 * Returns the row indexes at which a new series or a new time bucket starts. The total row count is
 * appended to mark the end of the last bucket.
 */
function bucketStarts(rows: RowColumns, resolutionMs: number, memory: Memory): Uint32Array {
  const { count, series, timeMs } = rows;
  const starts = memory.uint32(count + 1);
  let buckets = 0;
  let last = 0;
  for (let row = 0; row < count; row++) {
    const bucket = Math.floor(timeMs[row]! / resolutionMs);
    if (row === 0 || bucket !== last || series[row] !== series[row - 1]) starts[buckets++] = row;
    last = bucket;
  }
  starts[buckets] = count;
  return starts.subarray(0, buckets + 1);
}

function seriesOf({ series }: RowColumns, firstRow: Uint32Array, memory: Memory): Uint32Array {
  const count = firstRow.length - 1;
  const summed = memory.uint32(count);
  for (let i = 0; i < count; i++) summed[i] = series[firstRow[i]!]!;
  return summed;
}

/**
 * Sums the samples in each time bucket by stack trace. A bucket's rows are adjacent, so we can
 * process all their samples as one contiguous range.
 */
function sumSamples(
  { rows, samples, symbols }: ProfileColumns,
  firstRow: Uint32Array,
  memory: Memory,
): { samples: SampleColumns; firstSample: Uint32Array } {
  const sums = new StacktraceSums(symbols.stacktraces.parent.length, memory);
  const count = firstRow.length - 1;
  const firstSample = memory.uint32(count + 1);
  for (let to = 0; to < count; to++) {
    const range = { first: rows.firstSample[firstRow[to]!]!, end: rows.firstSample[firstRow[to + 1]!]! };
    firstSample[to + 1] = firstSample[to]! + sums.countDistinct(samples.stacktrace, range);
  }
  const stacktrace = memory.uint32(firstSample[count]!);
  const value = new ExactSums(firstSample[count]!, memory);
  for (let to = 0; to < count; to++) {
    const range = { first: rows.firstSample[firstRow[to]!]!, end: rows.firstSample[firstRow[to + 1]!]! };
    sums.add(samples, range);
    sums.moveTo({ stacktrace, value }, firstSample[to]!);
  }
  return {
    samples: {
      count: firstSample[count]!,
      stacktrace,
      value: { low: value.low, high: value.high },
      spanId: undefined,
      traceId: undefined,
    },
    firstSample,
  };
}

interface Range {
  readonly first: number;
  readonly end: number;
}

/**
 * Sums values by stack trace. Stack trace indexes are dense, so we can use a plain array instead of
 * a hash table.
 */
class StacktraceSums {
  readonly #sums: ExactSums;
  /** The stack traces that have received a value since the last call to `moveTo`. */
  readonly #touched: Uint32Array;
  #touchedCount = 0;
  /**
   * For each stack trace, the last pass in which we saw it. Each call to `countDistinct` or `add`
   * starts a new pass, so we can detect repeats without clearing this array.
   */
  readonly #lastPass: Uint32Array;
  #passCount = 0;

  constructor(stacktraceCount: number, memory: Memory) {
    this.#sums = new ExactSums(stacktraceCount, memory);
    this.#touched = memory.uint32(stacktraceCount);
    this.#lastPass = memory.uint32(stacktraceCount);
  }

  countDistinct(stacktraces: Uint32Array, { first, end }: Range): number {
    const lastPass = this.#lastPass;
    const pass = ++this.#passCount;
    let distinct = 0;
    for (let sample = first; sample < end; sample++) {
      const stacktrace = stacktraces[sample]!;
      if (lastPass[stacktrace] === pass) continue;
      lastPass[stacktrace] = pass;
      distinct++;
    }
    return distinct;
  }

  /** Adds each sample in the range to the running total for its stack trace. */
  add({ stacktrace, value }: SampleColumns, { first, end }: Range): void {
    const { low, high } = value;
    const lastPass = this.#lastPass;
    const pass = ++this.#passCount;
    for (let sample = first; sample < end; sample++) {
      const at = stacktrace[sample]!;
      if (lastPass[at] !== pass) this.#touched[this.#touchedCount++] = at;
      lastPass[at] = pass;
      this.#sums.add(at, low[sample]!, high?.[sample]);
    }
  }

  /**
   * Writes the running totals to the output columns in stack trace order, starting at index `to`,
   * and then resets the totals.
   */
  moveTo({ stacktrace, value }: { stacktrace: Uint32Array; value: ExactSums }, to: number): void {
    const touched = this.#touched.subarray(0, this.#touchedCount).sort();
    stacktrace.set(touched, to);
    for (let i = 0; i < touched.length; i++) {
      const at = touched[i]!;
      value.add(to + i, this.#sums.low[at]!, this.#sums.high?.[at]);
      this.#sums.clear(at);
    }
    this.#touchedCount = 0;
  }
}
