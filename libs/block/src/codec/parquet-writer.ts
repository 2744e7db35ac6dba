import { releaseBytes } from "@hearth/runtime";
import { ByteWriter, parquetWrite, type ColumnSource } from "hyparquet-writer";

import type { ColumnValues } from "./parquet-reader.ts";
import { compressZstd } from "./zstd.ts";

export type ParquetEncoding = "PLAIN" | "DELTA_BINARY_PACKED" | "BYTE_STREAM_SPLIT" | "RLE_DICTIONARY";

/**
 * A Parquet column of 32-bit integers or doubles. Columns are never nested and contain no nulls, so
 * they can be decoded into typed arrays.
 */
export interface ParquetColumn {
  readonly name: string;
  readonly data: ColumnValues;
  /** The encoding to apply before compression. */
  readonly encoding: ParquetEncoding;
}

/**
 * Columns below this size are stored uncompressed, because the space saved would not justify the
 * cost of starting the compressor.
 */
const COMPRESS_FROM_BYTES = 1024;

/**
 * Encodes a complete Parquet file with one row group, which any Parquet reader can open. All
 * columns must have the same length.
 */
export function encodeParquet(columns: readonly ParquetColumn[]): Uint8Array {
  const temporary: Uint8Array[] = [];
  const compress = (raw: Uint8Array): Uint8Array => {
    temporary.push(raw);
    return compressZstd(raw);
  };
  const writer = new ByteWriter(4096);
  // With a writer in memory, this is synchronous.
  void parquetWrite({
    writer,
    columnData: columns.map(sourceOf),
    compressors: { ZSTD: compress },
    // We always read whole columns, so statistics and further row groups or pages would not help.
    statistics: false,
    rowGroupSize: Infinity,
    pageSize: 0,
  });
  // A merge would otherwise pile these up between garbage collections.
  for (const bytes of temporary) releaseBytes(bytes);
  return writer.getBytes();
}

function sourceOf({ name, data, encoding }: ParquetColumn): ColumnSource {
  return {
    name,
    data,
    type: data instanceof Int32Array ? "INT32" : "DOUBLE",
    nullable: false,
    encoding,
    codec: data.byteLength < COMPRESS_FROM_BYTES ? "UNCOMPRESSED" : "ZSTD",
  };
}
