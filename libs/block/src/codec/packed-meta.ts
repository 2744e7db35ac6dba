/**
 * Packed metadata is the form in which blocks travel to and from the metastore. It is several times
 * cheaper to decode than a `BlockMeta` message, and it lets the metastore index a block without
 * looking at its labels or sections. The encoding is part of the metastore's log, and must never
 * change.
 *
 *     id         string
 *     names      tenants, services and host as one string; count; each length in UTF-16 code units
 *     templates  count; the text of each (see `label-template.ts`)
 *     head       format version, tenant, shard, level, times, host, size, last deletion applied
 *     rows       count; one row of fixed width for each dataset (see `ROW`)
 *     payloads   one for each dataset (see `dataset-payload.ts`)
 *
 * Numbers outside the rows are varints. Of a block's origin, only the last deletion is kept.
 */
import { ByteReader, ByteWriter } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";

import type { BlockMeta, DatasetMeta } from "../block-meta.ts";
import { type DatasetPayload, decodePayload, encodePayload } from "./dataset-payload.ts";
import { fillTemplate, type LabelTemplate, parseTemplate, templateTextOf } from "./label-template.ts";

/** A dataset whose label sets, sections and counts have not been decoded. */
export interface OpaqueDataset extends Omit<DatasetMeta, keyof DatasetPayload | "labelSets"> {
  readonly template: LabelTemplate;
  /** A view into the packed metadata. */
  readonly payload: Uint8Array;
}

export interface OpaqueBlock extends Omit<BlockMeta, "datasets"> {
  readonly datasets: readonly OpaqueDataset[];
}

/** The offsets in a row. Its first four fields are uint32, the others float64, little-endian. */
const ROW = {
  tenant: 0,
  service: 4,
  template: 8,
  payload: 12,
  minTime: 16,
  maxTime: 24,
  offset: 32,
  size: 40,
};
const ROW_BYTES = 48;

/**
 * A few bytes of rows can stand for a great many labels. This limit is what a registration of the
 * largest size could hold as a `BlockMeta` message, so every block in the index is within it.
 */
const MAX_LABEL_ENTRIES = 8 * 2 ** 20;

/** Packs the metadata of a valid block. */
export function packBlockMeta(meta: BlockMeta): Uint8Array {
  const names = new Map<string, number>();
  const templates = new Map<string, number>();
  const rows = new DataView(new ArrayBuffer(meta.datasets.length * ROW_BYTES));
  const payloads = new ByteWriter(meta.datasets.length * 128);
  for (const [position, dataset] of meta.datasets.entries()) {
    const payloadStart = payloads.length;
    encodePayload(dataset, payloads);
    const row = position * ROW_BYTES;
    rows.setUint32(row + ROW.tenant, numberIn(names, dataset.tenant), true);
    rows.setUint32(row + ROW.service, numberIn(names, dataset.service), true);
    rows.setUint32(row + ROW.template, numberIn(templates, templateTextOf(dataset)), true);
    rows.setUint32(row + ROW.payload, payloads.length - payloadStart, true);
    rows.setFloat64(row + ROW.minTime, dataset.minTimeMs, true);
    rows.setFloat64(row + ROW.maxTime, dataset.maxTimeMs, true);
    rows.setFloat64(row + ROW.offset, dataset.offset, true);
    rows.setFloat64(row + ROW.size, dataset.sizeBytes, true);
  }
  const head = [
    meta.formatVersion,
    numberIn(names, meta.tenant),
    meta.shard,
    meta.level,
    meta.minTimeMs,
    meta.maxTimeMs,
    numberIn(names, meta.createdBy),
    meta.sizeBytes,
    meta.origin?.deletionsApplied ?? 0,
    meta.datasets.length,
  ];
  const out = new ByteWriter(512 + rows.byteLength + payloads.length);
  out.string(meta.id);
  writeNames([...names.keys()], out);
  out.integer(templates.size);
  for (const text of templates.keys()) out.string(text);
  for (const number of head) out.integer(number);
  out.bytes(new Uint8Array(rows.buffer));
  out.bytes(payloads.written());
  return out.written();
}

/**
 * Decodes the head and the rows of packed metadata. The numbers in the result are not checked.
 *
 * @throws {DataLossError} if the bytes are not packed metadata.
 */
export function openBlockMeta(packed: Uint8Array): OpaqueBlock {
  const bytes = new ByteReader(packed);
  const id = bytes.string();
  const names = readNames(bytes);
  const templates: LabelTemplate[] = [];
  for (let left = bytes.integer(); left > 0; left--) templates.push(parseTemplate(bytes.string()));
  const formatVersion = bytes.integer();
  const tenant = entry(names, bytes.integer());
  const shard = bytes.integer();
  const level = bytes.integer();
  const minTimeMs = bytes.integer();
  const maxTimeMs = bytes.integer();
  const createdBy = entry(names, bytes.integer());
  const sizeBytes = bytes.integer();
  const deletionsApplied = bytes.integer();
  const datasets = readDatasets(bytes, names, templates);
  if (!bytes.isAtEnd) throw damaged("has bytes after its end");
  const block = {
    formatVersion,
    id,
    tenant,
    shard,
    level,
    minTimeMs,
    maxTimeMs,
    createdBy,
    sizeBytes,
    datasets,
  };
  return deletionsApplied === 0
    ? block
    : { ...block, origin: { sources: [], outputCount: 0, deletionsApplied } };
}

/**
 * Decodes all of the packed metadata.
 *
 * @throws {DataLossError} if the bytes are not packed metadata.
 */
export function unpackBlockMeta(packed: Uint8Array): BlockMeta {
  const block = openBlockMeta(packed);
  return { ...block, datasets: block.datasets.map(unpackDataset) };
}

/** Appends a block to a list of packed metadata. */
export function writePackedBlock(meta: BlockMeta, list: ByteWriter): void {
  const packed = packBlockMeta(meta);
  list.integer(packed.length);
  list.bytes(packed);
}

/**
 * Yields the blocks of a list that {@link writePackedBlock} has written.
 *
 * @throws {DataLossError} if the bytes are not such a list.
 */
export function* readPackedBlocks(list: Uint8Array): Generator<BlockMeta> {
  for (const bytes = new ByteReader(list); !bytes.isAtEnd;)
    yield unpackBlockMeta(bytes.bytes(bytes.integer()));
}

function unpackDataset(dataset: OpaqueDataset): DatasetMeta {
  const { tenant, service, minTimeMs, maxTimeMs, offset, sizeBytes } = dataset;
  const labelSets = fillTemplate(dataset.template, service);
  const bytes = new ByteReader(dataset.payload);
  const { sections, seriesCount, profileCount, sampleCount } = decodePayload(bytes, offset);
  if (!bytes.isAtEnd) throw damaged("has bytes after the end of a dataset");
  return {
    tenant,
    service,
    labelSets,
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

function numberIn(numbers: Map<string, number>, text: string): number {
  let number = numbers.get(text);
  if (number === undefined) numbers.set(text, (number = numbers.size));
  return number;
}

/** Decoding all names at once takes a fraction of the time of decoding each. */
function writeNames(names: readonly string[], out: ByteWriter): void {
  out.string(names.map((name) => name.toWellFormed()).join(""));
  out.integer(names.length);
  for (const name of names) out.integer(name.length);
}

function readNames(bytes: ByteReader): string[] {
  const text = bytes.string();
  const names: string[] = [];
  let start = 0;
  for (let left = bytes.integer(); left > 0; left--) {
    const end = start + bytes.integer();
    const name = text.slice(start, end);
    // Half of a surrogate pair would not survive being stored as UTF-8.
    if (end > text.length || !name.isWellFormed()) throw damaged("has an invalid name");
    names.push(name);
    start = end;
  }
  return names;
}

function readDatasets(
  bytes: ByteReader,
  names: readonly string[],
  templates: readonly LabelTemplate[],
): OpaqueDataset[] {
  const table = bytes.bytes(bytes.integer() * ROW_BYTES);
  const rows = new DataView(table.buffer, table.byteOffset, table.length);
  const datasets: OpaqueDataset[] = [];
  let entryCount = 0;
  for (let row = 0; row < table.length; row += ROW_BYTES) {
    const template = entry(templates, rows.getUint32(row + ROW.template, true));
    entryCount += template.entryCount;
    datasets.push({
      tenant: entry(names, rows.getUint32(row + ROW.tenant, true)),
      service: entry(names, rows.getUint32(row + ROW.service, true)),
      template,
      payload: bytes.bytes(rows.getUint32(row + ROW.payload, true)),
      minTimeMs: rows.getFloat64(row + ROW.minTime, true),
      maxTimeMs: rows.getFloat64(row + ROW.maxTime, true),
      offset: rows.getFloat64(row + ROW.offset, true),
      sizeBytes: rows.getFloat64(row + ROW.size, true),
    });
  }
  if (entryCount > MAX_LABEL_ENTRIES) throw damaged("has too many labels");
  return datasets;
}

function entry<T>(table: readonly T[], number: number): T {
  const value = table[number];
  if (value === undefined) throw damaged("refers to an unknown name or template");
  return value;
}

function damaged(problem: string): DataLossError {
  return new DataLossError(`block: packed metadata ${problem}`);
}
