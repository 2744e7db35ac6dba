import type { BlockMeta, DatasetMeta } from "../block-meta.ts";
import { fetchStoredSections, type RangeReader, type StoredSection } from "../dataset-reader.ts";
import { DATASET_SECTIONS } from "../decode-dataset.ts";

/**
 * An object with several datasets is read in one piece if it is no larger than this, because extra
 * requests would cost more than the extra bytes.
 */
const WHOLE_READ_BYTES = 1 << 20;

/** Reads the datasets of one source and counts the bytes read. */
export class SourceReader {
  readonly #meta: BlockMeta;
  readonly #reader: RangeReader;
  /** Everything before the metadata, once it has been requested. */
  #whole: Promise<Uint8Array> | undefined;
  #bytesRead = 0;

  constructor(meta: BlockMeta, reader: RangeReader) {
    this.#meta = meta;
    this.#reader = reader;
  }

  get bytesRead(): number {
    return this.#bytesRead;
  }

  /** @throws {DataLossError} if the metadata lacks a section; errors of the reader pass through. */
  fetch(dataset: DatasetMeta, signal: AbortSignal): Promise<readonly StoredSection[]> {
    const { id: block, datasets, sizeBytes } = this.#meta;
    const readsWhole = datasets.length > 1 && sizeBytes <= WHOLE_READ_BYTES;
    const reader = { read: readsWhole ? this.#readFromWhole : this.#read };
    return fetchStoredSections(dataset, DATASET_SECTIONS, { reader, block }, signal);
  }

  /** Like {@link fetch}, but always reads from the object itself. */
  fetchAgain(dataset: DatasetMeta, signal: AbortSignal): Promise<readonly StoredSection[]> {
    const options = { reader: { read: this.#read }, block: this.#meta.id };
    return fetchStoredSections(dataset, DATASET_SECTIONS, options, signal);
  }

  readonly #read = (offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> => {
    this.#bytesRead += length;
    return this.#reader.read(offset, length, signal);
  };

  readonly #readFromWhole = async (
    offset: number,
    length: number,
    signal: AbortSignal,
  ): Promise<Uint8Array> => {
    const end = Math.max(...this.#meta.datasets.map((dataset) => dataset.offset + dataset.sizeBytes));
    this.#whole ??= this.#read(0, end, signal);
    return (await this.#whole).subarray(offset, offset + length);
  };
}
