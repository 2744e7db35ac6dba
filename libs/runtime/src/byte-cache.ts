import { LRUCache } from "lru-cache";

/** The memory that an entry takes besides its key and value. */
const ENTRY_BYTES = 150;

/**
 * An `LRUCache` with a budget in bytes that includes the keys. A number of entries would be no
 * limit, because clients can usually influence how large keys and values are.
 */
export class ByteCache<V> {
  readonly #entries: LRUCache<string, { readonly value: V; usedMs: number }>;
  /** The time of the last call to {@link expire}. */
  #nowMs = 0;

  constructor(budgetBytes: number) {
    const maxSize = toSize(budgetBytes);
    this.#entries = new LRUCache({ maxSize, maxEntrySize: Math.ceil(maxSize / 2) });
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Returns a key's value, and counts that as a use of the entry. */
  get(key: string): V | undefined {
    const entry = this.#entries.get(key);
    if (entry) entry.usedMs = this.#nowMs;
    return entry?.value;
  }

  /** Returns a key's value without extending the life of the entry. */
  peek(key: string): V | undefined {
    return this.#entries.peek(key)?.value;
  }

  /** Adds or replaces an entry. An entry that takes more than half of the budget is not kept. */
  set(key: string, value: V, valueBytes: number): void {
    // Always a new object: for the same one, the library would keep the old size.
    const entry = { value, usedMs: this.#nowMs };
    this.#entries.set(key, entry, { size: toSize(ENTRY_BYTES + 2 * key.length + valueBytes) });
  }

  delete(key: string): void {
    this.#entries.delete(key);
  }

  /**
   * Drops the entries that have not been used for over `spanMs`. Call this before the other methods
   * whenever time may have passed. The library's `ttl` would only hide such entries, which would
   * still take memory and count in `size`.
   */
  expire(nowMs: number, spanMs: number): void {
    this.#nowMs = nowMs;
    while (nowMs - (this.#entries.rvalues().next().value?.usedMs ?? nowMs) > spanMs) this.#entries.pop();
  }
}

/** The library throws unless a size is a positive, finite integer. */
function toSize(bytes: number): number {
  return Math.max(1, Math.min(Math.ceil(bytes), Number.MAX_SAFE_INTEGER));
}
