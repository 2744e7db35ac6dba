/**
 * Writes an unsigned 32-bit integer as a varint, and returns the offset after the last byte
 * written.
 */
export function writeVarint(bytes: Uint8Array, at: number, value: number): number {
  let to = at;
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) bytes[to++] = rest | 0x80;
  bytes[to++] = rest;
  return to;
}

/**
 * Reads an unsigned 32-bit varint and advances `reader.at` past it.
 *
 * @throws {RangeError} if the varint is truncated or too long.
 */
export function readVarint(reader: { readonly bytes: Uint8Array; at: number }): number {
  let value = 0;
  for (let shift = 0; shift < 35; shift += 7) {
    const byte = reader.bytes[reader.at++];
    if (byte === undefined) break;
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) return value >>> 0;
  }
  throw new RangeError("varint is truncated or too long");
}
