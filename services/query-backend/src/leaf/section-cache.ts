import { LRUCache } from "lru-cache";
import { SharedLoads } from "./shared-loads.ts";

interface Entry {
  readonly value: unknown;
  readonly sizeBytes: number;
}

/**
 * An LRU cache of decoded block sections, bounded by memory use. Blocks are immutable, so entries
 * never go stale. Concurrent queries for the same section share a single load, which is aborted
 * only if all of those queries are canceled.
 */
export class SectionCache {
  readonly #entries: LRUCache<string, Entry>;
  readonly #loads = new SharedLoads<string, Entry>();

  /**
   * Creates an empty cache.
   *
   * @param budgetBytes - how much memory the decoded sections may use, or 0 to disable caching.
   */
  constructor(budgetBytes: number) {
    this.#entries = new LRUCache({
      // `maxSize` must be an integer, but the budget is a fraction of the configured cache size and
      // may not be a whole number.
      maxSize: Math.max(1, Math.floor(budgetBytes)),
      sizeCalculation: ({ sizeBytes }) => Math.max(1, sizeBytes),
    });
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
    load: (signal: AbortSignal) => Promise<{ value: T; sizeBytes: number }>,
    signal: AbortSignal,
  ): Promise<T> {
    const known = this.#entries.get(key);
    if (known) return known.value as T;
    const loadAndKeep = async (loadSignal: AbortSignal): Promise<Entry> => {
      const entry = await load(loadSignal);
      this.#entries.set(key, entry);
      return entry;
    };
    return (await this.#loads.get(key, loadAndKeep, signal)).value as T;
  }

  /** Returns whether the cache currently holds a value for `key`. */
  has(key: string): boolean {
    return this.#entries.has(key);
  }
}
