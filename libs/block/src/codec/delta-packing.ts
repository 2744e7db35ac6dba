import { writeVarint } from "@hearth/columns";
import { viewOf } from "@hearth/symbols";

import { packBits, unpackBits } from "./bit-packing.ts";
import { pageReader, readUint32 } from "./page-varint.ts";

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
