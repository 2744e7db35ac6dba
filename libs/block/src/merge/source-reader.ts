import { isUnmerged, type BlockMeta, type DatasetMeta, type SectionKind } from "../block-meta.ts";
import { fetchStoredSections, type RangeReader, sectionOf, type StoredSection } from "../dataset-reader.ts";
import { DATASET_SECTIONS } from "../decode-dataset.ts";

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
