/*
 * A dashboard repeats its queries over a range that has moved a little, so most datasets give the
 * same result as before. We cache the sums that a query has computed from each dataset.
 *
 * Such a result depends only on the dataset, its subsample, its debug information, the query and
 * which rows were summed with which weights. Ranges, selectors, deletions and duplicates from
 * retried pushes only affect those rows and weights. So we still compute these for every query,
 * which is cheap, and use a result only if it was made from exactly the same ones. A cached result
 * can therefore never differ from an uncached one.
 */
import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import { type DatasetSource, itemKey } from "../fetch/dataset-source.ts";
import type { LeafRequest } from "../leaf-request.ts";
import { estimateSizeBytes, type SectionCache } from "../fetch/section-cache.ts";
import type { Selection } from "../selection.ts";

/** A dataset below both sizes takes hardly more memory in the cache than its result would. */
const MIN_ROWS = 8;
const MIN_SAMPLES = 256;
/** A larger result is marked `isBulk`, so it doesn't push many small ones out of the cache. */
const SMALL_RESULT_BYTES = 2 ** 20;

/** Sums the samples of a query in two steps, so that the first can be cached. */
export interface Reducer<Value extends object = object> {
  /** Everything besides the dataset and its rows that a result depends on, as JSON data. */
  readonly identity: unknown;
  /** Tells whether a result is worth its memory. By default, all are. */
  isCached?(result: Value): boolean;
  read(page: Selection): void;
  /** Returns the result of the pages that were read since the last call, as plain data. */
  finish(lastPage: Selection): Value;
  /** Adds the result of `selection`, which has no samples. Returns the number of sums read. */
  add(selection: Selection, result: Value): number;
}

interface Result {
  /** The rows that were summed. */
  readonly rows: Uint32Array;
  readonly weights: Float64Array;
  /** A checksum of the rows before duplicates are dropped. It predicts a cache hit early. */
  readonly checksum: number;
  readonly value: object;
}

/** The cache key of one dataset's result, and the entry that was found under it. */
export interface CacheLookup {
  readonly key: string;
  readonly symbolizationKey: string;
  readonly level: number;
  readonly checksum: number;
  readonly found: Result | undefined;
}

/** The cached results of one query. */
export class DatasetResults {
  readonly #request: LeafRequest;
  readonly #cache: SectionCache;
  readonly #reducer: Reducer;
  readonly #queryKey: string;

  constructor(reducer: Reducer, request: LeafRequest, cache: SectionCache) {
    this.#reducer = reducer;
    this.#request = request;
    this.#cache = cache;
    this.#queryKey = hash("sha256", JSON.stringify(reducer.identity), "base64url");
  }

  /**
   * Looks for a result, before duplicate profiles are dropped from the selection. Returns undefined
   * if the dataset is too small for caching its result.
   */
  lookUp(
    { meta, blockPosition, symbolizationKey, sampling, isRollup }: DatasetSource,
    { series, rows, selected, weights }: Selection,
  ): CacheLookup | undefined {
    if (meta.rowCount < MIN_ROWS && meta.sampleCount < MIN_SAMPLES) return undefined;
    const { blocks, proration } = this.#request;
    const { startMs, endMs } = proration ?? this.#request;
    const block = blocks[blockPosition]!;
    // With each refresh, the range starts and ends elsewhere in its first and last datasets. The
    // key omits where, so that the new result replaces the previous one instead of piling up.
    const cuts = [meta.minTimeMs < startMs, meta.maxTimeMs >= endMs, Boolean(weights)].join();
    const key = itemKey(
      block,
      meta,
      `result/${this.#queryKey}/${crc32(series)}/${cuts}/${symbolizationKey}/${sampling?.samplingInterval}/${sampling?.subsample?.types[0]?.retained.offset}`,
    );
    // Hiding eBPF profiles that duplicate those of an SDK or the scraper can also change the totals
    // of a rollup's summed rows.
    const checksum = crc32(selected, isRollup ? crc32(rows!.total.low) : 0);
    const known = this.#cache.find(key) as Result | undefined;
    return {
      key,
      symbolizationKey,
      level: block.kind.storedLevel,
      checksum,
      found: known?.checksum === checksum ? known : undefined,
    };
  }

  /** Returns the result that was found, if it is the one for these rows. */
  resultFor({ found }: CacheLookup, selection: Selection): object | undefined {
    const fits =
      found && isEqual(found.rows, selection.selected) && isEqual(found.weights, weightsOf(selection));
    return fits ? found.value : undefined;
  }

  keep({ key, checksum, level }: CacheLookup, selection: Selection, result: object): void {
    if (this.#reducer.isCached?.(result) === false) return;
    const value: Result = {
      rows: selection.selected.slice(),
      weights: weightsOf(selection),
      checksum,
      value: result,
    };
    const sizeBytes = estimateSizeBytes(value);
    this.#cache.set(key, { value, sizeBytes, isBulk: sizeBytes > SMALL_RESULT_BYTES, level });
  }
}

function weightsOf({ selected, weights }: Selection): Float64Array {
  return weights ? new Float64Array(selected).map((row) => weights[row]!) : new Float64Array(0);
}

function isEqual(a: ArrayBufferView, b: ArrayBufferView): boolean {
  const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView) =>
    Buffer.from(buffer, byteOffset, byteLength);
  return bytesOf(a).equals(bytesOf(b));
}
