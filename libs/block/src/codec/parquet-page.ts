import { DataLossError } from "@hearth/errors";

import { decodeRuns, encodeRuns, packDeltas, unpackDeltas } from "./integer-encodings.ts";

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

type Values = Int32Array | Float64Array;

/**
 * Encodes values using Parquet's BYTE_STREAM_SPLIT encoding, which stores the first byte of every
 * value, then the second byte of every value, and so on. When the values are whole numbers, most of
 * these byte streams contain only zeros.
 */
function splitBytes(values: Values): Uint8Array {
  const count = values.length;
  const wordsPerValue = values.BYTES_PER_ELEMENT / 4;
  const words = new Uint32Array(values.buffer, values.byteOffset, count * wordsPerValue);
  const bytes = new Uint8Array(values.byteLength);
  for (let wordIndex = 0; wordIndex < wordsPerValue; wordIndex++) {
    const first = wordIndex * 4 * count;
    for (let i = 0, at = wordIndex; i < count; i++, at += wordsPerValue) {
      const word = words[at]!;
      if (word === 0) continue;
      bytes[first + i] = word;
      bytes[first + count + i] = word >>> 8;
      bytes[first + 2 * count + i] = word >>> 16;
      bytes[first + 3 * count + i] = word >>> 24;
    }
  }
  return bytes;
}

/**
 * Decodes the output of {@link splitBytes} into `values`.
 *
 * @throws {RangeError} if there are not enough bytes to fill `values`.
 */
function joinBytes(bytes: Uint8Array, values: Values): void {
  const count = values.length;
  if (bytes.length < values.byteLength) throw new RangeError("values are truncated");
  const wordsPerValue = values.BYTES_PER_ELEMENT / 4;
  const words = new Uint32Array(values.buffer, values.byteOffset, count * wordsPerValue);
  for (let wordIndex = 0; wordIndex < wordsPerValue; wordIndex++) {
    const first = wordIndex * 4 * count;
    for (let i = 0, at = wordIndex; i < count; i++, at += wordsPerValue) {
      words[at] =
        bytes[first + i]! |
        (bytes[first + count + i]! << 8) |
        (bytes[first + 2 * count + i]! << 16) |
        (bytes[first + 3 * count + i]! << 24);
    }
  }
}
