/** The memory that an entry takes besides its key and value. */
const ENTRY_BYTES = 100;

/**
 * A map that forgets the entries that were not used recently, to stay within a budget in bytes and,
 * optionally, a time. It cannot be limited by a number of entries, because clients can usually
 * influence how large keys and values are.
 *
 * It has a young and an old generation, and every entry that is used goes into the young one. When
 * that generation reaches half of the budget, or its time is over (see {@link expire}), we drop the
 * old generation and the young one takes its place. An entry therefore stays as long as it is used
 * once per generation, and nothing ever scans the entries.
 *
 * The working set is only guaranteed to stay if it fits in half of the budget. For working sets
 * that need nearly the whole budget, such as decoded block sections, a true LRU cache (`lru-cache`)
 * has a better hit rate.
 */
export class RecentMap<K extends string, V> {
  readonly #generationBytes: number;
  #young = new Map<K, Entry<V>>();
  /** A key is never in both generations at once. */
  #old = new Map<K, Entry<V>>();
  #youngBytes = 0;
  /** The time at which the young generation started, and that of the last call to `expire`. */
  #startMs: number | undefined;
  #nowMs: number | undefined;

  /** Creates a map that takes at most `budgetBytes` of memory. */
  constructor(budgetBytes: number) {
    this.#generationBytes = budgetBytes / 2;
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  /** Returns a key's value, and counts that as a use of the entry. */
  get(key: K): V | undefined {
    const young = this.#young.get(key);
    if (young) return young.value;
    const old = this.#old.get(key);
    if (!old) return undefined;
    this.#old.delete(key);
    this.#add(key, old);
    return old.value;
  }

  /** Returns a key's value without extending the life of the entry. */
  peek(key: K): V | undefined {
    return (this.#young.get(key) ?? this.#old.get(key))?.value;
  }

  /**
   * Adds or replaces an entry. An entry that takes more than half of the budget is not kept.
   *
   * @param valueBytes - the memory that the value takes. The map adds that of the key.
   */
  set(key: K, value: V, valueBytes: number): void {
    this.delete(key);
    const sizeBytes = ENTRY_BYTES + 2 * key.length + valueBytes;
    if (sizeBytes <= this.#generationBytes) this.#add(key, { value, sizeBytes });
  }

  delete(key: K): void {
    this.#old.delete(key);
    this.#youngBytes -= this.#young.get(key)?.sizeBytes ?? 0;
    this.#young.delete(key);
  }

  /**
   * Drops entries by age: an entry is gone between `spanMs` and `2 * spanMs` after its last use. To
   * have entries expire, call this before any other method whenever time may have passed.
   *
   * @param nowMs - the current time, which must never go backwards between calls.
   */
  expire(nowMs: number, spanMs: number): void {
    this.#nowMs = nowMs;
    const startMs = (this.#startMs ??= nowMs);
    if (nowMs - startMs < spanMs) return;
    this.#startGeneration();
    if (nowMs - startMs >= 2 * spanMs) this.#old = new Map();
    // This call may come well after the scheduled end of the generation. Backdate the new one to
    // that scheduled end, so that a late call does not extend the life of the entries.
    else this.#startMs = startMs + spanMs;
  }

  #add(key: K, entry: Entry<V>): void {
    if (this.#youngBytes + entry.sizeBytes > this.#generationBytes) this.#startGeneration();
    this.#young.set(key, entry);
    this.#youngBytes += entry.sizeBytes;
  }

  #startGeneration(): void {
    this.#old = this.#young;
    this.#young = new Map();
    this.#youngBytes = 0;
    this.#startMs = this.#nowMs;
  }
}

interface Entry<V> {
  readonly value: V;
  readonly sizeBytes: number;
}
