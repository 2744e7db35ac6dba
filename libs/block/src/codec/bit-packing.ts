/**
 * The largest bit width at which a packed value can always be fetched with a single 32-bit read. A
 * value may start up to 7 bits into a byte, which leaves 25 bits.
 */
const NARROW_BITS = 25;

/** `count` numbers of `width` bits each, from position `first` of an array. */
interface PackedRange {
  readonly first: number;
  readonly count: number;
  readonly width: number;
}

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
  { first, count, width }: PackedRange,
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
export function unpackBits(bytes: DataView, at: number, range: PackedRange, values: Int32Array): void {
  const { first, count, width } = range;
  if (width > NARROW_BITS) return unpackWide(bytes, at, range, values);
  const mask = (1 << width) - 1;
  // This is the last offset at which a full 32-bit word can be read. Values that start after it are
  // read one byte at a time.
  const lastWord = bytes.byteLength - 4;
  for (let i = first, bit = at * 8; i < first + count; i++, bit += width) {
    const start = bit >>> 3;
    const word = start <= lastWord ? bytes.getInt32(start, true) : wordAtEnd(bytes, start);
    values[i] = (word >>> (bit & 7)) & mask;
  }
}

function wordAtEnd(bytes: DataView, start: number): number {
  let word = 0;
  for (let at = start; at < bytes.byteLength; at++) word |= bytes.getUint8(at) << (8 * (at - start));
  return word;
}

function unpackWide(
  bytes: DataView,
  at: number,
  { first, count, width }: PackedRange,
  values: Int32Array,
): void {
  let from = at;
  let buffer = 0;
  let bits = 0;
  const take = (wanted: number): number => {
    for (; bits < wanted; bits += 8) buffer |= bytes.getUint8(from++) << bits;
    const value = buffer & (2 ** wanted - 1);
    buffer >>>= wanted;
    bits -= wanted;
    return value;
  };
  for (let i = first; i < first + count; i++) values[i] = take(16) | (take(width - 16) << 16);
}
