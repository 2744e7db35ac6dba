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
 * Creates the error for a read past the end of an object. This counts as data loss, because the
 * object is shorter than its metadata says.
 */
export function rangeBeyondEnd(key: string, { offset, length }: ByteRange): DataLossError {
  return new DataLossError(`object ends before the range: key=${key} offset=${offset} length=${length}`);
}
