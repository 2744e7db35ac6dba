/**
 * The largest bit width at which a packed value can always be fetched with a single 32-bit read. A
 * value may start up to 7 bits into a byte, which leaves 25 bits.
 */
const NARROW_BITS = 25;

/**
 * Bit-packs numbers using `width` bits each, least significant bit first, as Parquet does.
 *
 * @param values - unsigned numbers below `2 ** width`. If the array ends before `count` numbers
 *   have been written, the output is padded with zeros.
 * @param count - how many numbers to write. It must be a multiple of 8, so that the output ends on
 *   a byte boundary.
 * @param width - the number of bits per value, at most 32.
 * @returns the offset after the last byte written.
 */
export function packBits(
  values: Uint32Array,
  { first, count, width }: { first: number; count: number; width: number },
  bytes: Uint8Array,
  at: number,
): number {
  const end = Math.min(first + count, values.length);
  let to = at;
  let buffer = 0;
  let bits = 0;
  for (let i = first; i < end; i++) {
    let value = values[i]!;
    let left = width;
    // Write wide values in two steps, starting with the low 16 bits. This way `buffer` never holds
    // more than 23 bits and cannot overflow.
    if (width > 16) {
      buffer |= (value & 0xffff) << bits;
      for (bits += 16; bits >= 8; bits -= 8, buffer >>>= 8) bytes[to++] = buffer;
      value >>>= 16;
      left -= 16;
    }
    buffer |= value << bits;
    for (bits += left; bits >= 8; bits -= 8, buffer >>>= 8) bytes[to++] = buffer;
  }
  const endOfBytes = at + (count * width) / 8;
  for (; to < endOfBytes; buffer = 0) bytes[to++] = buffer;
  return endOfBytes;
}

/**
 * Unpacks numbers that were written by {@link packBits}.
 *
 * @param bytes - the packed data. It must contain at least `count * width` bits starting at offset
 *   `at`.
 * @param width - the number of bits per value, at most 32.
 * @param values - the output array. Numbers that use all 32 bits are reinterpreted as signed.
 */
export function unpackBits(
  bytes: Uint8Array,
  at: number,
  { count, width }: { count: number; width: number },
  values: Int32Array,
): void {
  if (width > NARROW_BITS) return unpackWide(bytes, at, { count, width }, values);
  const mask = 2 ** width - 1;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  // This is the last offset at which a full 32-bit word can be read. Values that start after it are
  // read one byte at a time.
  const lastWord = bytes.length - 4;
  for (let i = 0, bit = at * 8; i < count; i++, bit += width) {
    const first = bit >>> 3;
    const word = first <= lastWord ? view.getInt32(first, true) : wordAtEnd(bytes, first);
    values[i] = (word >>> (bit & 7)) & mask;
  }
}

function wordAtEnd(bytes: Uint8Array, first: number): number {
  let word = 0;
  for (let at = first; at < bytes.length; at++) word |= bytes[at]! << (8 * (at - first));
  return word;
}

function unpackWide(
  bytes: Uint8Array,
  at: number,
  { count, width }: { count: number; width: number },
  values: Int32Array,
): void {
  let from = at;
  let buffer = 0;
  let bits = 0;
  const take = (wanted: number): number => {
    for (; bits < wanted; bits += 8) buffer |= bytes[from++]! << bits;
    const value = buffer & (2 ** wanted - 1);
    buffer >>>= wanted;
    bits -= wanted;
    return value;
  };
  for (let i = 0; i < count; i++) values[i] = take(16) | (take(width - 16) << 16);
}
