import type { BlockMeta, DatasetMeta, Section, SectionCodec, SectionKind } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { ByteReader, ByteWriter } from "@hearth/columns";
import type { DatasetKind, Vocabulary } from "./vocabulary.ts";

/**
 * Encodes block metadata as compact records for the index. A record does not include the block's
 * ID.
 *
 * Each dataset is stored as a kind, a length in bytes, and the dataset's numeric fields. The kind
 * refers to the vocabulary entry that holds the dataset's tenant, service and label sets. The
 * length lets a query skip over datasets that it does not need.
 */

/**
 * A block record stores each section kind and codec as an index into these lists, so new entries
 * must only be added at the end.
 */
const SECTION_KINDS: readonly SectionKind[] = [
  "series",
  "profiles",
  "names",
  "tree",
  "samples",
  "symbols",
  "rollup",
];
const SECTION_CODECS: readonly SectionCodec[] = ["none", "zstd"];

/** A block record without its datasets. */
export interface RecordHead {
  readonly formatVersion: number;
  readonly tenant: string;
  readonly shard: number;
  readonly level: number;
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  readonly createdBy: string;
  readonly sizeBytes: number;
  readonly datasetCount: number;
}

/**
 * Encodes a block as a record and appends it to `out`. Any new strings and dataset kinds are added
 * to the vocabulary.
 *
 * @param scratch - a temporary buffer, whose contents are overwritten.
 */
export function encodeRecord(
  block: BlockMeta,
  vocabulary: Vocabulary,
  out: ByteWriter,
  scratch: ByteWriter,
): void {
  out.integer(block.formatVersion);
  out.integer(vocabulary.stringNumber(block.tenant));
  out.integer(block.shard);
  out.integer(block.level);
  out.integer(block.minTimeMs);
  out.integer(block.maxTimeMs - block.minTimeMs);
  out.integer(vocabulary.stringNumber(block.createdBy));
  out.integer(block.sizeBytes);
  out.integer(block.datasets.length);
  for (const dataset of block.datasets) {
    scratch.clear();
    encodeDataset(dataset, block.minTimeMs, scratch);
    out.integer(vocabulary.kindNumber(dataset));
    out.integer(scratch.length);
    out.bytes(scratch.written());
  }
  // The last field is optional. It is omitted if no deletion has been applied to the block, which
  // is the common case.
  const applied = block.origin?.deletionsApplied ?? 0;
  if (applied > 0) out.integer(applied);
}

/**
 * Returns the highest deletion number that has been applied to the block, or 0 if no deletion has
 * been applied.
 */
export function decodeDeletionsApplied(bytes: ByteReader): number {
  for (let left = skipRecordHead(bytes); left > 0; left--) {
    bytes.integer();
    bytes.skip(bytes.integer());
  }
  return bytes.isAtEnd ? 0 : bytes.integer();
}

/**
 * Reads the head of a record and leaves the reader at the first dataset.
 *
 * @throws {DataLossError} when the record ends early.
 */
export function decodeRecordHead(bytes: ByteReader, vocabulary: Vocabulary): RecordHead {
  const formatVersion = bytes.integer();
  const tenant = vocabulary.string(bytes.integer());
  const shard = bytes.integer();
  const level = bytes.integer();
  const minTimeMs = bytes.integer();
  const maxTimeMs = minTimeMs + bytes.integer();
  const createdBy = vocabulary.string(bytes.integer());
  const sizeBytes = bytes.integer();
  const datasetCount = bytes.integer();
  return { formatVersion, tenant, shard, level, minTimeMs, maxTimeMs, createdBy, sizeBytes, datasetCount };
}

/**
 * Skips the head of a record without allocating.
 *
 * @returns the number of datasets that follow.
 */
export function skipRecordHead(bytes: ByteReader): number {
  for (let i = 0; i < 8; i++) bytes.integer();
  return bytes.integer();
}

/**
 * Decodes a dataset's numeric fields and combines them with the names from `kind`.
 *
 * @param kind - the dataset's vocabulary entry.
 * @throws {DataLossError} if the record is truncated or refers to an unknown section kind or codec.
 */
export function decodeDataset(bytes: ByteReader, kind: DatasetKind, blockMinTimeMs: number): DatasetMeta {
  const minTimeMs = blockMinTimeMs + bytes.integer();
  const maxTimeMs = minTimeMs + bytes.integer();
  const offset = bytes.integer();
  const sizeBytes = bytes.integer();
  const sections: Section[] = [];
  for (let left = bytes.integer(); left > 0; left--) sections.push(decodeSection(bytes, offset));
  const seriesCount = bytes.integer();
  const profileCount = bytes.integer();
  const sampleCount = bytes.integer();
  return {
    tenant: kind.tenant,
    service: kind.service,
    labelSets: kind.labelSets,
    minTimeMs,
    maxTimeMs,
    offset,
    sizeBytes,
    sections,
    seriesCount,
    profileCount,
    sampleCount,
  };
}

function encodeDataset(dataset: DatasetMeta, blockMinTimeMs: number, out: ByteWriter): void {
  out.integer(dataset.minTimeMs - blockMinTimeMs);
  out.integer(dataset.maxTimeMs - dataset.minTimeMs);
  out.integer(dataset.offset);
  out.integer(dataset.sizeBytes);
  out.integer(dataset.sections.length);
  for (const section of dataset.sections) encodeSection(section, dataset.offset, out);
  out.integer(dataset.seriesCount);
  out.integer(dataset.profileCount);
  out.integer(dataset.sampleCount);
}

function encodeSection(section: Section, datasetOffset: number, out: ByteWriter): void {
  out.integer(SECTION_KINDS.indexOf(section.kind));
  out.integer(section.offset - datasetOffset);
  out.integer(section.sizeBytes);
  out.integer(section.rawSizeBytes);
  out.uint32(section.crc);
  out.integer(SECTION_CODECS.indexOf(section.codec));
}

function decodeSection(bytes: ByteReader, datasetOffset: number): Section {
  const kind = SECTION_KINDS[bytes.integer()];
  const offset = datasetOffset + bytes.integer();
  const sizeBytes = bytes.integer();
  const rawSizeBytes = bytes.integer();
  const crc = bytes.uint32();
  const codec = SECTION_CODECS[bytes.integer()];
  if (!kind || !codec) throw new DataLossError("a record has an unknown section");
  return { kind, offset, sizeBytes, rawSizeBytes, crc, codec };
}
