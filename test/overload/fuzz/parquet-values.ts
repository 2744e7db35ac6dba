import { decodeParquet, type ParquetColumns } from "../../../libs/block/src/codec/parquet-reader.ts";
import { encodeParquet } from "../../../libs/block/src/codec/parquet-writer.ts";

/**
 * Lets the fuzzer mutate the values in a Parquet file, and keeps the file well-formed. hyparquet
 * does not withstand malformed files, and checksums keep those away from it. What remains to be
 * tested is our own checks of the values.
 */
export class ParquetValues {
  /** The values of all columns, one column after another. */
  readonly bytes: Uint8Array;
  readonly #columns: ParquetColumns;

  constructor(file: Uint8Array) {
    this.#columns = decodeParquet(file, { section: "fuzz" });
    this.bytes = Buffer.concat(Array.from(this.#columns.values(), ({ buffer }) => new Uint8Array(buffer)));
  }

  /** Returns a file with the values of a mutation of {@link bytes}. Missing ones stay as they were. */
  fileWith(mutated: Uint8Array): Uint8Array {
    let offset = 0;
    const columns = Array.from(this.#columns, ([name, original]) => {
      const data = original.slice();
      new Uint8Array(data.buffer).set(mutated.subarray(offset, offset + data.byteLength));
      offset += data.byteLength;
      return { name, data, encoding: "PLAIN" as const };
    });
    return encodeParquet(columns);
  }
}
