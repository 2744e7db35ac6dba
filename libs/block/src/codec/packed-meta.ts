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
import { kindOfLevel } from "../block-kind.ts";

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
 * A few bytes of rows can stand for a great many labels. This limit is what the largest request to
 * add a block could hold as a `BlockMeta` message, so every block in the index is within it.
 */
const MAX_LABEL_ENTRIES = 8 * 2 ** 20;

/** Encodes a block's metadata in the packed form. It must be valid, which is not checked. */
export function packBlockMeta(meta: BlockMeta): Uint8Array {
  const list = new PackedBlockList();
  list.add(meta);
  return list.bytes();
}

/** Packs blocks one after another. Each contains only the templates that no earlier one has. */
export class PackedBlockList {
  readonly #out = new ByteWriter(1024);
  readonly #rows = new ByteWriter(1024);
  readonly #payloads = new ByteWriter(1024);
  readonly #row = new Uint8Array(ROW_BYTES);
  readonly #rowFields = new DataView(this.#row.buffer);
  readonly #templates = new Map<string, number>();
  /** Caches templates by array identity: in the metastore's index, datasets share these arrays. */
  readonly #known = new Map<DatasetMeta["labelSets"], { service: string; template: number }>();

  add(meta: BlockMeta): void {
    const names = new Map<string, number>();
    const newTemplates: string[] = [];
    this.#rows.clear();
    this.#payloads.clear();
    for (const dataset of meta.datasets)
      this.#addDataset(dataset, names, this.#templateOf(dataset, newTemplates));
    const head = [
      meta.formatVersion,
      numberIn(names, meta.tenant),
      meta.shard,
      meta.kind.storedLevel,
      meta.minTimeMs,
      meta.maxTimeMs,
      numberIn(names, meta.createdBy),
      meta.sizeBytes,
      meta.origin?.deletionsApplied ?? 0,
      meta.datasets.length,
    ];
    const out = this.#out;
    out.string(meta.id);
    writeNames([...names.keys()], out);
    out.integer(newTemplates.length);
    for (const text of newTemplates) out.string(text);
    for (const number of head) out.integer(number);
    out.bytes(this.#rows.written());
    out.bytes(this.#payloads.written());
  }

  bytes(): Uint8Array {
    return this.#out.written();
  }

  #addDataset(dataset: DatasetMeta, names: Map<string, number>, template: number): void {
    const payloadStart = this.#payloads.length;
    encodePayload(dataset, this.#payloads);
    const row = this.#rowFields;
    row.setUint32(ROW.tenant, numberIn(names, dataset.tenant), true);
    row.setUint32(ROW.service, numberIn(names, dataset.service), true);
    row.setUint32(ROW.template, template, true);
    row.setUint32(ROW.payload, this.#payloads.length - payloadStart, true);
    row.setFloat64(ROW.minTime, dataset.minTimeMs, true);
    row.setFloat64(ROW.maxTime, dataset.maxTimeMs, true);
    row.setFloat64(ROW.offset, dataset.offset, true);
    row.setFloat64(ROW.size, dataset.sizeBytes, true);
    this.#rows.bytes(this.#row);
  }

  #templateOf(dataset: DatasetMeta, newTemplates: string[]): number {
    const known = this.#known.get(dataset.labelSets);
    if (known?.service === dataset.service) return known.template;
    const text = templateTextOf(dataset);
    if (!this.#templates.has(text)) newTemplates.push(text);
    const template = numberIn(this.#templates, text);
    this.#known.set(dataset.labelSets, { service: dataset.service, template });
    return template;
  }
}

/**
 * Decodes the head and the rows of packed metadata. The numbers in the result are not checked.
 *
 * @throws {DataLossError} if the bytes are not packed metadata.
 */
export function openBlockMeta(packed: Uint8Array): OpaqueBlock {
  const bytes = new ByteReader(packed);
  const block = readBlock(bytes, []);
  if (!bytes.isAtEnd) throw corrupt("has bytes after its end");
  return block;
}

/**
 * Decodes all of the packed metadata.
 *
 * @throws {DataLossError} if the bytes are not packed metadata.
 */
export function unpackBlockMeta(packed: Uint8Array): BlockMeta {
  return unpacked(openBlockMeta(packed));
}

/**
 * Yields the blocks of a {@link PackedBlockList}.
 *
 * @throws {DataLossError} if the bytes are not such a list.
 */
export function* readPackedBlocks(list: Uint8Array): Generator<BlockMeta> {
  const templates: LabelTemplate[] = [];
  for (const bytes = new ByteReader(list); !bytes.isAtEnd;) yield unpacked(readBlock(bytes, templates));
}

/** @param templates - the templates of the earlier blocks. This block's are appended. */
function readBlock(bytes: ByteReader, templates: LabelTemplate[]): OpaqueBlock {
  const id = bytes.string();
  const names = readNames(bytes);
  for (let left = bytes.integer(); left > 0; left--) templates.push(parseTemplate(bytes.string()));
  const formatVersion = bytes.integer();
  const tenant = entry(names, bytes.integer());
  const shard = bytes.integer();
  const kind = kindOfLevel(bytes.integer());
  const minTimeMs = bytes.integer();
  const maxTimeMs = bytes.integer();
  const createdBy = entry(names, bytes.integer());
  const sizeBytes = bytes.integer();
  const deletionsApplied = bytes.integer();
  const datasets = readDatasets(bytes, names, templates);
  const block = {
    formatVersion,
    id,
    tenant,
    shard,
    kind,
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

function unpacked(block: OpaqueBlock): BlockMeta {
  return { ...block, datasets: block.datasets.map(unpackDataset) };
}

function unpackDataset(dataset: OpaqueDataset): DatasetMeta {
  const { tenant, service, minTimeMs, maxTimeMs, offset, sizeBytes } = dataset;
  const labelSets = fillTemplate(dataset.template, service);
  const bytes = new ByteReader(dataset.payload);
  const payload = decodePayload(bytes, offset);
  if (!bytes.isAtEnd) throw corrupt("has bytes after the end of a dataset");
  return { tenant, service, labelSets, minTimeMs, maxTimeMs, offset, sizeBytes, ...payload };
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
    if (end > text.length || !name.isWellFormed()) throw corrupt("has an invalid name");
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
  if (entryCount > MAX_LABEL_ENTRIES) throw corrupt("has too many labels");
  return datasets;
}

function entry<T>(table: readonly T[], number: number): T {
  const value = table[number];
  if (value === undefined) throw corrupt("refers to an unknown name or template");
  return value;
}

function corrupt(problem: string): DataLossError {
  return new DataLossError(`block: packed metadata ${problem}`);
}
