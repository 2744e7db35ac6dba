/**
 * Counts how much of a limited resource each owner uses, such as the bytes of each tenant. A pool
 * rejects nothing. The limiter that uses it decides whether work waits, fails or displaces other
 * work. Amounts must be whole numbers, so that an owner who has returned everything is forgotten.
 */
export class ResourcePool<Owner = string> {
  /** The limit for all owners together. */
  readonly capacity: number;
  /**
   * The limit for one owner, even if it is alone. It keeps capacity free for those who come later.
   */
  readonly ceiling: number;
  readonly #used = new Map<Owner, number>();
  #total = 0;

  constructor({ capacity = Infinity, ceiling = Infinity } = {}) {
    this.capacity = capacity;
    this.ceiling = ceiling;
  }

  get total(): number {
    return this.#total;
  }

  get isOverdrawn(): boolean {
    return this.#total > this.capacity;
  }

  usedBy(owner: Owner): number {
    return this.#used.get(owner) ?? 0;
  }

  /** Returns whether `owner` can add `amount` within both the capacity and the ceiling. */
  fits(owner: Owner, amount: number): boolean {
    return this.#total + amount <= this.capacity && this.usedBy(owner) + amount <= this.ceiling;
  }

  /** Returns the capacity, divided equally among `owner` and all others who use some of it now. */
  fairShare(owner: Owner): number {
    return this.capacity / (this.#used.size + (this.#used.has(owner) ? 0 : 1));
  }

  /** Records further use. A negative amount gives some back. */
  add(owner: Owner, amount: number): void {
    this.set(owner, this.usedBy(owner) + amount);
  }

  /** Replaces what is recorded for `owner`. */
  set(owner: Owner, amount: number): void {
    this.#total += amount - this.usedBy(owner);
    if (amount === 0) this.#used.delete(owner);
    else this.#used.set(owner, amount);
  }

  /** Returns the owner that has used the resource for the longest time without a break. */
  oldest(): Owner | undefined {
    return this.#used.keys().next().value;
  }

  /** Returns the owner that began to use the resource last. */
  newest(): Owner | undefined {
    return [...this.#used.keys()].at(-1);
  }

  /**
   * Returns the owner that uses the most, apart from `except`. In an overdrawn pool, the largest
   * owner is above its fair share.
   */
  largest(except: readonly Owner[] = []): Owner | undefined {
    let largest: [Owner, number] | undefined;
    for (const entry of this.#used)
      if (entry[1] > (largest?.[1] ?? 0) && !except.includes(entry[0])) largest = entry;
    return largest?.[0];
  }
}
