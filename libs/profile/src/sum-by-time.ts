import { grown, heap, type Memory, ExactSums } from "@hearth/columns";
import { labelValue } from "@hearth/labels";
import { MAX_EFFECTIVE_DURATION_MS } from "./cadence.ts";
import { DurationInferrer } from "./duration-inferrer.ts";
import { Intervals } from "./intervals.ts";
import {
  compareProfiles,
  type ProfileRows,
  type RowColumns,
  type SampleColumns,
  type SamplePage,
} from "./profile-columns.ts";
import { profilesInRow } from "./profile-counter.ts";
import { STAMPS_END } from "./sender.ts";
import { sumRowColumns } from "./sum-rows.ts";

export interface TimeSumSettings {
  readonly resolutionMs: number;
  readonly stacktraceCount: number;
  /** The number of input values that may be buffered at a time. */
  readonly batchValues: number;
}

/**
 * Downsamples each series by summing all its rows in a time bucket into one row. Buckets are
 * `resolutionMs` long and start at multiples of `resolutionMs`. Samples with the same stack trace
 * are added up, and span and trace IDs are always dropped.
 *
 * Each output row takes the first and the latest timestamp of its input rows, their largest period,
 * and the sum of the times that they cover as its duration. It records how many
 * profiles it stands for. Its profile ID is derived from the input IDs; see `sumRowColumns`.
 *
 * A busy service has too many values in a bucket to buffer them all. So the caller goes through the
 * {@link batches}: it adds the samples of a batch's rows in any order, and then takes their sums.
 *
 * @remarks The operation is idempotent. It can also be done in stages, as long as each resolution
 *   divides the next. For example, summing per 5 minutes and then per hour gives the same result as
 *   summing per hour directly, apart from the profile IDs.
 */
export class TimeSums {
  /** The output rows, sorted like the input. `firstSample` is valid only for the latest page. */
  readonly rows: RowColumns;
  readonly #input: RowColumns;
  readonly #batchValues: number;
  /** The first input row of each output row, followed by the number of input rows. */
  readonly #firstRow: Uint32Array;
  /** The output row of each input row. */
  readonly #target: Uint32Array;
  /**
   * The input of a batch's first output row is added here directly, without being buffered, so it
   * can have any size.
   */
  readonly #sums: StacktraceSums;
  /** The other output rows of the batch, and the range of `#buffer` that has their input. */
  readonly #waiting = new Map<number, { readonly first: number; end: number }>();
  readonly #buffer: { stacktrace: Uint32Array; value: { low: Float64Array; high: Float64Array | undefined } };
  #firstOfBatch = 0;

  /** @param input - its rows must be unique, and sorted by series, time and profile ID. */
  constructor(input: ProfileRows, settings: TimeSumSettings, memory: Memory = heap) {
    const { resolutionMs, stacktraceCount, batchValues } = settings;
    const rows = (this.#input = input.rows);
    const firstRow = (this.#firstRow = bucketStarts(rows, resolutionMs, memory));
    const target = (this.#target = memory.uint32(rows.count));
    const timeFrom = memory.uint32(firstRow.length - 1);
    for (let to = 0; to < timeFrom.length; to++) {
      target.fill(to, firstRow[to], firstRow[to + 1]);
      timeFrom[to] = firstRow[to + 1]! - 1;
    }
    const firstTimeMs = memory.float64(timeFrom.length).fill(Infinity);
    for (let row = 0; row < rows.count; row++)
      firstTimeMs[target[row]!] = Math.min(
        firstTimeMs[target[row]!]!,
        (rows.firstTimeMs ?? rows.timeMs)[row]!,
      );
    const periodOf = (row: number): number => Math.floor(rows.timeMs[row]! / resolutionMs);
    const withDurations = {
      series: input.series,
      rows: { ...rows, durationNanos: effectiveDurations(input, memory) },
    };
    const sums = sumRowColumns(withDurations, { target, timeFrom, periodOf }, memory);
    const series = timeFrom.map((row) => rows.series[row]!);
    const sender = timeFrom.map((row) => (rows.sender?.[row] ?? 0) & STAMPS_END);
    this.rows = {
      ...sums,
      ...(sender.some(Boolean) && { sender }),
      series,
      firstTimeMs,
      firstSample: memory.uint32(firstRow.length),
    };
    this.#sums = new StacktraceSums(stacktraceCount, memory);
    const count = (this.#batchValues = Math.min(batchValues, rows.firstSample[rows.count]!));
    this.#buffer = {
      stacktrace: memory.uint32(count),
      value: { low: memory.float64(count), high: undefined },
    };
  }

  /** Yields the input rows of one batch after another, in order of time. */
  *batches(): Generator<number[]> {
    const { firstSample } = this.#input;
    const order = this.rows.series
      .map((_, row) => row)
      .sort((a, b) => compareProfiles(this.rows, a, b) || a - b);
    let inputs: number[] = [];
    let bufferedCount = 0;
    for (const output of order) {
      const [first, end] = [this.#firstRow[output]!, this.#firstRow[output + 1]!];
      const count = firstSample[end]! - firstSample[first]!;
      if (inputs.length > 0 && bufferedCount + count <= this.#batchValues) {
        this.#waiting.set(output, { first: bufferedCount, end: bufferedCount });
        bufferedCount += count;
      } else {
        if (inputs.length > 0) yield inputs;
        [inputs, bufferedCount, this.#firstOfBatch] = [[], 0, output];
      }
      for (let row = first; row < end; row++) inputs.push(row);
    }
    if (inputs.length > 0) yield inputs;
  }

  /** Adds an input row of the current batch, whose samples start at index `first`. */
  add(row: number, samples: SampleColumns, first: number): void {
    const end = first + this.#input.firstSample[row + 1]! - this.#input.firstSample[row]!;
    const range = this.#waiting.get(this.#target[row]!);
    if (!range) return this.#sums.add(samples, { first, end });
    const { stacktrace, value } = this.#buffer;
    const { low, high } = samples.value;
    stacktrace.set(samples.stacktrace.subarray(first, end), range.end);
    value.low.set(low.subarray(first, end), range.end);
    if (high) (value.high ??= new Float64Array(this.#batchValues)).set(high.subarray(first, end), range.end);
    range.end += end - first;
  }

  /** Ends the batch, and yields a page for each of its output rows. Each overwrites the last. */
  *take(): Generator<SamplePage> {
    yield this.#pageOf(this.#firstOfBatch);
    for (const [output, range] of this.#waiting) {
      this.#sums.add(this.#buffer, range);
      yield this.#pageOf(output);
    }
    this.#waiting.clear();
    this.#buffer.value.high = undefined;
  }

  #pageOf(output: number): SamplePage {
    const samples = this.#sums.take();
    this.rows.firstSample.set([0, samples.count], output);
    return { rows: this.rows, selected: Uint32Array.of(output), samples };
  }
}

/**
 * Returns the time that each row covers, in nanoseconds. We must infer it before summing: without
 * the individual timestamps, four profiled processes look like one that uploads four times as
 * often.
 */
function effectiveDurations({ series, rows }: ProfileRows, memory: Memory): Float64Array {
  const types = series.map(({ labels }) => labelValue(labels, "__profile_type__"));
  const dataset = { rows, types, fingerprints: series.map(({ fingerprint }) => fingerprint) };
  const toInfer = new Intervals(dataset).rowsToInfer(rows.series.map((_, row) => row));
  const inferredMs = new DurationInferrer().add(dataset, toInfer).infer(dataset, toInfer);
  const durationNanos = memory.float64(rows.count);
  for (let row = 0; row < rows.count; row++) {
    const factor = 1e6 * profilesInRow(rows, row);
    durationNanos[row] =
      factor * inferredMs[row]! || Math.min(rows.durationNanos[row]!, factor * MAX_EFFECTIVE_DURATION_MS);
  }
  return durationNanos;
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

interface Range {
  readonly first: number;
  readonly end: number;
}

/** Sums values by stack trace. Their indexes are dense, so an array replaces a hash table. */
class StacktraceSums {
  readonly #sums: ExactSums;
  /** The stack traces that have received a value since the last call to `take`. */
  readonly #touched: Uint32Array;
  #touchedCount = 0;
  readonly #isTouched: Uint8Array;
  #output: Float64Array = new Float64Array();

  constructor(stacktraceCount: number, memory: Memory) {
    this.#sums = new ExactSums(stacktraceCount, memory);
    this.#touched = memory.uint32(stacktraceCount);
    this.#isTouched = memory.uint8(stacktraceCount);
  }

  /** Adds each sample in the range to the running total for its stack trace. */
  add({ stacktrace, value }: Pick<SampleColumns, "stacktrace" | "value">, { first, end }: Range): void {
    const { low, high } = value;
    const isTouched = this.#isTouched;
    for (let sample = first; sample < end; sample++) {
      const at = stacktrace[sample]!;
      if (isTouched[at] === 0) this.#touched[this.#touchedCount++] = at;
      isTouched[at] = 1;
      this.#sums.add(at, low[sample]!, high?.[sample]);
    }
  }

  /** Returns the running totals in order of their stack traces, and resets them. */
  take(): SampleColumns {
    const count = this.#touchedCount;
    const stacktrace = this.#touched.subarray(0, count).sort();
    const low = (this.#output = grown(this.#output, count)).subarray(0, count);
    const high = this.#sums.high && new Float64Array(count);
    for (let i = 0; i < count; i++) {
      const at = stacktrace[i]!;
      low[i] = this.#sums.low[at]!;
      if (high) high[i] = this.#sums.high[at]!;
      this.#sums.clear(at);
      this.#isTouched[at] = 0;
    }
    this.#touchedCount = 0;
    return { count, stacktrace, value: { low, high }, spanId: undefined, traceId: undefined };
  }
}
