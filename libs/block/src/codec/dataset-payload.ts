/**
 * The payload of a dataset holds its sections, counts and reach. Only readers of the block need them,
 * so the metastore stores a payload as it arrives. The encoding is part of the metastore's Raft log
 * and snapshots, so changing it requires a new version of that state.
 */
import type { ByteReader, ByteWriter } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";

import type { DatasetMeta, Section, SectionCodec, SectionKind } from "../block-meta.ts";
import { type Reach, reachOf } from "../reach.ts";

export type DatasetCounts = Pick<
  DatasetMeta,
  "seriesCount" | "rowCount" | "sampleCount" | "stacktraceCount" | "symbolBytes"
>;

export type DatasetPayload = DatasetCounts & Reach & Pick<DatasetMeta, "sections">;

/** Kinds and codecs are stored as indexes into these lists, so add new ones only at the end. */
const SECTION_KINDS: readonly SectionKind[] = [
  "series",
  "profiles",
  "names",
  "samples",
  "symbols",
  "rows",
  "batches",
  "subsamples",
  "retained",
  "minutes",
  "hours",
  "ids",
  "instances",
  "endpoints",
];
const SECTION_CODECS: readonly SectionCodec[] = ["none", "zstd"];

/** `BlockMeta` messages have 32 bits for the reach, and for all counts but that of the samples. */
const MAX_COUNT = 0xffff_ffff;

export function encodePayload(dataset: DatasetMeta, out: ByteWriter): void {
  out.integer(dataset.sections.length);
  for (const section of dataset.sections) {
    out.integer(SECTION_KINDS.indexOf(section.kind));
    out.integer(section.offset - dataset.offset);
    out.integer(section.sizeBytes);
    out.integer(section.rawSizeBytes);
    out.uint32(section.crc);
    out.integer(SECTION_CODECS.indexOf(section.codec));
  }
  out.integer(dataset.seriesCount);
  out.integer(dataset.rowCount);
  out.integer(dataset.sampleCount);
  out.integer(dataset.stacktraceCount);
  out.integer(dataset.symbolBytes);
  out.integer(dataset.rateReachMs ?? 0);
  out.integer(dataset.gaugeReachMs ?? 0);
}

/**
 * Decodes the payload of the dataset that starts at `datasetOffset` in its block.
 *
 * @throws {DataLossError} if the payload is truncated, has an unknown section kind or codec, or has
 *   a count that is out of range.
 */
export function decodePayload(bytes: ByteReader, datasetOffset: number): DatasetPayload {
  const sections: Section[] = [];
  for (let left = bytes.integer(); left > 0; left--) sections.push(decodeSection(bytes, datasetOffset));
  const counts = readCounts(bytes);
  const [rateReachMs, gaugeReachMs] = [bytes.integer(), bytes.integer()];
  if (Math.max(rateReachMs, gaugeReachMs) > MAX_COUNT)
    throw new DataLossError("block: a dataset has a reach that is out of range");
  return { sections, ...counts, ...reachOf(rateReachMs, gaugeReachMs) };
}

/**
 * Reads only the counts from a payload. The result doesn't depend on which kinds of
 * sections this version knows.
 *
 * @throws {DataLossError} if the payload is truncated, or has a count that is out of range.
 */
export function decodeCounts(bytes: ByteReader): DatasetCounts {
  for (let left = bytes.integer(); left > 0; left--) {
    // Skip the kind, the offset and both sizes, then the CRC, and then the codec.
    for (let field = 0; field < 4; field++) bytes.integer();
    bytes.skip(4);
    bytes.integer();
  }
  return readCounts(bytes);
}

function readCounts(bytes: ByteReader): DatasetCounts {
  const seriesCount = bytes.integer();
  const rowCount = bytes.integer();
  const sampleCount = bytes.integer();
  const stacktraceCount = bytes.integer();
  const symbolBytes = bytes.integer();
  if (Math.max(seriesCount, rowCount, stacktraceCount, symbolBytes) > MAX_COUNT)
    throw new DataLossError("block: a dataset has a count that is out of range");
  return { seriesCount, rowCount, sampleCount, stacktraceCount, symbolBytes };
}

function decodeSection(bytes: ByteReader, datasetOffset: number): Section {
  const kind = SECTION_KINDS[bytes.integer()];
  const offset = datasetOffset + bytes.integer();
  const sizeBytes = bytes.integer();
  const rawSizeBytes = bytes.integer();
  const crc = bytes.uint32();
  const codec = SECTION_CODECS[bytes.integer()];
  if (!kind || !codec) throw new DataLossError("block: a dataset has an unknown section");
  return { kind, offset, sizeBytes, rawSizeBytes, crc, codec };
}
