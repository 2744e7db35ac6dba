/*
 * A dashboard repeats its queries over a range that has moved a little, so most datasets give the
 * same result as before. We cache what a query has taken from the samples of each dataset.
 *
 * Such a result depends only on the dataset, its debug information, the query and which rows were
 * summed. Selectors, deletions and repeated profiles do nothing but choose those rows. So we still
 * choose the rows for every query, which is cheap, and use a result only if it was made from
 * exactly the same ones. A cached answer can therefore never differ from an uncached one.
 */
import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import { type DatasetSource, partKey } from "./dataset-source.ts";
import type { LeafRequest } from "./leaf-request.ts";
import type { SectionCache } from "./section-cache.ts";
import type { Selection } from "./selection.ts";

/** A dataset below both sizes takes hardly more memory in the cache than its result would. */
const MIN_PROFILES = 8;
const MIN_SAMPLES = 256;
/** The memory of a result's objects, without the content of its arrays. */
const RESULT_BYTES = 600;

/** Sums the samples of a query in two steps, so that the first can be cached. */
export interface Summarizer<S extends Summary = Summary> {
  /** Everything besides the dataset and its rows that a summary depends on, as JSON data. */
  readonly identity: unknown;
  /** Sums the samples of the selected rows. */
  summarize(selection: Selection): S;
  /** Adds a summary of `selection`, which may lack samples. Returns the number of sums read. */
  add(selection: Selection, summary: S): number;
}

export type Summary = Readonly<Record<string, ArrayBufferView | undefined>>;

interface Result {
  /** The rows that were summed. */
  readonly rows: Uint32Array;
  /** The checksum of the rows including repeats, which predicts whether `rows` will fit. */
  readonly checksum: number;
  readonly summary: Summary;
}

/** The place of one dataset's result in the cache, and what was there when we looked. */
export interface ResultSlot {
  readonly key: string;
  readonly level: number;
  readonly checksum: number;
  readonly found: Result | undefined;
}

/** The cached results of one query. */
export class DatasetResults {
  readonly #summarizer: Summarizer;
  readonly #request: LeafRequest;
  readonly #cache: SectionCache;
  readonly #queryKey: string;

  constructor(summarizer: Summarizer, request: LeafRequest, cache: SectionCache) {
    this.#summarizer = summarizer;
    this.#request = request;
    this.#cache = cache;
    this.#queryKey = hash("sha256", JSON.stringify(summarizer.identity), "base64url");
  }

  /**
   * Looks for a result, before repeated profiles are dropped from the selection. Returns undefined
   * if the dataset is too small for caching its result.
   */
  lookUp(
    { meta, blockPosition, namingKey }: DatasetSource,
    { series, selected }: Selection,
  ): ResultSlot | undefined {
    if (meta.profileCount < MIN_PROFILES && meta.sampleCount < MIN_SAMPLES) return undefined;
    const { blocks, startMs, endMs } = this.#request;
    const block = blocks[blockPosition]!;
    // Each refresh cuts the datasets at the edges anew. Such a result replaces the one before it.
    const cuts = [meta.minTimeMs < startMs, meta.maxTimeMs >= endMs].join();
    const key = partKey(block, meta, `result/${this.#queryKey}/${crc32(series)}/${cuts}/${namingKey}`);
    const checksum = crc32(selected);
    const known = this.#cache.find(key) as Result | undefined;
    return { key, level: block.level, checksum, found: known?.checksum === checksum ? known : undefined };
  }

  /** Tells whether the result that was found is the one for these rows. */
  fits({ found }: ResultSlot, selected: Uint32Array): boolean {
    return found !== undefined && Buffer.compare(bytesOf(found.rows), bytesOf(selected)) === 0;
  }

  /**
   * Adds a dataset to the query's sums, and returns the number of sums read.
   *
   * @param selection - it must have samples, unless the slot {@link fits} its rows.
   */
  add(selection: Selection, slot: ResultSlot): number {
    if (this.fits(slot, selection.selected)) return this.#summarizer.add(selection, slot.found!.summary);
    const value = {
      rows: selection.selected.slice(),
      checksum: slot.checksum,
      summary: this.#summarizer.summarize(selection),
    };
    const arrays = [value.rows, ...Object.values(value.summary)];
    const sizeBytes = arrays.reduce((sum, array) => sum + (array?.byteLength ?? 0), RESULT_BYTES);
    this.#cache.set(slot.key, { value, sizeBytes, isBulk: false, level: slot.level });
    return this.#summarizer.add(selection, value.summary);
  }
}

function bytesOf({ buffer, byteOffset, byteLength }: Uint32Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
