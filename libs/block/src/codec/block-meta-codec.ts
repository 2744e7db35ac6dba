import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { DataLossError } from "@hearth/errors";
import type { Label, Labels } from "@hearth/labels";
import {
  BlockMetaSchema,
  SectionCodec as WireCodec,
  SectionKind as WireKind,
  type BlockMeta as WireBlockMeta,
  type Dataset as WireDataset,
  type Origin as WireOrigin,
  type Section as WireSection,
} from "@hearth/proto/hearth/block/v1";
import {
  type BlockMeta,
  type BlockOrigin,
  type DatasetMeta,
  OPTIONAL_SECTIONS,
  type Section,
  type SectionCodec,
  type SectionKind,
} from "../block-meta.ts";
import { expectKnownFormat } from "../format-versions.ts";
import { reachOf } from "../reach.ts";
import { kindOfLevel } from "../block-kind.ts";

const KINDS: ReadonlyMap<number, SectionKind> = new Map([
  [WireKind.SERIES, "series"],
  [WireKind.PROFILES, "profiles"],
  [WireKind.NAMES, "names"],
  [WireKind.SAMPLES, "samples"],
  [WireKind.SYMBOLS, "symbols"],
  [WireKind.ROWS, "rows"],
  [WireKind.BATCHES, "batches"],
  [WireKind.SUBSAMPLES, "subsamples"],
  [WireKind.RETAINED, "retained"],
  [WireKind.MINUTES, "minutes"],
  [WireKind.INSTANCES, "instances"],
  [WireKind.ENDPOINTS, "endpoints"],
  [WireKind.HOURS, "hours"],
  [WireKind.IDS, "ids"],
]);
const CODECS: ReadonlyMap<number, SectionCodec> = new Map([
  [WireCodec.NONE, "none"],
  [WireCodec.ZSTD, "zstd"],
]);
const WIRE_KINDS: ReadonlyMap<SectionKind, WireKind> = inverse(KINDS) as ReadonlyMap<SectionKind, WireKind>;
const WIRE_CODECS: ReadonlyMap<SectionCodec, WireCodec> = inverse(CODECS) as ReadonlyMap<
  SectionCodec,
  WireCodec
>;

/** Encodes a `hearth.block.v1.BlockMeta` message. */
export function encodeBlockMeta(meta: BlockMeta): Uint8Array {
  return toBinary(BlockMetaSchema, blockMetaToWire(meta));
}

/**
 * Decodes a `hearth.block.v1.BlockMeta` message.
 *
 * @throws {DataLossError} if the bytes are not valid metadata.
 */
export function decodeBlockMeta(bytes: Uint8Array): BlockMeta {
  let wire: WireBlockMeta;
  try {
    wire = fromBinary(BlockMetaSchema, bytes);
  } catch (error) {
    throw new DataLossError("block: cannot decode metadata", { cause: error });
  }
  return blockMetaFromWire(wire);
}

/**
 * Converts block metadata to its protobuf message. We build a plain object because calling `create`
 * would take three times as long, which matters when a query carries the metadata of thousands of
 * sections.
 */
export function blockMetaToWire(meta: BlockMeta): WireBlockMeta {
  const strings = new StringTable();
  return {
    $typeName: "hearth.block.v1.BlockMeta",
    formatVersion: meta.formatVersion,
    id: meta.id,
    tenant: strings.index(meta.tenant),
    shard: meta.shard,
    level: meta.kind.storedLevel,
    minTimeMs: BigInt(meta.minTimeMs),
    maxTimeMs: BigInt(meta.maxTimeMs),
    createdBy: strings.index(meta.createdBy),
    sizeBytes: BigInt(meta.sizeBytes),
    datasets: meta.datasets.map((dataset) => datasetToWire(dataset, strings)),
    stringTable: strings.list,
    ...(meta.origin && { origin: originToWire(meta.origin) }),
    ...(meta.sourceDigest !== undefined && { sourceDigest: BigInt(meta.sourceDigest) }),
  };
}

/**
 * Converts a protobuf message to block metadata.
 *
 * @throws {DataLossError} if a string index or a number is out of range.
 * @throws {UnsupportedVersionError} if the block has a format that this build cannot read.
 */
export function blockMetaFromWire(wire: WireBlockMeta): BlockMeta {
  expectKnownFormat(wire);
  const text = (index: number): string => {
    const string = wire.stringTable[index];
    if (string === undefined)
      throw new DataLossError(`block: metadata refers to an unknown string: block=${wire.id} index=${index}`);
    return string;
  };
  return {
    formatVersion: wire.formatVersion,
    id: wire.id,
    tenant: text(wire.tenant),
    shard: wire.shard,
    kind: kindOfLevel(wire.level),
    minTimeMs: toNumber(wire.minTimeMs),
    maxTimeMs: toNumber(wire.maxTimeMs),
    createdBy: text(wire.createdBy),
    sizeBytes: toNumber(wire.sizeBytes),
    datasets: wire.datasets.map((dataset) => datasetFromWire(dataset, text)),
    ...(wire.origin && { origin: originFromWire(wire.origin) }),
    ...(wire.sourceDigest !== undefined && { sourceDigest: toNumber(wire.sourceDigest) }),
  };
}

function originToWire({
  sources,
  outputCount,
  deletionsApplied,
  isRewrite,
  lineage,
}: BlockOrigin): WireOrigin {
  return {
    $typeName: "hearth.block.v1.Origin",
    sources: [...sources],
    outputCount,
    deletionsApplied: BigInt(deletionsApplied ?? 0),
    isRewrite: isRewrite ?? false,
    ...(lineage && {
      lineage: {
        $typeName: "hearth.block.v1.Lineage",
        segments: lineage.segments,
        oldestMs: BigInt(lineage.oldestMs),
        token: BigInt(lineage.token),
        digest: lineage.digest ?? "",
      },
    }),
  };
}

function originFromWire({
  sources,
  outputCount,
  deletionsApplied,
  isRewrite,
  lineage,
}: WireOrigin): BlockOrigin {
  return {
    sources,
    outputCount,
    ...(deletionsApplied > 0n && { deletionsApplied: toNumber(deletionsApplied) }),
    ...(isRewrite && { isRewrite }),
    ...(lineage && {
      lineage: {
        segments: lineage.segments,
        oldestMs: toNumber(lineage.oldestMs),
        token: toNumber(lineage.token),
        ...(lineage.digest !== "" && { digest: lineage.digest }),
      },
    }),
  };
}

function datasetToWire(dataset: DatasetMeta, strings: StringTable): WireDataset {
  return {
    $typeName: "hearth.block.v1.Dataset",
    tenant: strings.index(dataset.tenant),
    name: strings.index(dataset.service),
    minTimeMs: BigInt(dataset.minTimeMs),
    maxTimeMs: BigInt(dataset.maxTimeMs),
    rateReachMs: dataset.rateReachMs ?? 0,
    gaugeReachMs: dataset.gaugeReachMs ?? 0,
    offset: BigInt(dataset.offset),
    sizeBytes: BigInt(dataset.sizeBytes),
    sections: dataset.sections.filter((section) => !isOptional(section)).map(sectionToWire),
    optionalSections: dataset.sections.filter(isOptional).map(sectionToWire),
    labels: labelSetsToWire(dataset.labelSets, strings),
    seriesCount: dataset.seriesCount,
    rowCount: dataset.rowCount,
    sampleCount: BigInt(dataset.sampleCount),
    stacktraceCount: dataset.stacktraceCount,
    symbolBytes: dataset.symbolBytes,
  };
}

function labelSetsToWire(sets: readonly Labels[], strings: StringTable): number[] {
  const numbers: number[] = [];
  for (const labels of sets) {
    numbers.push(labels.length);
    for (const { name, value } of labels) numbers.push(strings.index(name), strings.index(value));
  }
  return numbers;
}

function datasetFromWire(wire: WireDataset, text: (index: number) => string): DatasetMeta {
  return {
    tenant: text(wire.tenant),
    service: text(wire.name),
    minTimeMs: toNumber(wire.minTimeMs),
    maxTimeMs: toNumber(wire.maxTimeMs),
    ...reachOf(wire.rateReachMs, wire.gaugeReachMs),
    offset: toNumber(wire.offset),
    sizeBytes: toNumber(wire.sizeBytes),
    sections: [...wire.sections.map(sectionFromWire), ...optionalSectionsFromWire(wire.optionalSections)],
    labelSets: labelSetsFromWire(wire.labels, text),
    seriesCount: wire.seriesCount,
    rowCount: wire.rowCount,
    sampleCount: toNumber(wire.sampleCount),
    stacktraceCount: wire.stacktraceCount,
    symbolBytes: wire.symbolBytes,
  };
}

function labelSetsFromWire(numbers: readonly number[], text: (index: number) => string): Labels[] {
  const sets: Labels[] = [];
  for (let at = 0; at < numbers.length;) {
    const end = at + 1 + numbers[at]! * 2;
    if (end > numbers.length) throw new DataLossError("block: label sets in metadata are truncated");
    const labels: Label[] = [];
    for (at++; at < end; at += 2) labels.push({ name: text(numbers[at]!), value: text(numbers[at + 1]!) });
    sets.push(labels);
  }
  return sets;
}

function sectionToWire(section: Section): WireSection {
  return {
    $typeName: "hearth.block.v1.Section",
    kind: WIRE_KINDS.get(section.kind)!,
    offset: BigInt(section.offset),
    sizeBytes: BigInt(section.sizeBytes),
    rawSizeBytes: BigInt(section.rawSizeBytes),
    crc: section.crc,
    codec: WIRE_CODECS.get(section.codec)!,
  };
}

/**
 * Converts a dataset's optional sections from their protobuf form. Sections with an unknown kind or
 * codec are skipped, because they may have been written by a newer version of Hearth.
 */
function optionalSectionsFromWire(sections: readonly WireSection[]): Section[] {
  return sections
    .filter(({ kind, codec }) => KINDS.has(kind) && CODECS.has(codec))
    .map(sectionFromWire)
    .filter(isOptional);
}

function isOptional({ kind }: Section): boolean {
  return OPTIONAL_SECTIONS.includes(kind);
}

function sectionFromWire(wire: WireSection): Section {
  const kind = KINDS.get(wire.kind);
  const codec = CODECS.get(wire.codec);
  if (!kind || !codec)
    throw new DataLossError(`block: unknown section: kind=${wire.kind} codec=${wire.codec}`);
  return {
    kind,
    offset: toNumber(wire.offset),
    sizeBytes: toNumber(wire.sizeBytes),
    rawSizeBytes: toNumber(wire.rawSizeBytes),
    crc: wire.crc,
    codec,
  };
}

/**
 * Converts a size, offset or timestamp from a bigint to a number.
 *
 * @throws {DataLossError} if the value is 2^53 or more.
 */
function toNumber(value: bigint): number {
  const number = Number(value);
  if (!Number.isSafeInteger(number))
    throw new DataLossError(`block: number out of range in metadata: value=${value}`);
  return number;
}

/** Distinct strings, numbered in the order of their first use. String 0 is empty. */
class StringTable {
  readonly list: string[] = [""];
  readonly #indexes = new Map([["", 0]]);

  index(text: string): number {
    let index = this.#indexes.get(text);
    if (index === undefined) this.#indexes.set(text, (index = this.list.push(text) - 1));
    return index;
  }
}

function inverse<K, V>(map: ReadonlyMap<K, V>): ReadonlyMap<V, K> {
  return new Map(Array.from(map, ([key, value]) => [value, key]));
}

/**
 * Estimates the memory that a block's decoded metadata takes, for caches. Most of it belongs to the
 * sections of the datasets, but clients choose the names and profile types in the string table.
 */
export function blockMetaMemoryBytes({ datasets, stringTable }: WireBlockMeta): number {
  const datasetBytes = datasets.reduce((sum, { labels }) => sum + 1200 + 16 * labels.length, 0);
  return stringTable.reduce((sum, text) => sum + 32 + 2 * text.length, datasetBytes);
}
