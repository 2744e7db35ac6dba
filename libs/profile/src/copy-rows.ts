import type { Memory, ExactColumn } from "@hearth/columns";
import type { KeptRows } from "./kept-rows.ts";
import type { RowColumns, SampleColumns, SummedCounts } from "./profile-columns.ts";
import { SampleOrder } from "./sample-order.ts";

/** The rows and samples of one input to a merge. */
export interface SampleSource {
  readonly rows: RowColumns;
  /** The samples, whose stack traces are already numbered as in the output. */
  readonly samples: SampleColumns;
}

/** Describes where the rows of a merge come from. */
export interface RowOrder {
  readonly kept: KeptRows;
  /** The rows to copy, as indexes into `kept`, in output order. */
  readonly order: Uint32Array;
  /** Maps each series number in `kept` to its index in the output. */
  readonly rank: Uint32Array;
}

/** Copies rows from several sources into one set of columns. */
export function copyRows(sources: readonly RowColumns[], rowOrder: RowOrder, memory: Memory): RowColumns {
  const { kept, order, rank } = rowOrder;
  const count = order.length;
  const series = memory.uint32(count);
  const timeMs = memory.float64(count);
  const timeRestNanos = memory.uint32(count);
  const profileId = memory.uint8(count * 16);
  const total = new ExactCopy(count, memory);
  const firstSample = memory.uint32(count + 1);
  const period = memory.float64(count);
  const durationNanos = memory.float64(count);
  const firstTimeMs = sources.some((from) => from.firstTimeMs) && memory.float64(count);
  const sender = sources.some((from) => from.sender) && memory.uint32(count);
  const idle = sources.some((from) => from.idle) && memory.float64(count);
  for (let to = 0; to < count; to++) {
    const index = order[to]!;
    const from = sources[kept.source[index]!]!;
    const row = kept.row[index]!;
    series[to] = rank[kept.series[index]!]!;
    timeMs[to] = from.timeMs[row]!;
    if (firstTimeMs) firstTimeMs[to] = (from.firstTimeMs ?? from.timeMs)[row]!;
    timeRestNanos[to] = from.timeRestNanos[row]!;
    for (let i = 0; i < 16; i++) profileId[to * 16 + i] = from.profileId[row * 16 + i]!;
    total.copy(to, from.total, row);
    firstSample[to + 1] = firstSample[to]! + from.firstSample[row + 1]! - from.firstSample[row]!;
    period[to] = from.period[row]!;
    durationNanos[to] = from.durationNanos[row]!;
    if (sender) sender[to] = from.sender?.[row] ?? 0;
    if (idle) idle[to] = from.idle?.[row] ?? 0;
  }
  return {
    count,
    series,
    timeMs,
    timeRestNanos,
    profileId,
    total: total.column(),
    firstSample,
    period,
    durationNanos,
    ...(sender && { sender }),
    ...(idle && { idle }),
    ...(firstTimeMs && { firstTimeMs }),
    ...(sources.some(({ summed }) => summed) && { summed: copyCounts(sources, rowOrder, memory) }),
  };
}

/**
 * Copies the samples of rows from several sources into one set of columns.
 *
 * @param rows - the result of {@link copyRows} for the same sources and order.
 */
export function copySamples(
  sources: readonly SampleSource[],
  { kept, order }: RowOrder,
  rows: RowColumns,
  memory: Memory,
): SampleColumns {
  const samples = new SampleCopy(rows.firstSample[rows.count]!, sources, memory);
  for (let to = 0; to < rows.count; to++) {
    const index = order[to]!;
    samples.copyRow(sources[kept.source[index]!]!, kept.row[index]!, rows.firstSample[to]!);
  }
  return samples.columns();
}

function copyCounts(sources: readonly RowColumns[], { kept, order }: RowOrder, memory: Memory): SummedCounts {
  const rowProfiles = memory.uint32(order.length);
  const setProfiles = memory.uint32(order.length);
  for (const [to, index] of order.entries()) {
    const { summed } = sources[kept.source[index]!]!;
    rowProfiles[to] = summed?.rowProfiles[kept.row[index]!] ?? 1;
    setProfiles[to] = summed?.setProfiles[kept.row[index]!] ?? 1;
  }
  return { rowProfiles, setProfiles };
}

/**
 * Copies samples one row at a time. Each row's samples are sorted by stack trace, because a sorted
 * column takes less space to store.
 */
class SampleCopy {
  readonly #count: number;
  readonly #stacktrace: Uint32Array;
  readonly #value: ExactCopy;
  readonly #spanId: Uint8Array | undefined;
  readonly #traceId: Uint8Array | undefined;
  readonly #order: SampleOrder;

  constructor(count: number, sources: readonly SampleSource[], memory: Memory) {
    this.#count = count;
    this.#stacktrace = memory.uint32(count);
    this.#value = new ExactCopy(count, memory);
    this.#spanId = sources.some(({ samples }) => samples.spanId) ? memory.uint8(count * 8) : undefined;
    this.#traceId = sources.some(({ samples }) => samples.traceId) ? memory.uint8(count * 16) : undefined;
    this.#order = new SampleOrder(memory);
  }

  copyRow({ rows, samples }: SampleSource, row: number, to: number): void {
    const first = rows.firstSample[row]!;
    const end = rows.firstSample[row + 1]!;
    if (isAscending(samples.stacktrace, first, end)) this.#copyInOrder(samples, first, end, to);
    else this.#copySorted(samples, first, end, to);
  }

  columns(): SampleColumns {
    return {
      count: this.#count,
      stacktrace: this.#stacktrace,
      value: this.#value.column(),
      spanId: this.#spanId,
      traceId: this.#traceId,
    };
  }

  #copyInOrder(samples: SampleColumns, first: number, end: number, to: number): void {
    this.#stacktrace.set(samples.stacktrace.subarray(first, end), to);
    this.#value.copyRange(to, samples.value, first, end);
    if (samples.spanId) this.#spanId?.set(samples.spanId.subarray(first * 8, end * 8), to * 8);
    if (samples.traceId) this.#traceId?.set(samples.traceId.subarray(first * 16, end * 16), to * 16);
  }

  #copySorted(samples: SampleColumns, first: number, end: number, to: number): void {
    const numbers = samples.stacktrace.subarray(first, end);
    const order = this.#order.of(numbers);
    for (let i = 0; i < order.length; i++) {
      const position = order[i]!;
      this.#stacktrace[to + i] = numbers[position]!;
      this.#value.copy(to + i, samples.value, first + position);
    }
    if (samples.spanId) copyIds(samples.spanId, first, { to: this.#spanId!, at: to, order, width: 8 });
    if (samples.traceId) copyIds(samples.traceId, first, { to: this.#traceId!, at: to, order, width: 16 });
  }
}

function isAscending(numbers: Uint32Array, first: number, end: number): boolean {
  for (let i = first + 1; i < end; i++) if (numbers[i]! < numbers[i - 1]!) return false;
  return true;
}

function copyIds(
  from: Uint8Array,
  first: number,
  { to, at, order, width }: { to: Uint8Array; at: number; order: Uint32Array; width: number },
): void {
  for (let i = 0; i < order.length; i++) {
    const source = (first + order[i]!) * width;
    for (let byte = 0; byte < width; byte++) to[(at + i) * width + byte] = from[source + byte]!;
  }
}

/**
 * Builds an `ExactColumn` by copying values from other columns. The `high` array is allocated only
 * when a value is large enough to need it.
 */
class ExactCopy {
  readonly #low: Float64Array;
  readonly #memory: Memory;
  #high: Float64Array | undefined;

  constructor(count: number, memory: Memory) {
    this.#memory = memory;
    this.#low = memory.float64(count);
  }

  copy(to: number, from: ExactColumn, at: number): void {
    this.#low[to] = from.low[at]!;
    if (from.high) this.#setHigh(to, from.high[at]!);
  }

  copyRange(to: number, from: ExactColumn, first: number, end: number): void {
    this.#low.set(from.low.subarray(first, end), to);
    if (!from.high) return;
    for (let at = first; at < end; at++) this.#setHigh(to + at - first, from.high[at]!);
  }

  column(): ExactColumn {
    return { low: this.#low, high: this.#high };
  }

  #setHigh(to: number, high: number): void {
    if (high === 0) return;
    this.#high ??= this.#memory.float64(this.#low.length);
    this.#high[to] = high;
  }
}
