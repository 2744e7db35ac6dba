import { DataLossError } from "@hearth/errors";
import { joinBytes, splitBytes } from "./byte-streams.ts";
import { packDeltas, unpackDeltas } from "./delta-packing.ts";
import { decodeRuns, encodeRuns } from "./runs.ts";

export type ColumnValues = Int32Array | Float64Array;

/** How a page's values are encoded before compression. Dictionary pages are always PLAIN. */
export type PageEncoding = "PLAIN" | "DELTA_BINARY_PACKED" | "BYTE_STREAM_SPLIT";

/** Encodes values as the contents of a Parquet page. The result may share memory with `values`. */
export function encodePage(values: ColumnValues, encoding: PageEncoding): Uint8Array {
  if (encoding === "DELTA_BINARY_PACKED") return packDeltas(values as Int32Array);
  if (encoding === "BYTE_STREAM_SPLIT") return splitBytes(values);
  // No byte swapping is needed, because Parquet and all supported processors are little-endian.
  return new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
}

/** Encodes a page of dictionary indexes. */
export const encodeIndexPage: (indexes: Uint32Array) => Uint8Array = encodeRuns;

/**
 * Decodes a Parquet page.
 *
 * @param content - the decompressed content of the page.
 * @param dictionary - the column's dictionary, if it has one.
 * @param values - the output array for the decoded values.
 * @throws {DataLossError | RangeError} if the content does not match `encoding` or is too short.
 */
export function decodePage(
  content: Uint8Array,
  encoding: string,
  dictionary: ColumnValues | undefined,
  values: ColumnValues,
): void {
  if (encoding === "PLAIN") decodePlain(content, values);
  else if (encoding === "BYTE_STREAM_SPLIT") joinBytes(content, values);
  else if (encoding === "DELTA_BINARY_PACKED" && values instanceof Int32Array) unpackDeltas(content, values);
  else if (encoding === "RLE_DICTIONARY" && dictionary) decodeIndexes(content, dictionary, values);
  else throw new DataLossError(`unsupported encoding: encoding=${encoding}`);
}

function decodePlain(content: Uint8Array, values: ColumnValues): void {
  if (content.length < values.byteLength) throw new RangeError("values are truncated");
  const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
  bytes.set(content.subarray(0, values.byteLength));
}

function decodeIndexes(content: Uint8Array, dictionary: ColumnValues, values: ColumnValues): void {
  // The indexes borrow the end of the output, where each is read before a value overwrites it.
  const { buffer, byteOffset, byteLength, length } = values;
  const indexes = new Int32Array(buffer, byteOffset + byteLength - 4 * length, length);
  decodeRuns(content, indexes);
  if (dictionary instanceof Float64Array) pickDoubles(dictionary, indexes, values);
  else pickIntegers(dictionary, indexes, values);
}

function pickDoubles(dictionary: Float64Array, indexes: Int32Array, values: ColumnValues): void {
  for (let i = 0; i < indexes.length; i++) values[i] = dictionary[indexes[i]!] ?? beyondDictionary();
}

/**
 * Looks up each index in a dictionary of integers. This deliberately duplicates {@link
 * pickDoubles}, so that the JIT compiler can specialize each function for one array type. The
 * specialized code is twice as fast.
 */
function pickIntegers(dictionary: Int32Array, indexes: Int32Array, values: ColumnValues): void {
  for (let i = 0; i < indexes.length; i++) values[i] = dictionary[indexes[i]!] ?? beyondDictionary();
}

function beyondDictionary(): never {
  throw new RangeError("index beyond the dictionary");
}
