import { crc32 } from "node:zlib";
import { exactToBigInt, grown, type Memory } from "@hearth/columns";
import { invariant } from "@hearth/errors";
import { compareProfiles, type RowColumns, type SamplePage } from "@hearth/profile";
import { ParquetFile } from "../codec/parquet-writer.ts";
import type { ByteSink } from "../byte-sink.ts";
import { IdsWriter } from "./ids-section.ts";
import { PageBuilder } from "./page-builder.ts";
import type { PageExtent, StoredRows } from "./profiles-section.ts";
import { pageColumns } from "./samples-section.ts";

/** A page (row group) ends with the profile that brings it to this many values, 1.5 MB decoded. */
export const PAGE_VALUES = 1 << 17;
/** A page that has grown to this many times its size ends even within a profile. */
const MAX_OVERSIZE = 4;

/** Where each row's samples lie, kept until the section ends. */
const FIELDS = { page: 0, stackIndex: 1, valueIndex: 2, count: 3 };
const FIELD_COUNT = 4;

/** Streams the `samples` section of a dataset to a sink, and holds only one page. */
export class SamplesWriter {
  readonly ids = new IdsWriter();
  readonly #memory: Memory;
  readonly #pageValues: number;
  readonly #file: ParquetFile;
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
    this.#file = new ParquetFile(sink);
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
    this.#file.finish();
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
    const { offset, bytes } = this.#file.addRowGroup(pageColumns(entries));
    this.#pages.push({ offset, sizeBytes: bytes.length, crc: crc32(bytes), entryCount: entries.count });
    this.#valueCount = 0;
  }
}
