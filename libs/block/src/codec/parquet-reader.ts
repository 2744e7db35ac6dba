import type { Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import { parquetMetadata, type FileMetaData } from "hyparquet";
import { type PageHeader, readPageHeader } from "./parquet-page-header.ts";
import { type ColumnValues, decodePage } from "./parquet-page.ts";
import { codecFor, MAGIC } from "./parquet-writer.ts";
import { decompressZstd } from "./zstd.ts";

export type ParquetColumns = ReadonlyMap<string, ColumnValues>;

type ColumnChunk = NonNullable<FileMetaData["row_groups"][number]["columns"][number]["meta_data"]>;

/**
 * Reads the columns of a Parquet file written by `encodeParquet`.
 *
 * @param skipped - the names of columns that are not needed.
 * @throws {DataLossError} if the file is corrupt or does not have the expected structure.
 */
export function decodeParquet(
  bytes: Uint8Array,
  section: string,
  skipped: readonly string[] = [],
): ParquetColumns {
  try {
    const metadata = parquetMetadata(toArrayBuffer(bytes));
    checkShape(metadata);
    const columns = allocateColumns(metadata, bytes.length, skipped);
    for (const { meta_data: chunk } of metadata.row_groups[0]?.columns ?? []) {
      const column = columns.get(chunk!.path_in_schema[0]!);
      if (column) readChunk(bytes, chunk!, column);
    }
    return columns;
  } catch (error) {
    throw new DataLossError(`block: cannot read Parquet file: section=${section}`, { cause: error });
  }
}

export interface ColumnType {
  readonly name: string;
  readonly type: "INT32" | "DOUBLE";
}

/** Describes a row group well enough to read it without Parquet's footer. */
export interface RowGroupShape {
  /** The name of the section, used in error messages. */
  readonly section: string;
  readonly rowCount: number;
  readonly columnTypes: (columnCount: number) => readonly ColumnType[];
}

/**
 * Reads the columns of a row group that `ParquetFile` has written.
 *
 * @throws {DataLossError} if the bytes are corrupt or do not have the expected shape.
 */
export function decodeRowGroup(bytes: Uint8Array, shape: RowGroupShape, memory: Memory): ParquetColumns {
  const { section, rowCount, columnTypes } = shape;
  try {
    const cursor = cursorAt(bytes);
    const chunks: StoredPage[][] = [];
    while (cursor.offset < bytes.length) chunks.push(nextChunk(cursor, rowCount));
    const types = columnTypes(chunks.length);
    if (types.length !== chunks.length) throw new DataLossError("columns do not match the schema");
    const columns = new Map<string, ColumnValues>();
    for (const [index, { name, type }] of types.entries()) {
      const column = type === "INT32" ? memory.int32(rowCount) : memory.float64(rowCount);
      decodeChunk(chunks[index]!, { name, codec: codecFor(column) }, column);
      columns.set(name, column);
    }
    return columns;
  } catch (error) {
    throw new DataLossError(`block: cannot read Parquet file: section=${section}`, { cause: error });
  }
}

/** Returns the bytes between the magic number and the footer of a file with one row group. */
export function onlyRowGroup(file: Uint8Array): Uint8Array {
  const footerEnd = file.length - MAGIC.length - 4;
  const end = footerEnd < 0 ? 0 : footerEnd - cursorAt(file).view.getUint32(footerEnd, true);
  return file.subarray(MAGIC.length, Math.max(0, end));
}

/**
 * Checks that the file has exactly one row group, and that the group contains every column in the
 * schema exactly once. A file with no rows must have no row groups.
 */
function checkShape({ schema, row_groups: groups, num_rows: rowCount }: FileMetaData): void {
  if (groups.length !== (Number(rowCount) === 0 ? 0 : 1))
    throw new DataLossError(`wrong number of row groups: count=${groups.length}`);
  const names = schema.slice(1).map(({ name }) => name);
  if (new Set(names).size !== names.length) throw new DataLossError("duplicate column name");
  const paths = groups[0]?.columns.map(({ meta_data: chunk }) => chunk?.path_in_schema.join("/")) ?? names;
  const isWhole = paths.length === names.length && paths.every((path, index) => path === names[index]);
  if (!isWhole) throw new DataLossError("columns do not match the schema");
}

function allocateColumns(
  metadata: FileMetaData,
  sizeBytes: number,
  skipped: readonly string[],
): Map<string, ColumnValues> {
  const rowCount = Number(metadata.num_rows);
  // Check the row count before allocating memory for it. Every file has a column that takes at
  // least one byte per row, and Zstandard compresses by a factor of at most 2^15. A file that
  // claims more than 2^15 rows per byte must therefore be corrupt.
  if (!(rowCount >= 0 && rowCount <= sizeBytes * 2 ** 15))
    throw new DataLossError(`implausible number of rows: count=${rowCount}`);
  const columns = new Map<string, ColumnValues>();
  for (const { name, type, repetition_type: repetition } of metadata.schema.slice(1)) {
    if (repetition !== "REQUIRED") throw new DataLossError(`column must be required: column=${name}`);
    if (type !== "INT32" && type !== "DOUBLE")
      throw new DataLossError(`unsupported column type: column=${name} type=${type}`);
    if (skipped.includes(name)) continue;
    columns.set(name, type === "INT32" ? new Int32Array(rowCount) : new Float64Array(rowCount));
  }
  return columns;
}

/**
 * Decodes the pages of a column chunk into `column`.
 *
 * @throws {DataLossError | RangeError} if the pages do not contain enough values to fill the
 *   column.
 */
function readChunk(file: Uint8Array, chunk: ColumnChunk, column: ColumnValues): void {
  const name = chunk.path_in_schema[0]!;
  const start = Number(chunk.dictionary_page_offset ?? chunk.data_page_offset);
  const bytes = file.subarray(start, start + Number(chunk.total_compressed_size));
  decodeChunk(nextChunk(cursorAt(bytes), column.length), { name, codec: chunk.codec }, column);
}

interface Cursor {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  offset: number;
}

interface StoredPage {
  readonly header: PageHeader;
  readonly stored: Uint8Array;
}

function cursorAt(bytes: Uint8Array): Cursor {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 };
}

/** Moves the cursor past the pages that hold the next `rowCount` values, and returns them. */
function nextChunk(cursor: Cursor, rowCount: number): StoredPage[] {
  const pages: StoredPage[] = [];
  for (let count = 0; count < rowCount;) {
    const header = readPageHeader(cursor);
    const end = cursor.offset + header.compressed_page_size;
    if (!(end >= cursor.offset && end <= cursor.bytes.length)) throw new DataLossError("page is truncated");
    pages.push({ header, stored: cursor.bytes.subarray(cursor.offset, end) });
    cursor.offset = end;
    // An invalid data page ends the chunk, and is rejected when it is decoded.
    if (!header.dictionary_page_header) count += header.data_page_header_v2?.num_values || rowCount;
  }
  return pages;
}

function decodeChunk(
  pages: readonly StoredPage[],
  { name, codec }: { name: string; codec: string },
  column: ColumnValues,
): void {
  let dictionary: ColumnValues | undefined;
  let filled = 0;
  for (const { header, stored } of pages) {
    const content = contentOf(stored, header, codec);
    try {
      if (header.dictionary_page_header) dictionary = readDictionary(content, header, column);
      else filled += readValues(content, header, { dictionary, left: column.subarray(filled) });
    } catch (error) {
      throw new DataLossError(`${(error as Error).message}: column=${name}`, { cause: error });
    }
  }
}

/**
 * Returns the content of a page, decompressing it if necessary. All our columns are REQUIRED, so
 * there are no Parquet repetition or definition levels to skip.
 */
function contentOf(stored: Uint8Array, header: PageHeader, codec: string): Uint8Array {
  const isCompressed = codec !== "UNCOMPRESSED" && header.data_page_header_v2?.is_compressed !== false;
  return isCompressed ? decompressZstd(stored, header.uncompressed_page_size) : stored;
}

function readDictionary(content: Uint8Array, header: PageHeader, column: ColumnValues): ColumnValues {
  const count = header.dictionary_page_header!.num_values;
  if (!(count >= 0 && count * column.BYTES_PER_ELEMENT <= content.length))
    throw new DataLossError(`dictionary is truncated: values=${count}`);
  const dictionary = column instanceof Float64Array ? new Float64Array(count) : new Int32Array(count);
  decodePage(content, "PLAIN", undefined, dictionary);
  return dictionary;
}

/**
 * Decodes a data page into `left`, which is the part of the column that has not been filled yet.
 * Returns the number of values decoded.
 */
function readValues(
  content: Uint8Array,
  header: PageHeader,
  { dictionary, left }: { dictionary: ColumnValues | undefined; left: ColumnValues },
): number {
  const page = header.data_page_header_v2;
  const count = page?.num_values ?? 0;
  if (!page || !(count > 0 && count <= left.length))
    throw new DataLossError(`invalid data page: values=${count}`);
  if (page.definition_levels_byte_length !== 0 || page.repetition_levels_byte_length !== 0)
    throw new DataLossError("page has unexpected levels");
  decodePage(content, page.encoding, dictionary, left.subarray(0, count));
  return count;
}

function toArrayBuffer(bytes: Uint8Array): ArrayBuffer {
  const { buffer, byteOffset, byteLength } = bytes;
  if (byteOffset === 0 && byteLength === buffer.byteLength) return buffer as ArrayBuffer;
  return buffer.slice(byteOffset, byteOffset + byteLength) as ArrayBuffer;
}
