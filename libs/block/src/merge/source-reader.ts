import type { Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import { labelsOf } from "@hearth/labels";
import type { Series } from "@hearth/profile";
import type { Symbols } from "@hearth/symbols";

import { type BlockMeta, type DatasetMeta, isUnmerged, type SectionKind } from "../block-meta.ts";
import { fetchStoredSections, type RangeReader, sectionOf, type StoredSection } from "../dataset-reader.ts";
import { decodeProfiles, type StoredRows } from "../sections/profiles-section.ts";
import { decodeSeriesSection } from "../sections/series-section.ts";
import { decodeNames, decodeSymbols } from "../sections/symbols-section.ts";
import type { SourceDataset } from "./plan-merge.ts";

/**
 * If a block is no larger than this, we fetch all of its datasets in a single request. For such a
 * small block, downloading some unneeded bytes is cheaper than making one request per dataset.
 */
const WHOLE_READ_BYTES = 1 << 20;

/** Returns whether a merge fetches the block in one request, and holds it until it ends. */
export function isReadWhole(block: { sizeBytes: number; datasets: readonly unknown[] }): boolean {
  return block.datasets.length > 1 && block.sizeBytes <= WHOLE_READ_BYTES;
}

/** Reads datasets from one source block and keeps track of how many bytes it has fetched. */
export class SourceReader {
  readonly #meta: BlockMeta;
  readonly #reader: RangeReader;
  /** The bytes of all datasets, if the block is small enough to be fetched in one request. */
  #whole: Promise<Uint8Array> | undefined;
  #bytesRead = 0;
  readonly #maxPrefetchedBytes: number;

  /** @param maxPrefetchedBytes - samples up to this size are fetched with their dataset. */
  constructor(meta: BlockMeta, reader: RangeReader, maxPrefetchedBytes: number) {
    this.#maxPrefetchedBytes = maxPrefetchedBytes;
    this.#meta = meta;
    this.#reader = reader;
  }

  get bytesRead(): number {
    return this.#bytesRead;
  }

  /**
   * Fetches the sections that are needed to decode a dataset. Errors from the underlying reader are
   * propagated unchanged.
   *
   * @throws {DataLossError} if a required section is not listed in the metadata.
   */
  fetch(dataset: DatasetMeta, signal: AbortSignal): Promise<readonly StoredSection[]> {
    const block = this.#meta.id;
    const reader = { read: isReadWhole(this.#meta) ? this.#readFromWhole : this.read };
    return fetchStoredSections(dataset, this.#kindsOf(dataset), { reader, block }, signal);
  }

  /** Like {@link fetch}, but bypasses the cached bytes and always reads from storage. */
  fetchAgain(dataset: DatasetMeta, signal: AbortSignal): Promise<readonly StoredSection[]> {
    const options = { reader: this, block: this.#meta.id };
    return fetchStoredSections(dataset, this.#kindsOf(dataset), options, signal);
  }

  #kindsOf(dataset: DatasetMeta): readonly SectionKind[] {
    if (isUnmerged(dataset)) return ["batches"];
    const { sizeBytes } = sectionOf(dataset, "samples", this.#meta.id);
    return sizeBytes <= this.#maxPrefetchedBytes ? [...DATASET_SECTIONS, "samples"] : DATASET_SECTIONS;
  }

  /** Reads from storage, bypassing the cached bytes. */
  readonly read = (offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> => {
    this.#bytesRead += length;
    return this.#reader.read(offset, length, signal);
  };

  readonly #readFromWhole = async (
    offset: number,
    length: number,
    signal: AbortSignal,
  ): Promise<Uint8Array> => {
    const endOf = (end: number, dataset: DatasetMeta): number =>
      Math.max(end, dataset.offset + dataset.sizeBytes);
    this.#whole ??= this.read(0, this.#meta.datasets.reduce(endOf, 0), signal);
    return (await this.#whole).subarray(offset, offset + length);
  };
}

/** The outcome of reading one dataset from a source block. */
export type SourceDatasetRead =
  | { readonly type: "read"; readonly sections: readonly StoredSection[] }
  | { readonly type: "failed"; readonly error: unknown };

/**
 * Reads the source datasets of a merge in order, prefetching the next few. Prefetched
 * datasets stay compressed to save memory.
 */
export class SourceDatasetReads {
  readonly #datasets: Iterator<SourceDataset>;
  readonly #readers: ReadonlyMap<string, SourceReader>;
  readonly #signal: AbortSignal;
  /**
   * The queue of reads that have been started but not yet consumed by {@link next}. It only becomes
   * empty once all datasets have been consumed.
   */
  readonly #started: Promise<SourceDatasetRead>[] = [];

  /**
   * Creates the reader and immediately starts prefetching the first of `datasets`.
   *
   * @param options.maxReads - the number of datasets to read concurrently, at least 1.
   */
  constructor(
    datasets: readonly SourceDataset[],
    readers: ReadonlyMap<string, SourceReader>,
    { maxReads, signal }: { maxReads: number; signal: AbortSignal },
  ) {
    this.#datasets = datasets[Symbol.iterator]();
    this.#readers = readers;
    this.#signal = signal;
    for (let i = 0; i < maxReads; i++) this.#start();
  }

  /**
   * Returns the result of reading the next dataset. A failed read is reported in the result, so the
   * promise never rejects. Call this method at most once per dataset.
   */
  async next(): Promise<SourceDatasetRead> {
    const read = await this.#started.shift()!;
    this.#start();
    return read;
  }

  #start(): void {
    const { value: dataset, done } = this.#datasets.next();
    if (!done) this.#started.push(this.#read(dataset));
  }

  async #read({ block, dataset }: SourceDataset): Promise<SourceDatasetRead> {
    try {
      return { type: "read", sections: await this.#readers.get(block)!.fetch(dataset, this.#signal) };
    } catch (error) {
      return { type: "failed", error };
    }
  }
}

/** The sections that {@link decodeDataset} needs. */
export const DATASET_SECTIONS: readonly SectionKind[] = ["series", "profiles", "names", "symbols"];

/**
 * Decodes everything but the samples of a merged dataset, for which `isUnmerged` is false.
 *
 * @param sections - the decompressed {@link DATASET_SECTIONS}.
 * @param symbolMemory - the allocator for the symbols. It is not used for the other columns.
 * @throws {DataLossError} if a section is corrupt or contradicts the metadata.
 */
export function decodeDataset(
  dataset: DatasetMeta,
  sections: ReadonlyMap<SectionKind, Uint8Array>,
  symbolMemory: Memory,
): { series: Series[]; stored: StoredRows; symbols: Symbols } {
  const index = decodeSeriesSection(sections.get("series")!);
  const names = decodeNames(sections.get("names")!, symbolMemory);
  const symbols = decodeSymbols(sections.get("symbols")!, names, symbolMemory);
  const counts = { series: index.count, samples: dataset.sampleCount };
  const stored = decodeProfiles(sections.get("profiles")!, counts);
  const { rows } = stored;
  if (rows.count !== dataset.rowCount) {
    throw new DataLossError(`block: wrong number of rows: actual=${rows.count} expected=${dataset.rowCount}`);
  }
  const series = Array.from({ length: index.count }, (_, i) => ({
    labels: labelsOf(index, i),
    fingerprint: index.fingerprints[i]!,
  }));
  return { series, stored, symbols };
}
