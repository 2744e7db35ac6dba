export interface BatchLimits {
  /** The maximum number of items in a batch. Must be at least 1. */
  readonly maxCount: number;
  /** The maximum total size of a batch. An item that exceeds this limit gets a batch to itself. */
  readonly maxBytes: number;
}

/** Groups items into batches of limited size, preserving their order. */
export class Batcher<T> {
  readonly #limits: BatchLimits;
  #items: T[] = [];
  #sizeBytes = 0;

  constructor(limits: BatchLimits) {
    this.#limits = limits;
  }

  /**
   * Adds an item, and returns the current batch if it is now full. If the item does not fit, the
   * current batch is returned without it, and the item starts the next batch.
   */
  add(item: T, sizeBytes: number): readonly T[] | undefined {
    const { maxCount, maxBytes } = this.#limits;
    const overflows = this.#items.length > 0 && this.#sizeBytes + sizeBytes > maxBytes;
    const before = overflows ? this.take() : undefined;
    this.#items.push(item);
    this.#sizeBytes += sizeBytes;
    if (before) return before;
    return this.#items.length >= maxCount ? this.take() : undefined;
  }

  /**
   * Removes and returns the current batch, even if it is not full. Returns undefined if the batch
   * is empty.
   */
  take(): readonly T[] | undefined {
    if (this.#items.length === 0) return undefined;
    const items = this.#items;
    this.#items = [];
    this.#sizeBytes = 0;
    return items;
  }
}
