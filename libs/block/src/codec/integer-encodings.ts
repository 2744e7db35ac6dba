import { MAX_VARINT32_BYTES, VarintReader, writeVarint } from "@hearth/columns";
import { viewOf } from "@hearth/symbols";

/** Parquet divides deltas into blocks, and those into miniblocks with their own bit width. */
const BLOCK_VALUES = 128;
const MINIBLOCK_VALUES = 32;
const MINIBLOCKS = BLOCK_VALUES / MINIBLOCK_VALUES;
/**
 * The worst-case size of an encoded block: 5 bytes for the minimum delta, 1 byte for each
 * miniblock's bit width, and 4 bytes per value.
 */
const MAX_BLOCK_BYTES = 5 + MINIBLOCKS + BLOCK_VALUES * 4;

/**
 * Encodes 32-bit integers using Parquet's DELTA_BINARY_PACKED encoding. This encoding groups the
 * deltas between consecutive values into blocks, and stores each delta relative to the smallest
 * delta in its block.
 */
export function packDeltas(values: Int32Array): Uint8Array {
  const blocks = Math.ceil(Math.max(0, values.length - 1) / BLOCK_VALUES);
  const bytes = new Uint8Array(20 + blocks * MAX_BLOCK_BYTES);
  let at = 0;
  for (const number of [BLOCK_VALUES, MINIBLOCKS, values.length, zigzag(values[0] ?? 0)])
    at = writeVarint(bytes, at, number);
  const deltas = new Uint32Array(BLOCK_VALUES);
  for (let first = 1; first < values.length; first += BLOCK_VALUES) {
    const count = Math.min(BLOCK_VALUES, values.length - first);
    at = packBlock(deltas.subarray(0, count), fillDeltas(values, first, deltas, count), bytes, at);
  }
  return bytes.subarray(0, at);
}

/**
 * Fills `deltas` with the differences between consecutive values, then subtracts the smallest
 * difference from each entry.
 *
 * @returns the smallest difference.
 */
function fillDeltas(values: Int32Array, first: number, deltas: Uint32Array, count: number): number {
  let least = (values[first]! - values[first - 1]!) | 0;
  for (let i = 0; i < count; i++) {
    const delta = (values[first + i]! - values[first + i - 1]!) | 0;
    deltas[i] = delta;
    if (delta < least) least = delta;
  }
  for (let i = 0; i < count; i++) deltas[i] = deltas[i]! - least;
  return least;
}

function packBlock(deltas: Uint32Array, least: number, bytes: Uint8Array, start: number): number {
  const widths = writeVarint(bytes, start, zigzag(least));
  let at = widths + MINIBLOCKS;
  for (let part = 0; part < MINIBLOCKS; part++) {
    const first = part * MINIBLOCK_VALUES;
    let all = 0;
    for (let i = first; i < Math.min(first + MINIBLOCK_VALUES, deltas.length); i++) all |= deltas[i]!;
    const width = 32 - Math.clz32(all);
    bytes[widths + part] = width;
    if (width > 0) at = packBits(deltas, { first, count: MINIBLOCK_VALUES, width }, bytes, at);
  }
  return at;
}

/**
 * Decodes the output of {@link packDeltas} into `values`.
 *
 * @throws {RangeError} if the bytes are invalid or do not contain exactly `values.length` values.
 */
export function unpackDeltas(bytes: Uint8Array, values: Int32Array): void {
  const reader = pageReader(bytes);
  const view = viewOf(bytes);
  const blockSize = readUint32(reader);
  const parts = readUint32(reader);
  if (blockSize !== BLOCK_VALUES || parts !== MINIBLOCKS)
    throw new RangeError(`unsupported delta block: values=${blockSize} miniblocks=${parts}`);
  const count = readUint32(reader);
  if (count !== values.length)
    throw new RangeError(`wrong number of deltas: actual=${count} expected=${values.length}`);
  let last = unzigzag(readUint32(reader));
  if (count > 0) values[0] = last;
  const deltas = new Int32Array(MINIBLOCK_VALUES);
  for (let first = 1; first < count; first += BLOCK_VALUES) {
    const least = unzigzag(readUint32(reader));
    const widths = reader.position;
    reader.position += MINIBLOCKS;
    for (let part = 0, at = first; part < MINIBLOCKS && at < count; part++, at += MINIBLOCK_VALUES) {
      const width = bytes[widths + part]!;
      const end = reader.position + (MINIBLOCK_VALUES / 8) * width;
      if (!(width <= 32 && end <= bytes.length))
        throw new RangeError(`invalid bit width of deltas: width=${width}`);
      if (width > 0) unpackBits(view, reader.position, { first: 0, count: MINIBLOCK_VALUES, width }, deltas);
      else deltas.fill(0);
      reader.position = end;
      const until = Math.min(MINIBLOCK_VALUES, count - at);
      for (let i = 0; i < until; i++) values[at + i] = last = (last + least + deltas[i]!) | 0;
    }
  }
}

function zigzag(value: number): number {
  return ((value << 1) ^ (value >> 31)) >>> 0;
}

function unzigzag(value: number): number {
  return (value >>> 1) ^ -(value & 1);
}

/**
 * The number of values in a bit-packed group. A value must also repeat at least this many times to
 * be run-length encoded.
 */
const GROUP = 8;

/**
 * Encodes values using Parquet's RLE/bit-packing hybrid. The first byte of the output is the bit
 * width of the values. After that, repeated values are run-length encoded, and all other values are
 * bit-packed in groups of eight. The last group may be incomplete.
 */
export function encodeRuns(values: Uint32Array): Uint8Array {
  const width = 32 - Math.clz32(values.reduce((all, value) => all | value, 0));
  // Allocate for the worst case, in which every group has its own header and needs four bytes per
  // value. Runs of equal values always need less space.
  const bytes = new Uint8Array(1 + Math.ceil(values.length / GROUP) * (GROUP * 4 + 5));
  bytes[0] = width;
  let at = 1;
  let packedFrom = 0;
  const pack = (end: number): void => {
    const groups = Math.ceil((end - packedFrom) / GROUP);
    if (groups === 0) return;
    at = writeVarint(bytes, at, groups * 2 + 1);
    at = packBits(values.subarray(0, end), { first: packedFrom, count: groups * GROUP, width }, bytes, at);
  };
  for (let i = 0; i < values.length;) {
    const end = endOfRun(values, i);
    if (end - i < GROUP) {
      i += GROUP;
      continue;
    }
    pack(i);
    at = writeVarint(bytes, at, (end - i) * 2);
    for (let shift = 0; shift < width; shift += 8) bytes[at++] = values[i]! >>> shift;
    i = packedFrom = end;
  }
  pack(values.length);
  return bytes.subarray(0, at);
}

function endOfRun(values: Uint32Array, first: number): number {
  let end = first + 1;
  while (end < values.length && values[end] === values[first]) end++;
  return end;
}

/**
 * Decodes the output of {@link encodeRuns} into `values`.
 *
 * @throws {RangeError} if the bytes are truncated, or if a run extends past the end of `values`.
 */
export function decodeRuns(bytes: Uint8Array, values: Int32Array): void {
  const width = bytes[0] ?? 0;
  if (width > 32) throw new RangeError(`invalid bit width of runs: width=${width}`);
  const reader = pageReader(bytes);
  reader.position = 1;
  const view = viewOf(bytes);
  for (let filled = 0; filled < values.length;) {
    const header = readUint32(reader);
    const left = values.length - filled;
    const isRepeated = header % 2 === 0;
    const count = isRepeated ? header / 2 : ((header - 1) / 2) * GROUP;
    if (count === 0 || count > left + (isRepeated ? 0 : GROUP - 1))
      throw new RangeError("run is longer than its page");
    const sizeBytes = isRepeated ? Math.ceil(width / 8) : (count / GROUP) * width;
    if (reader.position + sizeBytes > bytes.length) throw new RangeError("run is truncated");
    if (isRepeated) values.fill(repeatedValue(bytes, reader.position, sizeBytes), filled, filled + count);
    else unpackBits(view, reader.position, { first: filled, count: Math.min(count, left), width }, values);
    reader.position += sizeBytes;
    filled += count;
  }
}

function repeatedValue(bytes: Uint8Array, at: number, sizeBytes: number): number {
  let value = 0;
  for (let i = 0; i < sizeBytes; i++) value |= bytes[at + i]! << (8 * i);
  return value;
}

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
function packBits(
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
function unpackBits(bytes: DataView, at: number, range: PackedRange, values: Int32Array): void {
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

/** Returns a reader that reports invalid varints like all other corruption in a Parquet page. */
function pageReader(bytes: Uint8Array): VarintReader {
  return new VarintReader(bytes, () => new RangeError("varint is truncated or too long"));
}

function readUint32(reader: VarintReader): number {
  return reader.number(MAX_VARINT32_BYTES) >>> 0;
}
