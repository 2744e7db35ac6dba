/** The memory that an entry takes besides its key and value. */
const ENTRY_BYTES = 100;

/**
 * An approximate LRU cache with a budget in bytes. It cannot be limited by a number of entries,
 * because clients can usually influence how large keys and values are. It has a young and an
 * old generation, and every entry that is added or read goes into the young generation. When that
 * generation reaches half of the budget, we drop the old generation and the young one takes its
 * place. An entry therefore stays cached as long as it is used once per generation, and a read
 * costs only a lookup.
 *
 * The working set is only guaranteed to stay cached if it fits in half of the budget. For working
 * sets that need nearly the whole budget, such as decoded block sections, a true LRU cache
 * (`lru-cache`) has a better hit rate.
 */
export class RecentMap<K extends string, V> {
  readonly #generationBytes: number;
  #young = new Map<K, Entry<V>>();
  #old = new Map<K, Entry<V>>();
  #youngBytes = 0;

  /** Creates a cache that takes at most `budgetBytes` of memory. */
  constructor(budgetBytes: number) {
    this.#generationBytes = budgetBytes / 2;
  }

  get(key: K): V | undefined {
    const young = this.#young.get(key);
    if (young) return young.value;
    const old = this.#old.get(key);
    if (!old) return undefined;
    this.#old.delete(key);
    this.#add(key, old);
    return old.value;
  }

  /**
   * Adds or replaces an entry. An entry that takes more than half of the budget is not kept.
   *
   * @param valueBytes - the memory that the value takes. The cache adds that of the key.
   */
  set(key: K, value: V, valueBytes: number): void {
    this.#old.delete(key);
    this.#youngBytes -= this.#young.get(key)?.sizeBytes ?? 0;
    this.#young.delete(key);
    const sizeBytes = ENTRY_BYTES + 2 * key.length + valueBytes;
    if (sizeBytes <= this.#generationBytes) this.#add(key, { value, sizeBytes });
  }

  #add(key: K, entry: Entry<V>): void {
    if (this.#youngBytes + entry.sizeBytes > this.#generationBytes) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#young.set(key, entry);
    this.#youngBytes += entry.sizeBytes;
  }
}

interface Entry<V> {
  readonly value: V;
  readonly sizeBytes: number;
}
