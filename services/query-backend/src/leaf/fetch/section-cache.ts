import { LRUCache } from "lru-cache";
import { SharedLoads } from "./shared-loads.ts";

/** A value for the cache, and what the cache needs to know about it. */
export interface Cacheable<T> {
  readonly value: T;
  readonly sizeBytes: number;
  /** True for large entries, such as samples and symbols, which are evicted before small ones. */
  readonly isBulk: boolean;
  /** The compaction level of the value's block. */
  readonly level: number;
}

interface Entry extends Cacheable<unknown> {
  /** The number of sweeps since the entry was last used. */
  idleSweeps: number;
}

/** How often `sweep` should be called. */
export const SWEEP_INTERVAL_MS = 15_000;

/**
 * The number of sweeps that an unused entry survives. Segments (new blocks, of level 0) are merged
 * away within minutes, and nobody tells us when. The small entries of other blocks stay for two
 * hours, but only while queries keep coming: a cache that nobody uses is emptied with its bulk.
 */
const IDLE_SWEEPS = { segment: 4, bulk: 6, small: 480 };

/**
 * An LRU cache of decoded block sections and of query results, bounded by memory use. A result is
 * either the sums that a query has computed from one dataset (see `dataset-results.ts`), or a whole
 * encoded response. Blocks are immutable, so entries never go stale. Concurrent queries for the
 * same section share a single load, which is aborted only if all of those queries are canceled.
 *
 * A long query reads more samples than any cache holds. To be repeated cheaply, it needs only small
 * entries: each dataset's series labels, its rows (the times and totals of profiles) and the sums
 * computed from it. Bulk and small entries are therefore evicted separately, so that the samples do
 * not push these out.
 */
export class SectionCache {
  readonly #bulk: LRUCache<string, Entry>;
  readonly #small: LRUCache<string, Entry>;
  readonly #loads = new SharedLoads<string, Cacheable<unknown>>();
  readonly #onAdded: () => void;
  /** The number of sweeps since any entry was looked up or added. */
  #idleSweeps = 0;

  /**
   * @param budgetBytes - how much memory the entries may use, or 0 to disable caching.
   * @param onAdded - called after an entry was added. It must keep the cache within its budget.
   */
  constructor(budgetBytes: number, onAdded = (): void => this.shrinkTo(budgetBytes)) {
    const options = {
      maxSize: Math.max(1, Math.floor(budgetBytes)),
      sizeCalculation: ({ sizeBytes }: Entry, key: string) =>
        Math.ceil(sizeBytes) + 2 * key.length + ENTRY_BYTES,
    };
    this.#bulk = new LRUCache(options);
    this.#small = new LRUCache(options);
    this.#onAdded = onAdded;
  }

  get sizeBytes(): number {
    return this.#bulk.calculatedSize + this.#small.calculatedSize;
  }

  /**
   * Returns the cached value for `key`, or loads it on a cache miss. The value is shared between
   * callers and must not be modified.
   *
   * @param load - reads and decodes the section.
   * @throws the error from `load`, or the abort reason if `signal` is aborted. Errors are not
   *   cached.
   */
  async get<T>(
    key: string,
    load: (signal: AbortSignal) => Promise<Cacheable<T>>,
    signal: AbortSignal,
  ): Promise<T> {
    const known = this.#use(key);
    if (known) return known.value as T;
    const loadAndKeep = async (loadSignal: AbortSignal): Promise<Cacheable<T>> => {
      const loaded = await load(loadSignal);
      this.set(key, loaded);
      return loaded;
    };
    return (await this.#loads.get(key, loadAndKeep, signal)).value as T;
  }

  /** Returns the cached value for `key`, if there is one. */
  find(key: string): unknown {
    return this.#use(key)?.value;
  }

  set(key: string, { value, sizeBytes, isBulk, level }: Cacheable<unknown>): void {
    (isBulk ? this.#bulk : this.#small).set(key, { value, sizeBytes, isBulk, level, idleSweeps: 0 });
    this.#idleSweeps = 0;
    this.#onAdded();
  }

  /** Returns whether the cache holds a value for `key`, or is loading one. */
  has(key: string): boolean {
    return this.#small.has(key) || this.#bulk.has(key) || this.#loads.isLoading(key);
  }

  /** Evicts entries until the rest fits. Small entries can claim three quarters of the capacity. */
  shrinkTo(limitBytes: number): void {
    while (this.sizeBytes > Math.max(0, limitBytes)) {
      const hasBulk = this.#bulk.calculatedSize > Math.max(0, limitBytes / 4);
      (hasBulk ? this.#bulk : this.#small).pop();
    }
  }

  /** Drops the entries that have not been used for so long that they are unlikely to be again. */
  sweep(): void {
    if (++this.#idleSweeps > IDLE_SWEEPS.bulk) return this.shrinkTo(0);
    for (const entries of [this.#bulk, this.#small]) {
      const idle: string[] = [];
      for (const [key, entry] of entries.entries()) {
        const kind = entry.level === 0 ? "segment" : entry.isBulk ? "bulk" : "small";
        if (++entry.idleSweeps > IDLE_SWEEPS[kind]) idle.push(key);
      }
      for (const key of idle) entries.delete(key);
    }
  }

  #use(key: string): Entry | undefined {
    const entry = this.#small.get(key) ?? this.#bulk.get(key);
    if (entry) entry.idleSweeps = 0;
    this.#idleSweeps = 0;
    return entry;
  }
}

/** The memory of an entry besides its key and value. */
const ENTRY_BYTES = 150;

/**
 * Estimates how much memory a value uses by adding up the sizes of its typed arrays and strings,
 * plus a fixed overhead per object.
 */
export function estimateSizeBytes(value: unknown): number {
  if (ArrayBuffer.isView(value)) return value.byteLength + 64;
  if (typeof value === "string") return value.length * 2 + 16;
  if (typeof value !== "object" || value === null) return 8;
  return Object.values(value).reduce<number>((sum, item) => sum + estimateSizeBytes(item), 64);
}
