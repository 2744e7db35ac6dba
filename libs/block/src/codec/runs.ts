import { writeVarint } from "@hearth/columns";
import { viewOf } from "@hearth/symbols";

import { packBits, unpackBits } from "./bit-packing.ts";
import { pageReader, readUint32 } from "./page-varint.ts";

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
