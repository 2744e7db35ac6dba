import {
  type BlockMeta,
  type DatasetCounts,
  type DatasetMeta,
  type DatasetPayload,
  decodeCounts,
  decodePayload,
  encodePayload,
  type OpaqueBlock,
  kindOfLevel,
  type BlockKind,
} from "@hearth/block";
import { ByteReader, type ByteWriter } from "@hearth/columns";
import type { DatasetDescriptor, SharedDescriptor } from "./shared-names.ts";
import type { Vocabulary } from "./vocabulary.ts";

/**
 * Encodes block metadata as compact records for the index. A record does not include the block's
 * ID.
 *
 * Each dataset is stored as a descriptor, a length in bytes, and the dataset's numeric fields: its
 * time range, offset and size, and its payload (counts and section locations). The descriptor
 * refers to the vocabulary entry that holds the dataset's tenant, service and label sets. The
 * length lets a query skip over datasets that it does not need.
 */

/** A block that is being registered. Its payloads need not have been decoded. */
export type NewBlock = BlockMeta | OpaqueBlock;

/**
 * Stands in for a payload that cannot be decoded. The leader rejects such payloads, but applying a
 * command doesn't look at them. Readers treat a dataset without sections as corrupt.
 */
const NO_PAYLOAD: DatasetPayload = {
  sections: [],
  seriesCount: 0,
  rowCount: 0,
  sampleCount: 0,
  stacktraceCount: 0,
  symbolBytes: 0,
};

/** A block record without its datasets. */
export interface RecordHead {
  readonly formatVersion: number;
  readonly tenant: string;
  readonly shard: number;
  readonly kind: BlockKind;
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  readonly createdBy: string;
  readonly sizeBytes: number;
  readonly datasetCount: number;
}

/** The fields of a {@link RecordHead} before the number of datasets. */
const HEAD_FIELDS = ["number", "string", "number", "number", "number", "number", "string", "number"] as const;

/**
 * Reads a reference to a dataset descriptor. Partitions and snapshots number the descriptors
 * differently.
 */
export type DescriptorReader = (bytes: ByteReader) => SharedDescriptor;

export type DescriptorWriter = (descriptor: SharedDescriptor, out: ByteWriter) => void;

/** Appends a copy of a record to `out`, with its references to dataset descriptors encoded anew. */
export function translateRecord(
  record: Uint8Array,
  readDescriptor: DescriptorReader,
  writeDescriptor: DescriptorWriter,
  out: ByteWriter,
): void {
  const bytes = new ByteReader(record);
  const copyNumber = (): number => {
    const number = bytes.integer();
    out.integer(number);
    return number;
  };
  for (const field of HEAD_FIELDS) {
    if (field === "number") copyNumber();
    else out.bytes(bytes.bytes(copyNumber()));
  }
  for (let left = copyNumber(); left > 0; left--) {
    writeDescriptor(readDescriptor(bytes), out);
    out.bytes(bytes.bytes(copyNumber()));
  }
  // The optional last field, `deletionsApplied`.
  if (!bytes.isAtEnd) copyNumber();
}

/**
 * Encodes a block as a record and appends it to `out`. Any new dataset descriptors are added
 * to the vocabulary.
 *
 * @param scratch - a temporary buffer, whose contents are overwritten.
 */
export function encodeRecord(
  block: NewBlock,
  vocabulary: Vocabulary,
  out: ByteWriter,
  scratch: ByteWriter,
): void {
  out.integer(block.formatVersion);
  out.string(block.tenant);
  out.integer(block.shard);
  out.integer(block.kind.storedLevel);
  out.integer(block.minTimeMs);
  out.integer(block.maxTimeMs - block.minTimeMs);
  out.string(block.createdBy);
  out.integer(block.sizeBytes);
  out.integer(block.datasets.length);
  for (const dataset of block.datasets) {
    scratch.clear();
    encodeDataset(dataset, block.minTimeMs, scratch);
    out.integer(vocabulary.descriptorNumber(vocabulary.names.descriptorOf(dataset)));
    out.integer(scratch.length);
    out.bytes(scratch.written());
  }
  // The last field is optional. It is omitted if no deletion has been applied to the block, which
  // is the common case.
  const applied = block.origin?.deletionsApplied ?? 0;
  if (applied > 0) out.integer(applied);
}

/**
 * Reads the head of a record and leaves the reader at the first dataset.
 *
 * @throws {DataLossError} when the record ends early.
 */
export function decodeRecordHead(bytes: ByteReader): RecordHead {
  const formatVersion = bytes.integer();
  const tenant = bytes.string();
  const shard = bytes.integer();
  const kind = kindOfLevel(bytes.integer());
  const minTimeMs = bytes.integer();
  const maxTimeMs = minTimeMs + bytes.integer();
  const createdBy = bytes.string();
  const sizeBytes = bytes.integer();
  const datasetCount = bytes.integer();
  return { formatVersion, tenant, shard, kind, minTimeMs, maxTimeMs, createdBy, sizeBytes, datasetCount };
}

/** `numbers` is positioned at the dataset's numeric fields, which need not be read to their end. */
export type DatasetVisitor = (descriptor: number, numbers: ByteReader, position: number) => void;

/**
 * Calls `visit` for each dataset in a record.
 *
 * @param wants - selects datasets by their descriptor. Skipping the others allocates nothing.
 */
export function visitDatasets(
  record: Uint8Array,
  visit: DatasetVisitor,
  wants?: (descriptor: number) => boolean,
): void {
  const reader = new ByteReader(record);
  for (const field of HEAD_FIELDS) {
    const number = reader.integer();
    if (field === "string") reader.skip(number);
  }
  const count = reader.integer();
  for (let position = 0; position < count; position++) {
    const descriptor = reader.integer();
    const sizeBytes = reader.integer();
    if (!wants || wants(descriptor))
      visit(descriptor, new ByteReader(record, reader.offset, reader.offset + sizeBytes), position);
    reader.skip(sizeBytes);
  }
}

/**
 * Decodes a dataset's numeric fields and combines them with the names from `descriptor`.
 *
 * @param descriptor - the dataset's vocabulary entry.
 */
export function decodeDataset(
  bytes: ByteReader,
  descriptor: DatasetDescriptor,
  blockMinTimeMs: number,
): DatasetMeta {
  const minTimeMs = blockMinTimeMs + bytes.integer();
  const maxTimeMs = minTimeMs + bytes.integer();
  const offset = bytes.integer();
  const sizeBytes = bytes.integer();
  const { tenant, service, labelSets } = descriptor;
  return { tenant, service, labelSets, minTimeMs, maxTimeMs, offset, sizeBytes, ...payloadOf(bytes, offset) };
}

/** Reads the counts from a dataset's numeric fields, without decoding its sections. */
export function countsOf(bytes: ByteReader): DatasetCounts {
  // Skip the two times, the offset and the size.
  for (let field = 0; field < 4; field++) bytes.integer();
  try {
    return decodeCounts(bytes);
  } catch {
    return NO_PAYLOAD;
  }
}

/** Reads the stored size from a dataset's numeric fields. */
export function datasetSizeOf(bytes: ByteReader): number {
  // Skip the two times and the offset.
  for (let field = 0; field < 3; field++) bytes.integer();
  return bytes.integer();
}

function payloadOf(bytes: ByteReader, datasetOffset: number): DatasetPayload {
  try {
    return decodePayload(bytes, datasetOffset);
  } catch {
    return NO_PAYLOAD;
  }
}

function encodeDataset(dataset: NewBlock["datasets"][number], blockMinTimeMs: number, out: ByteWriter): void {
  out.integer(dataset.minTimeMs - blockMinTimeMs);
  out.integer(dataset.maxTimeMs - dataset.minTimeMs);
  out.integer(dataset.offset);
  out.integer(dataset.sizeBytes);
  if ("payload" in dataset) out.bytes(dataset.payload);
  else encodePayload(dataset, out);
}
