/**
 * A map whose entries expire. To avoid scanning for expired entries, the map keeps its contents in
 * two generations. Every `spanMs` (see {@link expire}), it drops the older generation and starts a
 * new one. An entry's lifetime is therefore between `spanMs` and `2 * spanMs`.
 */
export class ExpiringMap<K, V> {
  readonly #maxSize: number;
  #current = new Map<K, V>();
  /** The older generation. A key is never in both generations at once. */
  #previous = new Map<K, V>();
  /** The time at which the current generation started. */
  #startMs: number | undefined;

  /**
   * Creates an empty map.
   *
   * @param maxSize - the maximum number of entries. To stay within this limit, the map may drop its
   *   oldest entries before they expire.
   */
  constructor(maxSize = Infinity) {
    this.#maxSize = maxSize;
  }

  get size(): number {
    return this.#current.size + this.#previous.size;
  }

  /**
   * Drops expired entries. Call this before any other method whenever time may have passed.
   *
   * @param nowMs - the current time, which must never go backwards between calls.
   */
  expire(nowMs: number, spanMs: number): void {
    this.#startMs ??= nowMs;
    const elapsedMs = nowMs - this.#startMs;
    const isOver = elapsedMs >= spanMs;
    if (!isOver && this.#current.size < this.#maxSize / 2) return;
    const isLongOver = elapsedMs >= 2 * spanMs;
    this.#previous = isLongOver ? new Map() : this.#current;
    this.#current = new Map();
    // This call may come well after the scheduled end of the previous generation. Backdate the new
    // generation to that scheduled end, so that a late call does not extend the lifetime of the
    // entries.
    this.#startMs = isOver && !isLongOver ? this.#startMs + spanMs : nowMs;
  }

  get(key: K): V | undefined {
    return this.#current.get(key) ?? this.#previous.get(key);
  }

  set(key: K, value: V): void {
    this.#previous.delete(key);
    this.#current.set(key, value);
  }

  delete(key: K): void {
    this.#previous.delete(key);
    this.#current.delete(key);
  }
}
