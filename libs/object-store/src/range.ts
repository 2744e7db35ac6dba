import { DataLossError, InvalidArgumentError } from "@hearth/errors";

import type { ByteRange } from "./object-store.ts";

/**
 * Validates a byte range.
 *
 * @throws {InvalidArgumentError} unless the offset is a non-negative integer and the length is a
 *   positive integer.
 */
export function checkRange({ offset, length }: ByteRange): void {
  if (!Number.isSafeInteger(offset) || !Number.isSafeInteger(length) || offset < 0 || length < 1) {
    throw new InvalidArgumentError(`invalid byte range: offset=${offset} length=${length}`);
  }
}

/**
 * Returns a copy of the given range of an object's bytes.
 *
 * @throws {DataLossError} if the range extends past the end of the object.
 */
export function sliceRange(key: string, bytes: Uint8Array, { offset, length }: ByteRange): Uint8Array {
  if (offset + length > bytes.length) throw rangeBeyondEnd(key, { offset, length });
  return new Uint8Array(bytes.subarray(offset, offset + length));
}

/**
 * Creates the error for a read past the end of an object. This counts as data loss, because the
 * object is shorter than its metadata says.
 */
export function rangeBeyondEnd(key: string, { offset, length }: ByteRange): DataLossError {
  return new DataLossError(`object ends before the range: key=${key} offset=${offset} length=${length}`);
}
