/**
 * A value of up to this width fits into one 32-bit word, no matter at which bit of a byte it
 * starts.
 */
const NARROW_BITS = 25;

/**
 * Packs numbers of `width` bits, lowest bit first, as Parquet does.
 *
 * @param values - unsigned, below `2 ** width`. If fewer than `count` are left, zeros follow.
 * @param count - a multiple of 8, so that the result ends at a byte boundary.
 * @param width - at most 32.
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
    // Write 16 bits first, so that the buffer never holds more than 23.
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
 * Reads what {@link packBits} wrote.
 *
 * @param bytes - must hold at least `count * width` bits from `at` on.
 * @param width - at most 32.
 * @param values - receives the numbers; 32-bit numbers are reinterpreted as signed.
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
  // Offset of the last complete word. Beyond it, bytes are read one by one.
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
