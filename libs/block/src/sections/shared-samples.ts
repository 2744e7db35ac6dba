import { heap, type Memory, type ExactColumn } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import { finish, mix, SlotTable } from "@hearth/symbols";

/*
 * Rows can share samples. The sample types of a profile usually have the same stack traces, and
 * often their values are multiples of each other: 3 samples at 10 ms each are 30 ms of CPU time. A
 * row can therefore refer to an earlier row for its stack traces. It can do so for its values too,
 * if both rows have the same values after division by their units. The unit of a row is the
 * greatest common divisor of its values. Shared data is stored as zeros, which take almost no space
 * after compression.
 */

/** Records which rows reuse the stack traces or values of an earlier row. */
export interface SampleSharing {
  /**
   * For each row, the distance back to an earlier row with the same stack traces, span IDs and
   * trace IDs. An entry is 0 if there is no such row. The column is omitted if every entry would be
   * 0.
   */
  readonly like: Int32Array | undefined;
  /**
   * A flag for each row, set to 1 if the row reuses not only an earlier row's stack traces (see
   * `like`) but also its values. This is possible if the two rows' values are equal once each row
   * is divided by its own `unit`. The column is omitted if no flag is set.
   */
  readonly likeValues: Int32Array | undefined;
  /**
   * The common factor of each row's values, which is always at least 1. The values are divided by
   * this factor before they are stored. The column is omitted if the factor is 1 for every row.
   */
  readonly unit: Float64Array | undefined;
}

/** Samples in their stored form. */
export interface StoredSamples {
  /**
   * Each sample's stack trace index, stored as the delta from the previous sample in the row. A row
   * that reuses the stack traces of an earlier row stores zeros instead.
   */
  readonly stacktraceDelta: Int32Array;
  /**
   * Each sample's value, divided by the common factor (`unit`) of its row. A row that reuses the
   * values of an earlier row stores zeros instead.
   */
  readonly value: ExactColumn;
  /**
   * Each sample's span ID. A row that reuses the stack traces of an earlier row stores zeros
   * instead.
   */
  readonly spanId: Uint8Array | undefined;
  /**
   * Each sample's trace ID. A row that reuses the stack traces of an earlier row stores zeros
   * instead.
   */
  readonly traceId: Uint8Array | undefined;
}

/**
 * Finds the rows that can reuse the stack traces or values of an earlier row.
 *
 * @param memory - the allocator for the result.
 */
export function shareSamples(rows: RowColumns, samples: SampleColumns, memory: Memory = heap): SampleSharing {
  const { count, firstSample } = rows;
  const unit = unitsOf(rows, samples.value, memory);
  const like = memory.int32(count);
  const likeValues = memory.int32(count);
  const table = new SlotTable(count, memory);
  let sharedDistance = 0;
  let sharesValues = 0;
  for (let row = 0; row < count; row++) {
    const range = { first: firstSample[row]!, end: firstSample[row + 1]! };
    if (range.first === range.end) continue;
    const hash = hashOf(samples.stacktrace, range);
    const other = table.find(hash, (known) => haveSameStacks(samples, range, firstSample, known));
    if (other < 0) {
      table.put(hash, row);
      continue;
    }
    sharedDistance = like[row] = row - other;
    const units = { own: unit ? unit[row]! : 1, other: unit ? unit[other]! : 1 };
    if (haveSameValues(samples.value, range, { first: firstSample[other]!, ...units }))
      sharesValues = likeValues[row] = 1;
  }
  return {
    like: sharedDistance > 0 ? like : undefined,
    likeValues: sharesValues > 0 ? likeValues : undefined,
    unit,
  };
}

/** Converts samples to their stored form, without changing the originals. */
export function storedSamples(
  { count, firstSample }: RowColumns,
  samples: SampleColumns,
  { like, likeValues, unit }: SampleSharing,
): StoredSamples {
  const stacktraceDelta = new Int32Array(samples.count);
  const low = unit || likeValues ? samples.value.low.slice() : samples.value.low;
  const spanId = like ? samples.spanId?.slice() : samples.spanId;
  const traceId = like ? samples.traceId?.slice() : samples.traceId;
  for (let row = 0; row < count; row++) {
    const first = firstSample[row]!;
    const end = firstSample[row + 1]!;
    if (like && like[row] !== 0) {
      spanId?.fill(0, first * 8, end * 8);
      traceId?.fill(0, first * 16, end * 16);
    } else {
      writeDeltas(stacktraceDelta, samples.stacktrace, first, end);
    }
    if (likeValues && likeValues[row] === 1) low.fill(0, first, end);
    else if (unit && unit[row] !== 1) divide(low, unit[row]!, first, end);
  }
  return { stacktraceDelta, value: { low, high: samples.value.high }, spanId, traceId };
}

/**
 * Restores samples from their stored form, in place.
 *
 * @returns the stack trace indexes, which overwrite the deltas in `stacktraceDelta`.
 * @throws {DataLossError} if a row shares its samples with another row, but that other row does not
 *   exist or has a different number of samples.
 */
export function expandSamples(
  { count, firstSample }: Pick<RowColumns, "count" | "firstSample">,
  { stacktraceDelta, value: { low }, spanId, traceId }: StoredSamples,
  { like, likeValues, unit }: SampleSharing,
): Uint32Array {
  const stacktrace = new Uint32Array(
    stacktraceDelta.buffer,
    stacktraceDelta.byteOffset,
    stacktraceDelta.length,
  );
  for (let row = 0; row < count; row++) {
    const first = firstSample[row]!;
    const end = firstSample[row + 1]!;
    const back = like ? like[row]! : 0;
    if (back === 0) {
      sumDeltas(stacktrace, first, end);
      continue;
    }
    const other = row - back;
    if (!(back > 0 && other >= 0) || firstSample[other + 1]! - firstSample[other]! !== end - first)
      throw new DataLossError(
        `block: row shares the samples of an invalid row: section=profiles row=${row} like=${back}`,
      );
    const from = firstSample[other]!;
    const to = from + end - first;
    stacktrace.copyWithin(first, from, to);
    spanId?.copyWithin(first * 8, from * 8, to * 8);
    traceId?.copyWithin(first * 16, from * 16, to * 16);
    if (likeValues && likeValues[row] === 1) low.copyWithin(first, from, to);
  }
  if (unit) multiplyRows(low, firstSample, unit);
  return stacktrace;
}

interface SampleRange {
  readonly first: number;
  readonly end: number;
}

/**
 * Computes each row's unit, which is the greatest common divisor of its values. A row that contains
 * a value of 2^52 or more always gets the unit 1. Returns undefined if every row's unit is 1.
 */
function unitsOf(
  { count, firstSample }: RowColumns,
  { low, high }: ExactColumn,
  memory: Memory,
): Float64Array | undefined {
  const units = memory.float64(count);
  let most = 1;
  for (let row = 0; row < count; row++) {
    const range = { first: firstSample[row]!, end: firstSample[row + 1]! };
    const unit = high && isAnyAboveZero(high, range) ? 1 : greatestDivisor(low, range);
    units[row] = unit;
    if (unit > most) most = unit;
  }
  return most > 1 ? units : undefined;
}

function isAnyAboveZero(column: Float64Array, { first, end }: SampleRange): boolean {
  for (let i = first; i < end; i++) if (column[i] !== 0) return true;
  return false;
}

function greatestDivisor(values: Float64Array, { first, end }: SampleRange): number {
  if (first === end) return 1;
  let unit = values[first]!;
  for (let i = first + 1; i < end && unit !== 1; i++) {
    const value = values[i]!;
    const quotient = value / unit;
    // Check whether `unit` divides `value`. Floating-point division is safe here: when both
    // operands are integers below 2^52, a fractional quotient is never rounded to a whole number.
    if (quotient !== Math.floor(quotient)) unit = greatestCommonDivisor(value, unit);
  }
  return Math.max(1, unit);
}

function greatestCommonDivisor(a: number, b: number): number {
  while (b !== 0) [a, b] = [b, a % b];
  return a;
}

function hashOf(stacktrace: Uint32Array, { first, end }: SampleRange): number {
  let hash = end - first;
  for (let i = first; i < end; i++) hash = mix(hash, stacktrace[i]!);
  return finish(hash);
}

function haveSameStacks(
  { stacktrace, spanId, traceId }: SampleColumns,
  { first, end }: SampleRange,
  firstSample: Uint32Array,
  other: number,
): boolean {
  const from = firstSample[other]!;
  if (firstSample[other + 1]! - from !== end - first) return false;
  for (let i = first, j = from; i < end; i++, j++) if (stacktrace[i] !== stacktrace[j]) return false;
  return areSameIds(spanId, 8, { first, end }, from) && areSameIds(traceId, 16, { first, end }, from);
}

function areSameIds(
  ids: Uint8Array | undefined,
  width: number,
  { first, end }: SampleRange,
  other: number,
): boolean {
  if (!ids) return true;
  for (let i = first * width, j = other * width; i < end * width; i++, j++)
    if (ids[i] !== ids[j]) return false;
  return true;
}

function haveSameValues(
  { low, high }: ExactColumn,
  range: SampleRange,
  other: { readonly first: number; readonly own: number; readonly other: number },
): boolean {
  if (
    high &&
    (isAnyAboveZero(high, range) ||
      isAnyAboveZero(high, { first: other.first, end: other.first + range.end - range.first }))
  )
    return false;
  for (let i = range.first, j = other.first; i < range.end; i++, j++)
    if (low[i]! / other.own !== low[j]! / other.other) return false;
  return true;
}

function writeDeltas(to: Int32Array, stacktrace: Uint32Array, first: number, end: number): void {
  for (let i = first, last = 0; i < end; i++) {
    const number = stacktrace[i]!;
    to[i] = number - last;
    last = number;
  }
}

/**
 * Reverses the delta encoding of {@link writeDeltas}, modifying `numbers` in place. The additions
 * wrap around at 2^32.
 */
function sumDeltas(numbers: Uint32Array, first: number, end: number): void {
  for (let i = first, last = 0; i < end; i++) numbers[i] = last = (last + numbers[i]!) >>> 0;
}

function divide(values: Float64Array, unit: number, first: number, end: number): void {
  for (let i = first; i < end; i++) values[i]! /= unit;
}

function multiplyRows(values: Float64Array, firstSample: Uint32Array, unit: Float64Array): void {
  for (let row = 0; row < unit.length; row++) {
    const by = unit[row]!;
    if (by === 1) continue;
    for (let i = firstSample[row]!; i < firstSample[row + 1]!; i++) values[i]! *= by;
  }
}
