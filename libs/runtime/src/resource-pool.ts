/**
 * Counts how much of a limited resource is in use per key, such as the bytes of each tenant. A pool
 * rejects nothing. The limiter that uses it decides whether work waits, fails or displaces other
 * work. Amounts must be whole numbers, so that a key that has returned everything is forgotten.
 */
export class ResourcePool<Key = string> {
  /** The limit for all keys together. */
  readonly capacity: number;
  /** The limit for one key, even if it is alone. It keeps capacity free for other keys. */
  readonly maxPerKey: number;
  readonly #used = new Map<Key, number>();
  #total = 0;

  constructor({ capacity = Infinity, maxPerKey = Infinity } = {}) {
    this.capacity = capacity;
    this.maxPerKey = maxPerKey;
  }

  get total(): number {
    return this.#total;
  }

  get isOverCapacity(): boolean {
    return this.#total > this.capacity;
  }

  usedBy(key: Key): number {
    return this.#used.get(key) ?? 0;
  }

  /** Returns whether `key` can add `amount` within both `capacity` and `maxPerKey`. */
  fits(key: Key, amount: number): boolean {
    return this.#total + amount <= this.capacity && this.usedBy(key) + amount <= this.maxPerKey;
  }

  /** Returns the capacity, divided equally among `key` and all keys that use some of it now. */
  fairShare(key: Key): number {
    return this.capacity / (this.#used.size + (this.#used.has(key) ? 0 : 1));
  }

  /** Records further use. A negative amount gives some back. */
  add(key: Key, amount: number): void {
    this.set(key, this.usedBy(key) + amount);
  }

  /** Replaces what is recorded for `key`. */
  set(key: Key, amount: number): void {
    this.#total += amount - this.usedBy(key);
    if (amount === 0) this.#used.delete(key);
    else this.#used.set(key, amount);
  }

  /** Returns the key that has used the resource for the longest time without a break. */
  oldest(): Key | undefined {
    return this.#used.keys().next().value;
  }

  /** Returns the key that began to use the resource last. */
  newest(): Key | undefined {
    return [...this.#used.keys()].at(-1);
  }

  /**
   * Returns the key that uses the most, apart from `except`. If the pool is over capacity, the
   * largest key is above its fair share.
   */
  largest(except: readonly Key[] = []): Key | undefined {
    let largest: [Key, number] | undefined;
    for (const entry of this.#used)
      if (entry[1] > (largest?.[1] ?? 0) && !except.includes(entry[0])) largest = entry;
    return largest?.[0];
  }
}
