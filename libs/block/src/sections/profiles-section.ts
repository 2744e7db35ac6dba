import { DataLossError } from "@hearth/errors";
import { WORD } from "@hearth/columns";
import type { RowColumns } from "@hearth/profile";
import { decodeParquet, type ParquetColumns } from "../codec/parquet-reader.ts";
import { encodeParquet, type ParquetColumn, type ParquetEncoding } from "../codec/parquet-writer.ts";
import { asInt32, asUint32, float64, idColumns, int32, joinIds } from "../codec/parquet-columns.ts";

/** A dataset's rows (one for each profile and series), and where their samples are stored. */
export interface StoredRows {
  /** `firstSample` counts the samples of all earlier rows, whichever pages they are in. */
  readonly rows: RowColumns;
  readonly positions: RowPositions;
  readonly pages: readonly PageExtent[];
}

/** Where each row's samples lie. A page is one of the Parquet files in the `samples` section. */
interface RowPositions {
  /** Undefined if there is only one page. */
  readonly page: Uint32Array | undefined;
  /** The index in the page at which the row's stack traces, span IDs and trace IDs start. */
  readonly stackIndex: Uint32Array;
  /** The index in the page of the row's values. It never comes before `stackIndex`. */
  readonly valueIndex: Uint32Array;
  /**
   * The number by which the writer divided the row's values, and readers multiply them. Undefined
   * if it is always 1.
   */
  readonly divisor: Float64Array | undefined;
}

/** A page in `samples`. If there is only one, its section's size and checksum apply. */
export interface PageExtent {
  readonly offset: number;
  readonly sizeBytes: number;
  readonly crc: number;
  /** The number of Parquet rows in the page. */
  readonly entryCount: number;
}

/**
 * Encodes the rows as a Parquet file. There is one row for each combination of profile and series.
 * Rows are sorted by series, then by time, and then by profile ID.
 */
export function encodeProfiles(stored: StoredRows): Uint8Array {
  const { rows } = stored;
  const repetitive = encodingOfRepeats(rows.count);
  const columns: ParquetColumn[] = [
    { name: "series", data: asInt32(rows.series), encoding: "DELTA_BINARY_PACKED" },
    { name: "time_ms", data: rows.timeMs, encoding: "PLAIN" },
    { name: "time_rest_ns", data: asInt32(rows.timeRestNanos), encoding: "PLAIN" },
    ...idColumns("profile_id", rows.profileId, 4, "PLAIN"),
    { name: "total", data: rows.total.low, encoding: "PLAIN" },
    {
      name: "first_sample",
      data: asInt32(rows.firstSample.subarray(0, rows.count)),
      encoding: "DELTA_BINARY_PACKED",
    },
    { name: "period", data: rows.period, encoding: repetitive },
    { name: "duration_ns", data: rows.durationNanos, encoding: repetitive },
  ];
  if (rows.total.high) columns.push({ name: "total_high", data: rows.total.high, encoding: "PLAIN" });
  if (rows.idle) columns.push({ name: "idle", data: rows.idle, encoding: "PLAIN" });
  if (rows.sender) columns.push({ name: "sender", data: asInt32(rows.sender), encoding: repetitive });
  const spansMs = rows.firstTimeMs?.map((firstMs, row) => rows.timeMs[row]! - firstMs);
  if (spansMs) columns.push({ name: "span_ms", data: new Int32Array(spansMs), encoding: "PLAIN" });
  if (rows.summed) {
    columns.push(
      { name: "row_profiles", data: asInt32(rows.summed.rowProfiles), encoding: repetitive },
      { name: "set_profiles", data: asInt32(rows.summed.setProfiles), encoding: repetitive },
    );
  }
  return encodeParquet([...columns, ...positionColumns(stored)]);
}

/**
 * Returns the encoding for columns with few distinct values. hyparquet keeps a dictionary's indexes
 * in arrays on the heap, so we leave the repeats in long columns to the compressor.
 */
function encodingOfRepeats(rowCount: number): ParquetEncoding {
  return rowCount < 1024 ? "RLE_DICTIONARY" : "PLAIN";
}

function positionColumns({
  positions: { page, stackIndex, valueIndex, divisor },
  pages,
}: StoredRows): ParquetColumn[] {
  const repetitive = encodingOfRepeats(valueIndex.length);
  const columns: ParquetColumn[] = [];
  const add = (name: string, data: Uint32Array, encoding: ParquetEncoding): number =>
    columns.push({ name, data: asInt32(data), encoding });
  // In the stored column names, a "line" is an index in the page, and "unit" is the divisor.
  add("value_line", valueIndex, "DELTA_BINARY_PACKED");
  if (stackIndex.some((index, row) => index !== valueIndex[row]))
    add("stack_line", stackIndex, "DELTA_BINARY_PACKED");
  if (divisor) columns.push({ name: "unit", data: divisor, encoding: repetitive });
  if (page) {
    const ofPage = (field: keyof PageExtent): Uint32Array => page.map((index) => pages[index]![field]);
    add("page", page, "DELTA_BINARY_PACKED");
    add("page_size", ofPage("sizeBytes"), repetitive);
    add("page_crc", ofPage("crc"), repetitive);
  }
  return columns;
}

/**
 * Decodes a dataset's rows from its `profiles` section, which is a Parquet file.
 *
 * @param bytes - the section, whose checksum has been verified.
 * @param counts - the number of series and samples in the dataset.
 * @throws {DataLossError} if the file is corrupt, or a row refers to a series or sample that does
 *   not exist.
 */
export function decodeProfiles(bytes: Uint8Array, counts: { series: number; samples: number }): StoredRows {
  const columns = decodeParquet(bytes, { section: "profiles" });
  const count = int32(columns, "series").length;
  const firstSample = new Uint32Array(count + 1);
  firstSample.set(int32(columns, "first_sample"));
  firstSample[count] = counts.samples;
  const rows = rowsOf(columns, firstSample, float64(columns, "period"));
  const valueIndex = asUint32(int32(columns, "value_line"));
  const positions: RowPositions = {
    page: columns.has("page") ? asUint32(int32(columns, "page")) : undefined,
    stackIndex: columns.has("stack_line") ? asUint32(int32(columns, "stack_line")) : valueIndex,
    valueIndex,
    divisor: columns.has("unit") ? float64(columns, "unit") : undefined,
  };
  checkRows(rows, counts.series);
  checkDivisors(positions);
  return { rows, positions, pages: pagesOf(rows, positions, columns) };
}

/**
 * Like {@link decodeProfiles}, for a reader that needs no samples. It skips half of the columns, so
 * its rows seem to have no samples and no period. It throws the same errors.
 */
export function decodeTotals(bytes: Uint8Array, seriesCount: number): RowColumns {
  const columns = decodeParquet(bytes, { section: "profiles", skipped: SAMPLE_COLUMNS });
  const zeros = new Float64Array(int32(columns, "series").length + 1);
  const rows = rowsOf(columns, new Uint32Array(zeros.buffer, 0, zeros.length), zeros.subarray(1));
  checkRows(rows, seriesCount);
  return rows;
}

const SAMPLE_COLUMNS = [
  "first_sample",
  "period",
  "value_line",
  "stack_line",
  "unit",
  "page",
  "page_size",
  "page_crc",
];

function rowsOf(columns: ParquetColumns, firstSample: Uint32Array, period: Float64Array): RowColumns {
  const timeMs = float64(columns, "time_ms");
  const spansMs = columns.has("span_ms") && int32(columns, "span_ms");
  return {
    count: timeMs.length,
    series: asUint32(int32(columns, "series")),
    timeMs,
    ...(spansMs && { firstTimeMs: timeMs.map((lastMs, row) => lastMs - spansMs[row]!) }),
    timeRestNanos: asUint32(int32(columns, "time_rest_ns")),
    profileId: joinIds(columns, "profile_id", 4),
    total: {
      low: float64(columns, "total"),
      high: columns.has("total_high") ? float64(columns, "total_high") : undefined,
    },
    firstSample,
    period,
    durationNanos: float64(columns, "duration_ns"),
    ...(columns.has("idle") && { idle: float64(columns, "idle") }),
    ...(columns.has("sender") && { sender: asUint32(int32(columns, "sender")) }),
    ...(columns.has("row_profiles") && {
      summed: {
        rowProfiles: asUint32(int32(columns, "row_profiles")),
        setProfiles: asUint32(int32(columns, "set_profiles")),
      },
    }),
  };
}

/** Derives the list of pages from the rows. A page ends with the last entry that a row uses. */
function pagesOf(
  { count, firstSample }: RowColumns,
  positions: RowPositions,
  columns: ParquetColumns,
): PageExtent[] {
  const sizes = positions.page && asUint32(int32(columns, "page_size"));
  const crcs = positions.page && asUint32(int32(columns, "page_crc"));
  const pages: ({ row: number; entryCount: number } | undefined)[] = [undefined];
  for (let row = 0; row < count; row++) {
    const index = positions.page?.[row] ?? 0;
    const end = positions.valueIndex[row]! + firstSample[row + 1]! - firstSample[row]!;
    if (
      index >= count ||
      end > firstSample[count]! ||
      positions.stackIndex[row]! > positions.valueIndex[row]!
    )
      throw new DataLossError(`block: row refers to unknown samples: section=profiles row=${row}`);
    const page = (pages[index] ??= { row, entryCount: 0 });
    page.entryCount = Math.max(page.entryCount, end);
  }
  let end = 0;
  return Array.from(pages, (page, index) => {
    if (!page) throw new DataLossError(`block: page has no rows: section=profiles page=${index}`);
    const [offset, sizeBytes] = [end, sizes?.[page.row] ?? 0];
    end += sizeBytes;
    return { offset, sizeBytes, crc: crcs?.[page.row] ?? 0, entryCount: page.entryCount };
  });
}

function checkDivisors({ divisor }: RowPositions): void {
  if (!divisor) return;
  for (let row = 0; row < divisor.length; row++) {
    if (!(divisor[row]! >= 1 && divisor[row]! < WORD))
      throw new DataLossError(`block: divisor out of range: section=profiles row=${row}`);
  }
}

function checkRows({ count, series, firstSample, total }: RowColumns, seriesCount: number): void {
  for (let row = 0; row < count; row++) {
    if (series[row]! >= seriesCount)
      throw new DataLossError(`block: row refers to an unknown series: section=profiles row=${row}`);
    if (firstSample[row]! > firstSample[row + 1]!) {
      throw new DataLossError(`block: row ends before its first sample: section=profiles row=${row}`);
    }
    if (!(total.low[row]! >= 0 && total.low[row]! < WORD)) {
      throw new DataLossError(`block: total out of range: section=profiles row=${row}`);
    }
  }
}
