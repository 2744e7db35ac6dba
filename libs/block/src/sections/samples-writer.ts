import { crc32 } from "node:zlib";
import { ExactSums, exactToBigInt, grown, type Memory } from "@hearth/columns";
import { invariant } from "@hearth/errors";
import {
  compareProfiles,
  type RowColumns,
  type SampleColumns,
  SampleOrder,
  type SamplePage,
} from "@hearth/profile";
import { finish, mix } from "@hearth/symbols";

import type { ByteSink } from "../byte-sink.ts";
import { encodeParquet } from "../codec/parquet-writer.ts";
import { IdsWriter } from "./ids-section.ts";
import type { PageExtent, StoredRows } from "./profiles-section.ts";
import { pageColumns } from "./samples-section.ts";

/** A page ends with the profile that brings it to this many values, 1.5 MB decoded. */
export const PAGE_VALUES = 1 << 17;
/** A page with this many times the usual number of values ends even within a profile. */
const MAX_OVERSIZE = 4;

/** The layout of a row's record in `#fields`, which says where its samples lie. */
const FIELDS = { page: 0, stackIndex: 1, valueIndex: 2, count: 3 };
const FIELD_COUNT = 4;

/** Streams the `samples` section of a dataset to a sink, and holds only one page. */
export class SamplesWriter {
  readonly ids = new IdsWriter();
  readonly #memory: Memory;
  readonly #pageValues: number;
  readonly #sink: ByteSink;
  readonly #page: PageBuilder;
  readonly #pages: PageExtent[] = [];
  #fields: Uint32Array;
  /** For each row, the common divisor by which its stored values were divided. */
  #divisors: Float64Array;
  /** The number of values in the open page, including those that rows share. */
  #valueCount = 0;
  #latest: { readonly rows: RowColumns; readonly row: number } | undefined;

  constructor(sink: ByteSink, memory: Memory, pageValues = PAGE_VALUES) {
    this.#memory = memory;
    this.#pageValues = pageValues;
    this.#sink = sink;
    this.#page = new PageBuilder(memory);
    this.#fields = memory.uint32(0);
    this.#divisors = memory.float64(0);
  }

  /**
   * Appends the samples of the selected rows, in order of time.
   *
   * @param keys - gives each row the number by which {@link finish} refers to it. By default, that
   *   is its index.
   * @param onRow - is given each row, its key, and the order of its samples by stack trace.
   * @throws {InvariantError} if the values of a row do not add up to its total.
   */
  add(
    page: SamplePage,
    keys?: Uint32Array,
    onRow?: (row: number, key: number, order: Uint32Array) => void,
  ): void {
    const { rows, selected } = page;
    const sizeOf = (row: number): number => rows.firstSample[row + 1]! - rows.firstSample[row]!;
    // Rows with the same stack traces should follow each other, because they are then sorted once.
    const order = selected.toSorted((a, b) => compareProfiles(rows, a, b) || sizeOf(a) - sizeOf(b) || a - b);
    for (const row of order) {
      if (sizeOf(row) > 0 && this.#isFullBefore(rows, row)) this.#endPage();
      this.#addRow(page, row, keys?.[row] ?? row);
      onRow?.(row, keys?.[row] ?? row, this.#page.order);
    }
  }

  /**
   * Ends the section, and returns the content of the `profiles` section.
   *
   * @param keys - for each of `rows`, the number under which it was added. By default, its index.
   */
  finish(rows: RowColumns, keys?: Uint32Array): StoredRows {
    this.#endPage();
    const column = (field: number): Uint32Array => {
      const values = this.#memory.uint32(rows.count);
      for (let row = 0; row < rows.count; row++)
        values[row] = this.#fields[(keys?.[row] ?? row) * FIELD_COUNT + field]!;
      return values;
    };
    const counts = column(FIELDS.count);
    const firstSample = this.#memory.uint32(rows.count + 1);
    const divisor = this.#memory.float64(rows.count);
    for (let row = 0; row < rows.count; row++) {
      firstSample[row + 1] = firstSample[row]! + counts[row]!;
      divisor[row] = this.#divisors[keys?.[row] ?? row]!;
      invariant(divisor[row]! >= 1, "block: the samples of a row were not written");
      invariant(firstSample[row + 1]! >= firstSample[row]!, "block: a dataset has too many samples");
    }
    const positions = {
      page: this.#pages.length > 1 ? column(FIELDS.page) : undefined,
      stackIndex: column(FIELDS.stackIndex),
      valueIndex: column(FIELDS.valueIndex),
      divisor: divisor.some((each) => each > 1) ? divisor : undefined,
    };
    return { rows: { ...rows, firstSample }, positions, pages: this.#pages };
  }

  #isFullBefore(rows: RowColumns, row: number): boolean {
    if (this.#valueCount < this.#pageValues) return false;
    const latest = this.#latest;
    const isSameProfile = latest?.rows === rows && compareProfiles(rows, latest.row, row) === 0;
    return !isSameProfile || this.#valueCount >= MAX_OVERSIZE * this.#pageValues;
  }

  #addRow({ rows, samples }: SamplePage, row: number, key: number): void {
    const position = this.#page.add(samples, rows.firstSample[row]!, rows.firstSample[row + 1]!);
    invariant(
      exactToBigInt(this.#page.total, 0) === exactToBigInt(rows.total, row),
      "block: samples do not add up to the total of their row",
    );
    const at = key * FIELD_COUNT;
    const fields = (this.#fields = grown(this.#fields, at + FIELD_COUNT, this.#memory));
    fields[at + FIELDS.page] = this.#pages.length;
    fields[at + FIELDS.stackIndex] = position.stackIndex;
    fields[at + FIELDS.valueIndex] = position.valueIndex;
    fields[at + FIELDS.count] = position.count;
    this.#divisors = grown(this.#divisors, key + 1, this.#memory);
    this.#divisors[key] = position.divisor;
    this.#valueCount += position.count;
    this.#latest = { rows, row };
  }

  #endPage(): void {
    const entries = this.#page.drain();
    this.ids.addPage(entries);
    const bytes = encodeParquet(pageColumns(entries));
    const previous = this.#pages.at(-1);
    const offset = previous ? previous.offset + previous.sizeBytes : 0;
    this.#pages.push({ offset, sizeBytes: bytes.length, crc: crc32(bytes), entryCount: entries.count });
    this.#sink.write(bytes);
    this.#valueCount = 0;
  }
}

/*
 * A page is a Parquet file of samples. A row (what one profile has for one series) takes a
 * range of the page's entries, and several rows can share one. The sample types of a profile
 * usually have the same stack traces, and often their values are multiples of each other: 3 samples
 * at 10 ms each are 30 ms of CPU time. So values are divided by their row's greatest common
 * divisor. A row that then equals an earlier one takes no entries. If only its values differ, its
 * other columns hold zeros.
 */

/** The indexes in a page at which a row's stack traces and its values start. */
export interface RowPosition {
  readonly stackIndex: number;
  readonly valueIndex: number;
  readonly divisor: number;
  readonly count: number;
}

/** Collects the entries of one page after another, in the same buffers. */
class PageBuilder {
  /** Entry 0 is the sum of the values that were stored for the latest row. */
  readonly total: ExactSums;
  /** The order in which the samples of the latest row were stored. */
  order: Uint32Array = new Uint32Array();
  readonly #memory: Memory;
  readonly #sorter: SampleOrder;
  /** Earlier rows, by the hash of their stack traces. A collision only prevents sharing. */
  readonly #known = new Map<number, RowPosition>();
  #count = 0;
  #delta: Uint32Array;
  #low: Float64Array;
  /** These columns exist once a row of the page needs them, and hold zeros beyond `#count`. */
  #high: Float64Array | undefined;
  #spanId: Uint8Array | undefined;
  #traceId: Uint8Array | undefined;

  constructor(memory: Memory) {
    this.#memory = memory;
    this.total = new ExactSums(1, memory);
    this.#sorter = new SampleOrder(memory);
    this.#delta = memory.uint32(0);
    this.#low = memory.float64(0);
  }

  /** Adds the samples `[first, end)` as a row, sorted by stack trace. */
  add(samples: SampleColumns, first: number, end: number): RowPosition {
    const [start, count] = [this.#count, end - first];
    this.#reserve(start + count, samples);
    const order = (this.order = this.#sorter.of(samples.stacktrace.subarray(first, end)));
    const hash = this.#putStacks(samples, first, order);
    const divisor = this.#putValues(samples, first, order);
    const own = { stackIndex: start, valueIndex: start, divisor, count };
    const other = this.#known.get(hash);
    if (other?.count !== count || !this.#hasStacksOf(other)) {
      this.#known.set(hash, own);
      this.#count += count;
      return own;
    }
    this.#delta.fill(0, start, start + count);
    this.#spanId?.fill(0, start * 8, (start + count) * 8);
    this.#traceId?.fill(0, start * 16, (start + count) * 16);
    if (this.#repeats(this.#low, other) && this.#repeats(this.#high, other)) {
      this.#high?.fill(0, start, start + count);
      return { ...other, divisor };
    }
    this.#count += count;
    return { ...own, stackIndex: other.stackIndex };
  }

  /** Ends the page and returns its entries, which are valid until the next row is added. */
  drain(): SampleColumns {
    const count = this.#count;
    const entries = {
      count,
      stacktrace: this.#delta.subarray(0, count),
      value: { low: this.#low.subarray(0, count), high: unlessZero(this.#high?.subarray(0, count)) },
      spanId: unlessZero(this.#spanId?.subarray(0, count * 8)),
      traceId: unlessZero(this.#traceId?.subarray(0, count * 16)),
    };
    this.#count = 0;
    this.#high = this.#spanId = this.#traceId = undefined;
    this.#known.clear();
    return entries;
  }

  #reserve(count: number, { value, spanId, traceId }: SampleColumns): void {
    this.#delta = grown(this.#delta, count, this.#memory);
    this.#low = grown(this.#low, count, this.#memory);
    const { length } = this.#low;
    if (this.#high ?? value.high) this.#high = grown(this.#high ?? new Float64Array(), length);
    if (this.#spanId ?? spanId) this.#spanId = grown(this.#spanId ?? new Uint8Array(), length * 8);
    if (this.#traceId ?? traceId) this.#traceId = grown(this.#traceId ?? new Uint8Array(), length * 16);
  }

  /**
   * Writes a row's stack traces, span IDs and trace IDs after the last entry, and returns their
   * hash.
   */
  #putStacks({ stacktrace, spanId, traceId }: SampleColumns, first: number, order: Uint32Array): number {
    const delta = this.#delta;
    const start = this.#count;
    let hash = order.length;
    for (let i = 0, last = 0; i < order.length; i++) {
      const stack = stacktrace[first + order[i]!]!;
      delta[start + i] = stack - last;
      hash = mix(hash, (last = stack));
    }
    if (spanId) hash ^= putIds(spanId.subarray(first * 8), this.#spanId!.subarray(start * 8), order, 8);
    if (traceId) hash ^= putIds(traceId.subarray(first * 16), this.#traceId!.subarray(start * 16), order, 16);
    // Maps are fastest with small integers as keys.
    return finish(hash) >> 2;
  }

  /** Writes a row's values after the last entry, and returns their common divisor. */
  #putValues({ value: { low, high } }: SampleColumns, first: number, order: Uint32Array): number {
    const { total } = this;
    const to = this.#low;
    const start = this.#count;
    const end = first + order.length;
    const large = unlessZero(high?.subarray(first, end));
    const divisor = large ? 1 : greatestDivisor(low, first, end);
    total.clear(0);
    for (let i = 0; i < order.length; i++) {
      const quotient = (to[start + i] = low[first + order[i]!]! / divisor);
      total.add(0, quotient * divisor, large ? (this.#high![start + i] = large[order[i]!]!) : 0);
    }
    return divisor;
  }

  #hasStacksOf(other: RowPosition): boolean {
    return (
      this.#repeats(this.#delta, other) &&
      this.#repeats(this.#spanId, other, 8) &&
      this.#repeats(this.#traceId, other, 16)
    );
  }

  /** Returns whether the entries of the row being added equal those of an earlier row. */
  #repeats(column: Column | undefined, { stackIndex, count }: RowPosition, width = 1): boolean {
    if (!column) return true;
    const end = (stackIndex + count) * width;
    for (let i = stackIndex * width, j = this.#count * width; i < end; i++, j++)
      if (column[i] !== column[j]) return false;
    return true;
  }
}

type Column = Uint8Array | Uint32Array | Float64Array;

function unlessZero<T extends Column>(column: T | undefined): T | undefined {
  return column?.some((entry) => entry !== 0) ? column : undefined;
}

/** Copies IDs of `width` bytes in the given order. Returns their hash, which is 0 for zeros. */
function putIds(from: Uint8Array, to: Uint8Array, order: Uint32Array, width: number): number {
  let hash = 0;
  for (let i = 0; i < order.length; i++) {
    for (let byte = 0; byte < width; byte++)
      hash = (Math.imul(hash, 31) + (to[i * width + byte] = from[order[i]! * width + byte]!)) | 0;
  }
  return hash;
}

function greatestDivisor(values: Float64Array, first: number, end: number): number {
  let divisor = 0;
  for (let i = first; i < end && divisor !== 1; i++) {
    const value = values[i]!;
    // If both numbers are integers below 2^52, a fractional quotient is never rounded to a whole.
    if (value !== divisor && !Number.isInteger(value / divisor))
      divisor = greatestCommonDivisor(value, divisor);
  }
  return Math.max(1, divisor);
}

function greatestCommonDivisor(a: number, b: number): number {
  while (b > 0) [a, b] = [b, a % b];
  return a;
}
