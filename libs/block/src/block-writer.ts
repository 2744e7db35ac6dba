import { crc32 } from "node:zlib";
import { heap, type Memory } from "@hearth/columns";
import { labelValue } from "@hearth/labels";
import {
  rowsOfBatch,
  Intervals,
  type ProfileColumns,
  type ProfileRows,
  type SamplePage,
  type Series,
} from "@hearth/profile";
import type { Symbols } from "@hearth/symbols";
import {
  OPTIONAL_SECTIONS,
  PROFILE_TYPE_LABEL,
  type BlockMeta,
  type BlockOrigin,
  type DatasetMeta,
  type Section,
  type SectionKind,
} from "./block-meta.ts";
import { encodeBlockMeta } from "./codec/block-meta-codec.ts";
import { compressSection, type EncodedSection } from "./codec/section-codec.ts";
import { encodeTrailer, TRAILER_SIZE_BYTES } from "./codec/trailer.ts";
import { depthFirst, renumbered } from "./depth-first.ts";
import { BLOCK_FORMATS } from "./format-versions.ts";
import { indexedLabelSets } from "./indexed-labels.ts";
import type { ByteSink } from "./byte-sink.ts";
import { encodeBatchSection, countsOf } from "./sections/batch-sections.ts";
import { encodeProfiles, type StoredRows } from "./sections/profiles-section.ts";
import { SamplesWriter } from "./sections/samples-writer.ts";
import { encodeSeriesSection } from "./sections/series-section.ts";
import { symbolCounts } from "./sections/symbols-section.ts";
import { encodeSubsampleSections, PageSampler } from "./subsamples/write-subsamples.ts";
import { encodeMinutes } from "./sums/summed-section.ts";
import { encodeSymbolSections } from "./arrange-symbols.ts";
import { sequence } from "./subsamples/retained-samples.ts";
import { type BlockKind, isShortLived, kindOfLevel } from "./block-kind.ts";
import { type Reach, ReachMeter } from "./reach.ts";

/**
 * Smaller datasets are quick to read, so they get no subsamples (random subsets of the samples, for
 * estimates) and no sums per minute.
 */
const DOWNSAMPLED_FROM = { values: 2 ** 14, rows: 512 };
/** Each subsample is this many times as coarse as the one before. */
const SUBSAMPLE_RATIO = 8;

const ALIGNMENT = 8;
const PADDING = new Uint8Array(ALIGNMENT);

/**
 * The properties of a block that are known before it is written. The ID and the origin are not
 * included, because they are only known once all datasets have been written.
 */
export interface BlockIdentity extends Pick<BlockMeta, "tenant" | "shard" | "kind" | "createdBy"> {}

/** The same with the kind as its stored number, for scripts that generate buckets. */
type StoredIdentity = Omit<BlockIdentity, "kind"> & { readonly level: number };

export interface BlockWriterOptions {
  /** The sizes from which a dataset gets subsamples and sums of minutes. Only tests change them. */
  readonly downsampledFrom?: typeof DOWNSAMPLED_FROM;
  /** The newest version of the format that the block may have. By default, any. */
  readonly maxFormatVersion?: number;
  /** The number of values after which a page of samples ends. Only tests change it. */
  readonly pageValues?: number;
}

type DatasetHead = Pick<DatasetMeta, "tenant" | "service" | "labelSets">;

/** The content of a dataset apart from its samples. */
type DatasetTables = ProfileRows & { readonly symbols: Symbols };

/**
 * A dataset that is being written. `keys` gives each row a number that is unique across pages, by
 * which `finish` refers to the rows that `add` has written.
 */
export interface OpenDataset {
  /** Writes the samples of the selected rows, which refer to `series`. */
  add(page: SamplePage, series: readonly Series[], keys?: Uint32Array): void;
  /** Writes all other sections. Returns the rows, with the sample counts that were written. */
  finish(tables: DatasetTables, keys?: Uint32Array): ProfileRows;
}

/** The profiles that a distributor sent for one service, both encoded and decoded. */
export interface PushedBatch {
  readonly encoded: Uint8Array;
  readonly columns: DatasetTables;
}

/**
 * Streams a block to a sink. The datasets are written one at a time, followed by the metadata and
 * the trailer. The writer keeps only the metadata in memory.
 */
export class BlockWriter {
  readonly #identity: BlockIdentity;
  readonly #sink: ByteSink;
  readonly #options: BlockWriterOptions;
  readonly #datasets: DatasetMeta[] = [];
  /** Number of bytes written to the sink. */
  #sizeBytes = 0;

  /** @param sink - must be empty. */
  constructor(identity: BlockIdentity | StoredIdentity, sink: ByteSink, options: BlockWriterOptions = {}) {
    const { tenant, shard, createdBy } = identity;
    const kind = "kind" in identity ? identity.kind : kindOfLevel(identity.level);
    this.#identity = { tenant, shard, kind, createdBy };
    this.#sink = sink;
    this.#options = options;
  }

  /** Metadata of the datasets written so far. */
  get datasets(): readonly DatasetMeta[] {
    return this.#datasets;
  }

  /**
   * Encodes a dataset and appends it to the block.
   *
   * @param columns - the profiles to write. There must be at least one row, and the rows must be
   *   sorted by (series, time, profile ID), which is the order that `ProfileMerger` produces.
   * @param memory - the allocator for temporary data. Once the call returns, the caller is free to
   *   reuse both this memory and `columns`.
   * @throws {InvariantError} if the values of a row do not add up to its total.
   */
  addDataset(tenant: string, service: string, columns: ProfileColumns, memory: Memory = heap): void {
    const { series, rows } = columns;
    let { symbols, samples } = columns;
    if (!isShortLived(this.#identity.kind)) {
      const sorted = depthFirst(symbols, memory);
      symbols = sorted.symbols;
      samples = { ...samples, stacktrace: renumbered(samples.stacktrace, sorted.numbers, memory) };
    }
    const dataset = this.openDataset({ tenant, service }, samples.count, memory);
    dataset.add({ rows, selected: rows.series.map((_, row) => row), samples }, series);
    dataset.finish({ series, rows, symbols });
  }

  /**
   * Starts a dataset whose samples arrive page by page. It must be finished before the next starts.
   *
   * @param valueCount - an upper bound on the number of its values.
   */
  openDataset(name: Omit<DatasetHead, "labelSets">, valueCount: number, memory: Memory): OpenDataset {
    this.#pad();
    const offset = this.#sizeBytes;
    let crc = 0;
    const write = (bytes: Uint8Array): void => {
      if (bytes.length > 0) crc = crc32(bytes, crc);
      this.#write(bytes);
    };
    const samples = new SamplesWriter({ write }, memory, this.#options.pageValues);
    const { kind } = this.#identity;
    const isMerged = kind.type !== "segment";
    const least = this.#options.downsampledFrom ?? DOWNSAMPLED_FROM;
    const sampler = isMerged && valueCount >= least.values ? new PageSampler(valueCount) : undefined;
    return {
      add: (page, series, keys) => samples.add(page, keys, sampler?.open(page, series)),
      finish: ({ series, rows, symbols }, keys) => {
        const stored = samples.finish(rows, keys);
        const sizeBytes = this.#sizeBytes - offset;
        const first: Section = {
          kind: "samples",
          offset,
          sizeBytes,
          rawSizeBytes: sizeBytes,
          crc,
          codec: "none",
        };
        const tables = { series, rows: stored.rows, symbols };
        const head = { ...name, labelSets: indexedLabelSets(tables) };
        // The index of span, trace and profile IDs costs less than subsamples, so smaller datasets
        // get one too.
        const hasIds = isMerged && (valueCount >= least.values / 4 || rows.count >= least.rows);
        const ids = hasIds ? [samples.ids.finish(series, stored)] : [];
        const retained = sampler?.retained.build(keys ?? sequence(rows.count));
        const derived = [
          ...(isMerged && rows.count >= least.rows ? encodeMinutes(tables, kind) : []),
          ...(retained
            ? encodeSubsampleSections(tables, retained, { ratio: SUBSAMPLE_RATIO, hasSamples: true })
            : []),
          ...ids,
        ];
        this.#add(head, [tables], encodeSections(tables, { stored, derived }, memory), [first]);
        return tables;
      },
    };
  }

  /**
   * Appends a dataset that holds batches as they arrived, without merging them.
   *
   * @param batches - valid batches, of which at least one has a row.
   * @param memory - the allocator for temporary data, which can be reused once the call returns.
   */
  addUnmerged(head: DatasetHead, batches: readonly PushedBatch[], memory: Memory = heap): void {
    const section = (kind: SectionKind, entries: readonly Uint8Array[]): EncodedSection => ({
      kind,
      raw: encodeBatchSection(entries, memory),
      compression: "fast",
    });
    const parts = batches.map(({ columns }) => columns);
    const encoded = batches.map((batch) => batch.encoded);
    this.#add(head, parts, [section("rows", encoded.map(rowsOfBatch)), section("batches", encoded)]);
  }

  /** Appends an already encoded dataset, for a rollup (a downsampled copy of other blocks). */
  addEncoded(
    head: Omit<DatasetMeta, "offset" | "sizeBytes" | "sections">,
    sections: readonly EncodedSection[],
  ): void {
    this.#add(head, [], sections);
  }

  /** Completes the block. At least one dataset must have been written. */
  finish(id: string, origin?: BlockOrigin, sourceDigest?: number): BlockMeta {
    const meta = this.#meta(id, origin, sourceDigest);
    const encoded = encodeBlockMeta(meta);
    const trailer = {
      metaOffset: this.#sizeBytes,
      metaSizeBytes: encoded.length,
      metaCrc: crc32(encoded),
      formatVersion: meta.formatVersion,
    };
    this.#sink.write(encoded);
    this.#sink.write(encodeTrailer(trailer));
    return meta;
  }

  /** @param head - takes precedence over what is derived from `parts`. */
  #add(
    head: DatasetHead & Partial<DatasetMeta>,
    parts: readonly DatasetTables[],
    encoded: Iterable<EncodedSection>,
    written: readonly Section[] = [],
  ): void {
    const sections = optionalLast([...written, ...Array.from(encoded, (section) => this.#append(section))]);
    this.#pad();
    const { offset } = sections[0]!;
    const place = { offset, sizeBytes: this.#sizeBytes - offset, sections };
    this.#datasets.push({
      ...timesOf(parts, this.#identity.kind),
      ...place,
      ...countsOf(parts),
      ...symbolCounts(parts),
      ...head,
    });
  }

  #write(bytes: Uint8Array): void {
    this.#sink.write(bytes);
    this.#sizeBytes += bytes.length;
  }

  #pad(): void {
    const missing = align(this.#sizeBytes) - this.#sizeBytes;
    if (missing > 0) this.#write(PADDING.subarray(0, missing));
  }

  #append({ kind, raw, compression }: EncodedSection): Section {
    const isCompressed = compression === "own";
    const { bytes, codec } = isCompressed
      ? { bytes: raw, codec: "none" as const }
      : compressSection(raw, compression);
    this.#pad();
    const offset = this.#sizeBytes;
    // If compression was skipped, `bytes` still points into temporary memory that the next dataset
    // will reuse, so the sink needs a copy.
    this.#write(bytes === raw && !isCompressed ? raw.slice() : bytes);
    return { kind, offset, sizeBytes: bytes.length, rawSizeBytes: raw.length, crc: crc32(bytes), codec };
  }

  /**
   * Builds the block's metadata. The metadata records the total size of the block, but that size
   * includes the encoded metadata itself, so we repeat until the size stops changing.
   */
  #meta(id: string, origin: BlockOrigin | undefined, sourceDigest: number | undefined): BlockMeta {
    const { oldest, newest } = BLOCK_FORMATS;
    const draft: BlockMeta = {
      ...this.#identity,
      id,
      formatVersion: Math.max(oldest, Math.min(newest, this.#options.maxFormatVersion ?? newest)),
      minTimeMs: this.#datasets.reduce((min, dataset) => Math.min(min, dataset.minTimeMs), Infinity),
      maxTimeMs: this.#datasets.reduce((max, dataset) => Math.max(max, dataset.maxTimeMs), 0),
      sizeBytes: 0,
      datasets: this.#datasets,
      ...(origin && { origin }),
      ...(sourceDigest !== undefined && { sourceDigest }),
    };
    // The datasets don't depend on the size, and encoding them takes nearly all the time.
    const head = { ...draft, datasets: [] };
    const rest =
      this.#sizeBytes + encodeBlockMeta(draft).length - encodeBlockMeta(head).length + TRAILER_SIZE_BYTES;
    for (let sizeBytes = rest; ;) {
      const actual = rest + encodeBlockMeta({ ...head, sizeBytes }).length;
      if (actual === sizeBytes) return { ...draft, sizeBytes };
      sizeBytes = actual;
    }
  }
}

/**
 * Yields the sections in order and encodes each one on demand, so that only one section of a large
 * dataset is in memory at a time.
 */
function* encodeSections(
  columns: DatasetTables,
  { stored, derived }: { stored: StoredRows; derived: readonly EncodedSection[] },
  memory: Memory,
): Generator<EncodedSection> {
  yield { kind: "series", raw: encodeSeriesSection(columns.series, memory), compression: "normal" };
  yield { kind: "profiles", raw: encodeProfiles(stored), compression: "own" };
  // The small sections lie together, so that one request fetches them.
  yield* derived.filter(({ kind }) => kind !== "retained" && kind !== "ids");
  yield* encodeSymbolSections(columns.symbols, memory);
  yield* derived.filter(({ kind }) => kind === "retained" || kind === "ids");
}

/** Block metadata must list the optional sections last. */
function optionalLast(sections: readonly Section[]): Section[] {
  const isOptional = ({ kind }: Section): boolean => OPTIONAL_SECTIONS.includes(kind);
  return [...sections.filter((section) => !isOptional(section)), ...sections.filter(isOptional)];
}

function timesOf(
  parts: readonly ProfileRows[],
  { resolutionMs }: BlockKind,
): Reach & Pick<DatasetMeta, "minTimeMs" | "maxTimeMs"> {
  let [minTimeMs, maxTimeMs] = [Infinity, 0];
  const meter = new ReachMeter();
  for (const { series, rows } of parts) {
    for (const timeMs of rows.timeMs) {
      minTimeMs = Math.min(minTimeMs, timeMs);
      maxTimeMs = Math.max(maxTimeMs, timeMs);
    }
    const types = series.map(({ labels }) => labelValue(labels, PROFILE_TYPE_LABEL));
    meter.add(rows, new Intervals({ rows, types, resolutionMs }));
  }
  return { minTimeMs, maxTimeMs, ...meter.reachAfter(maxTimeMs) };
}

function align(size: number): number {
  return Math.ceil(size / ALIGNMENT) * ALIGNMENT;
}
