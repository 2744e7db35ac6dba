/**
 * Writes the page headers and the footer of a Parquet file in Thrift's compact protocol. The field
 * numbers come from `parquet.thrift`. We don't use hyparquet-writer's general serializer, because
 * it adds a quarter to the CPU time of merging small datasets. The measurements are in
 * docs/internals/decisions/flat-parquet.md.
 */
import type { ByteWriter } from "hyparquet-writer";

const ENCODINGS = { PLAIN: 0, DELTA_BINARY_PACKED: 5, RLE_DICTIONARY: 8, BYTE_STREAM_SPLIT: 9 };
const TYPES = { INT32: 1, DOUBLE: 5 };
const CODECS = { UNCOMPRESSED: 0, ZSTD: 6 };
const PAGE_TYPES = { dictionary: 2, data: 3 };
const REQUIRED = 0;
const FILE_VERSION = 2;

export type Encoding = keyof typeof ENCODINGS;
export type Codec = keyof typeof CODECS;

export interface PageKind {
  readonly type: keyof typeof PAGE_TYPES;
  readonly count: number;
  readonly encoding: Encoding;
}

/** Describes a column that has been written. Offsets are counted from the start of the file. */
export interface ColumnChunk {
  /** The name of the column, in ASCII. */
  readonly name: string;
  readonly type: keyof typeof TYPES;
  readonly encodings: readonly Encoding[];
  readonly codec: Codec;
  readonly offset: number;
  /** The offset of the first data page. It equals `offset` unless there is a dictionary page. */
  readonly dataOffset: number;
  readonly sizeBytes: number;
  readonly rawSizeBytes: number;
}

/** Writes a `PageHeader`. */
export function writePageHeader(
  writer: ByteWriter,
  { type, count, encoding }: PageKind,
  sizes: { sizeBytes: number; rawSizeBytes: number },
): void {
  const header = new Struct(writer)
    .i32(1, PAGE_TYPES[type])
    .i32(2, sizes.rawSizeBytes)
    .i32(3, sizes.sizeBytes);
  if (type === "dictionary") header.struct(7).i32(1, count).i32(2, ENCODINGS[encoding]).end();
  // Each value is a row, and there are no nulls, definition levels or repetition levels.
  else
    header
      .struct(8)
      .i32(1, count)
      .i32(2, 0)
      .i32(3, count)
      .i32(4, ENCODINGS[encoding])
      .i32(5, 0)
      .i32(6, 0)
      .end();
  header.end();
}

export interface RowGroup {
  readonly chunks: readonly ColumnChunk[];
  readonly rowCount: number;
}

/**
 * Writes the `FileMetaData`, followed by its length.
 *
 * @param groups - at least one group. All have the same columns, and empty ones are not listed.
 */
export function writeFooter(writer: ByteWriter, groups: readonly RowGroup[]): void {
  const { chunks } = groups[0]!;
  const filled = groups.filter((group) => group.rowCount > 0);
  const rowCount = filled.reduce((sum, group) => sum + group.rowCount, 0);
  const start = writer.offset;
  const file = new Struct(writer).i32(1, FILE_VERSION).list(2, STRUCT, chunks.length + 1);
  new Struct(writer).string(4, "root").i32(5, chunks.length).end();
  for (const { type, name } of chunks)
    new Struct(writer).i32(1, TYPES[type]).i32(3, REQUIRED).string(4, name).end();
  file.i64(3, rowCount).list(4, STRUCT, filled.length);
  for (const group of filled) writeRowGroup(writer, group);
  file.string(6, "hearth").list(7, STRUCT, chunks.length);
  // Every column has the sort order of its type.
  for (let i = 0; i < chunks.length; i++) {
    const order = new Struct(writer);
    order.struct(1).end();
    order.end();
  }
  file.end();
  writer.appendUint32(writer.offset - start);
}

function writeRowGroup(writer: ByteWriter, { chunks, rowCount }: RowGroup): void {
  const group = new Struct(writer).list(1, STRUCT, chunks.length);
  for (const chunk of chunks) writeColumnChunk(writer, chunk, rowCount);
  const rawSizeBytes = chunks.reduce((sum, chunk) => sum + chunk.rawSizeBytes, 0);
  const sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.sizeBytes, 0);
  group.i64(2, rawSizeBytes).i64(3, rowCount).i64(6, sizeBytes).end();
}

function writeColumnChunk(writer: ByteWriter, chunk: ColumnChunk, rowCount: number): void {
  const outer = new Struct(writer).i64(2, chunk.offset);
  const meta = outer.struct(3).i32(1, TYPES[chunk.type]).list(2, I32, chunk.encodings.length);
  for (const encoding of chunk.encodings) writeInteger(writer, ENCODINGS[encoding]);
  meta.list(3, BINARY, 1);
  writeAscii(writer, chunk.name);
  meta.i32(4, CODECS[chunk.codec]).i64(5, rowCount);
  meta.i64(6, chunk.rawSizeBytes).i64(7, chunk.sizeBytes).i64(9, chunk.dataOffset);
  if (chunk.dataOffset > chunk.offset) meta.i64(11, chunk.offset);
  meta.end();
  outer.end();
}

// The type codes of Thrift's compact protocol.
const I32 = 5;
const I64 = 6;
const BINARY = 8;
const LIST = 9;
const STRUCT = 12;
/** A list's header has four bits for its length. From this length on, a varint follows instead. */
const LONG_LIST = 15;

/** Writes the fields of a Thrift struct. Field numbers must ascend, in steps of at most 15. */
class Struct {
  readonly #writer: ByteWriter;
  #lastField = 0;

  constructor(writer: ByteWriter) {
    this.#writer = writer;
  }

  i32(field: number, value: number): this {
    writeInteger(this.#begin(field, I32), value);
    return this;
  }

  i64(field: number, value: number): this {
    writeInteger(this.#begin(field, I64), value);
    return this;
  }

  string(field: number, text: string): this {
    writeAscii(this.#begin(field, BINARY), text);
    return this;
  }

  /** Begins a list, whose elements the caller must write next. */
  list(field: number, type: number, count: number): this {
    this.#begin(field, LIST).appendUint8((Math.min(count, LONG_LIST) << 4) | type);
    if (count >= LONG_LIST) this.#writer.appendVarInt(count);
    return this;
  }

  struct(field: number): Struct {
    return new Struct(this.#begin(field, STRUCT));
  }

  end(): void {
    this.#writer.appendUint8(0);
  }

  #begin(field: number, type: number): ByteWriter {
    this.#writer.appendUint8(((field - this.#lastField) << 4) | type);
    this.#lastField = field;
    return this.#writer;
  }
}

/** Writes a non-negative integer in zigzag encoding, which simply doubles such integers. */
function writeInteger(writer: ByteWriter, value: number): void {
  if (value < 2 ** 30) writer.appendVarInt(value * 2);
  else writer.appendVarBigInt(BigInt(value) * 2n);
}

function writeAscii(writer: ByteWriter, text: string): void {
  writer.appendVarInt(text.length);
  for (let i = 0; i < text.length; i++) writer.appendUint8(text.charCodeAt(i));
}
