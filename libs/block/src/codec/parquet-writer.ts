import { grown, heap } from "@hearth/columns";
import { finish, mix, SlotTable } from "@hearth/symbols";
import { ByteWriter } from "hyparquet-writer";

import type { ByteSink } from "../byte-sink.ts";
import {
  type Codec,
  type ColumnChunk,
  type Encoding,
  type PageKind,
  type RowGroup,
  writeFooter,
  writePageHeader,
} from "./parquet-metadata.ts";
import { type ColumnValues, encodeIndexPage, encodePage, type PageEncoding } from "./parquet-page.ts";
import { compressZstd } from "./zstd.ts";

/**
 * A Parquet column of 32-bit integers or doubles. Columns are never nested and contain no nulls, so
 * they can be decoded into typed arrays.
 */
export interface ParquetColumn {
  readonly name: string;
  readonly data: ColumnValues;
  /**
   * The encoding to apply before compression. DICTIONARY_OR_SPLIT is meant for doubles: it selects
   * RLE_DICTIONARY if the column has few distinct values, and BYTE_STREAM_SPLIT otherwise. Both
   * encodings compress better and faster than PLAIN.
   */
  readonly encoding: PageEncoding | "RLE_DICTIONARY" | "DICTIONARY_OR_SPLIT";
}

/** The magic number "PAR1", which begins and ends every Parquet file. */
export const MAGIC: Uint8Array = new TextEncoder().encode("PAR1");

/**
 * Columns below this size are stored uncompressed, because the space saved would not justify the
 * cost of starting the compressor. A row group can be read without the footer, by deriving each
 * column's codec from its size, so a new value would make stored blocks unreadable.
 */
const COMPRESS_FROM_BYTES = 1024;

/** The maximum size of a page, measured before its values are encoded. */
const PAGE_BYTES = 1 << 22;

/** DICTIONARY_OR_SPLIT uses a dictionary only up to this size, so that an index fits in a byte. */
const MAX_DISTINCT = 256;
/** DICTIONARY_OR_SPLIT uses a dictionary only if values occur this many times on average. */
const MIN_REPEATS = 16;

/** The encoded pages of a column, not yet compressed. */
interface EncodedColumn {
  readonly encodings: Encoding[];
  readonly dictionary: { readonly page: Uint8Array; readonly count: number } | undefined;
  readonly pages: readonly { readonly page: Uint8Array; readonly count: number }[];
}

/**
 * Encodes a complete Parquet file with one row group, which any Parquet reader can open. All
 * columns must have the same length.
 */
export function encodeParquet(columns: readonly ParquetColumn[]): Uint8Array {
  const writer = new ByteWriter(4096);
  writer.appendBytes(MAGIC);
  const chunks = columns.map((column) => writeChunk(writer, column, 0));
  writeFooter(writer, [{ chunks, rowCount: columns[0]?.data.length ?? 0 }]);
  writer.appendBytes(MAGIC);
  return writer.getBytes();
}

/** Streams a Parquet file to a sink, one row group at a time. */
export class ParquetFile {
  readonly #sink: ByteSink;
  readonly #groups: RowGroup[] = [];
  readonly #schema = new Map<string, ColumnChunk["type"]>();
  #sizeBytes = MAGIC.length;

  constructor(sink: ByteSink) {
    this.#sink = sink;
    sink.write(MAGIC);
  }

  /**
   * Writes columns of the same length as a row group. A column of zeros may be left out.
   *
   * @returns what was written, and its offset in the file.
   */
  addRowGroup(columns: readonly ParquetColumn[]): { offset: number; bytes: Uint8Array } {
    const offset = this.#sizeBytes;
    const writer = new ByteWriter(1024);
    const chunks = columns.map((column) => writeChunk(writer, column, offset));
    for (const { name, type } of chunks) this.#schema.set(name, type);
    this.#groups.push({ chunks, rowCount: columns[0]?.data.length ?? 0 });
    const bytes = writer.getBytes();
    this.#sink.write(bytes);
    this.#sizeBytes += bytes.length;
    return { offset, bytes };
  }

  /** Writes the columns that were left out, since Parquet wants them all, and then the footer. */
  finish(): void {
    const writer = new ByteWriter(1024);
    const groups = this.#groups.map(({ chunks, rowCount }) => {
      const chunkOf = ([name, type]: [string, ColumnChunk["type"]]): ColumnChunk => {
        const written = chunks.find((chunk) => chunk.name === name);
        if (written) return written;
        const data = type === "INT32" ? new Int32Array(rowCount) : new Float64Array(rowCount);
        return writeChunk(writer, { name, data, encoding: "PLAIN" }, this.#sizeBytes);
      };
      return { chunks: Array.from(this.#schema, chunkOf), rowCount };
    });
    writeFooter(writer, groups);
    writer.appendBytes(MAGIC);
    this.#sink.write(writer.getBytes());
  }
}

/** @param start - the offset in the file at which the content of `writer` will lie. */
function writeChunk(writer: ByteWriter, column: ParquetColumn, start: number): ColumnChunk {
  const { name, data } = column;
  const codec = codecFor(data);
  const offset = start + writer.offset;
  const { encodings, dictionary, pages } = encodeColumn(column);
  let rawSizeBytes = 0;
  if (dictionary) {
    const { page, count } = dictionary;
    rawSizeBytes += writePage(writer, page, codec, { type: "dictionary", count, encoding: "PLAIN" });
  }
  const dataOffset = start + writer.offset;
  for (const { page, count } of pages)
    rawSizeBytes += writePage(writer, page, codec, { type: "data", count, encoding: encodings.at(-1)! });
  const sizeBytes = start + writer.offset - offset;
  return { name, type: physicalType(data), encodings, codec, offset, dataOffset, sizeBytes, rawSizeBytes };
}

/**
 * Writes a page and its header, compressing the page with the given codec.
 *
 * @returns the size of the header plus the uncompressed size of the page.
 */
function writePage(writer: ByteWriter, page: Uint8Array, codec: Codec, kind: PageKind): number {
  const start = writer.offset;
  const stored = codec === "ZSTD" ? compressZstd(page) : page;
  writePageHeader(writer, kind, { sizeBytes: stored.length, rawSizeBytes: page.length });
  const rawBytes = writer.offset - start + page.length;
  writer.appendBytes(stored);
  return rawBytes;
}

function encodeColumn({ data, encoding }: ParquetColumn): EncodedColumn {
  if (encoding === "RLE_DICTIONARY") return encodeDictionary(buildDictionary(data)!);
  if (encoding !== "DICTIONARY_OR_SPLIT") return encodeEach(data, encoding);
  const dictionary = buildDictionary(data, Math.min(MAX_DISTINCT, Math.floor(data.length / MIN_REPEATS)));
  return dictionary ? encodeDictionary(dictionary) : encodeEach(data, "BYTE_STREAM_SPLIT");
}

function encodeEach(data: ColumnValues, encoding: PageEncoding): EncodedColumn {
  const pages = pagesOf(data).map((values) => ({ page: encodePage(values, encoding), count: values.length }));
  return { encodings: [encoding], dictionary: undefined, pages };
}

function encodeDictionary({
  distinct,
  indexes,
}: NonNullable<ReturnType<typeof buildDictionary>>): EncodedColumn {
  return {
    encodings: ["PLAIN", "RLE_DICTIONARY"],
    dictionary: { page: encodePage(distinct, "PLAIN"), count: distinct.length },
    pages: pagesOf(indexes).map((values) => ({ page: encodeIndexPage(values), count: values.length })),
  };
}

function pagesOf<T extends ColumnValues | Uint32Array>(values: T): T[] {
  const perPage = PAGE_BYTES / values.BYTES_PER_ELEMENT;
  const pages: T[] = [];
  for (let at = 0; at < values.length; at += perPage) pages.push(values.subarray(at, at + perPage) as T);
  return pages;
}

function physicalType(data: ColumnValues): "INT32" | "DOUBLE" {
  return data.BYTES_PER_ELEMENT === 4 ? "INT32" : "DOUBLE";
}

/** Returns the codec with which a column is stored. */
export function codecFor(data: ColumnValues): Codec {
  return data.byteLength < COMPRESS_FROM_BYTES ? "UNCOMPRESSED" : "ZSTD";
}

type Values = Int32Array | Float64Array;

/**
 * A dictionary-encoded column. `distinct` lists each value once, and `indexes` holds an index into
 * that list for every row.
 */
export interface Dictionary<T extends Values> {
  readonly distinct: T;
  readonly indexes: Uint32Array;
}

/**
 * Dictionary-encodes a column. The distinct values are listed in order of first occurrence.
 *
 * @returns the dictionary, or undefined if the column has more than `maxDistinct` distinct values.
 */
function buildDictionary<T extends Values>(values: T, maxDistinct = Infinity): Dictionary<T> | undefined {
  const table = new SlotTable();
  const indexes = new Uint32Array(values.length);
  // Compare bits instead of numbers, so that 0 and -0 stay distinct.
  const words = new Int32Array(values.buffer, values.byteOffset, values.byteLength / 4);
  const width = values.BYTES_PER_ELEMENT / 4;
  let firsts = new Uint32Array(16);
  for (let i = 0, at = 0; i < values.length; i++, at += width) {
    const low = words[at]!;
    const high = words[at + width - 1]!;
    if (i > 0 && low === words[at - width] && high === words[at - 1]) {
      indexes[i] = indexes[i - 1]!;
      continue;
    }
    const hash = finish(mix(mix(0, low), high));
    let id = table.firstWith(hash);
    while (id >= 0 && (words[firsts[id]!] !== low || words[firsts[id]! + width - 1] !== high)) {
      id = table.nextWith(hash);
    }
    if (id < 0) {
      if (table.count === maxDistinct) return undefined;
      id = table.add(hash);
      firsts = grown(firsts, table.count, heap);
      firsts[id] = at;
    }
    indexes[i] = id;
  }
  const distinct = values.slice(0, table.count) as T;
  for (let id = 0; id < distinct.length; id++) distinct[id] = values[firsts[id]! / width]!;
  return { distinct, indexes };
}
