import type { BlockMeta, Dataset, Section } from "@hearth/proto/hearth/block/v1";

/*
 * Computes the encoded size of block metadata without encoding it: encoding thousands of sections
 * only to measure them takes longer than most label queries. Fields are those of `block.proto`,
 * whose tags all take one byte.
 */

/**
 * Returns the protobuf-encoded size of a block's metadata, including the tag and length prefix that
 * it needs as an element of a repeated field.
 */
export function metadataSizeBytes(meta: BlockMeta): number {
  let sum = integer(meta.formatVersion) + text(meta.id) + integer(meta.tenant) + integer(meta.shard);
  sum += integer(meta.level) + wide(meta.minTimeMs) + wide(meta.maxTimeMs) + integer(meta.createdBy);
  sum += wide(meta.sizeBytes);
  for (const dataset of meta.datasets) sum += nested(datasetBytes(dataset));
  // We can't use `text` here, because it counts an empty string as zero bytes. In a repeated field,
  // protobuf encodes empty strings too.
  for (const string of meta.stringTable) sum += nested(Buffer.byteLength(string));
  return nested(sum);
}

function datasetBytes(dataset: Dataset): number {
  let sum = integer(dataset.tenant) + integer(dataset.name) + wide(dataset.minTimeMs);
  sum += wide(dataset.maxTimeMs) + wide(dataset.offset) + wide(dataset.sizeBytes);
  sum += integer(dataset.stacktraceCount) + integer(dataset.symbolBytes);
  sum += integer(dataset.seriesCount) + integer(dataset.profileCount) + wide(dataset.sampleCount);
  for (const section of dataset.sections) sum += nested(sectionBytes(section));
  for (const section of dataset.optionalSections) sum += nested(sectionBytes(section));
  let packed = 0;
  for (const label of dataset.labels) packed += varint(label);
  return packed === 0 ? sum : sum + nested(packed);
}

function sectionBytes({ kind, offset, sizeBytes, rawSizeBytes, crc, codec }: Section): number {
  const fixed = crc === 0 ? 0 : 1 + 4;
  return integer(kind) + wide(offset) + wide(sizeBytes) + wide(rawSizeBytes) + fixed + integer(codec);
}

/**
 * Returns the encoded size of an integer field. A field whose value is 0 is not encoded, so it
 * takes no space.
 */
function integer(value: number): number {
  return value === 0 ? 0 : 1 + varint(value);
}

/**
 * Returns the encoded size of a 64-bit integer field. Converting to `Number` is safe because all
 * values in block metadata are below 2^53.
 */
function wide(value: bigint): number {
  return integer(Number(value));
}

function text(value: string): number {
  return value === "" ? 0 : nested(Buffer.byteLength(value));
}

function nested(sizeBytes: number): number {
  return 1 + varint(sizeBytes) + sizeBytes;
}

/**
 * Returns the number of bytes needed to encode `value` as a varint, which stores seven bits per
 * byte.
 */
function varint(value: number): number {
  let length = 1;
  for (let rest = value; rest >= 0x80; rest /= 0x80) length++;
  return length;
}
