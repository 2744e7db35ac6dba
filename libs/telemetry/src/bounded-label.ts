/**
 * Caps the cardinality of a metric label. The first `capacity` distinct values are kept, and any
 * further value is replaced with `overflow`. Use it for values that clients control, such as scope
 * names, because every distinct value creates a series that is never freed.
 */
export class BoundedLabel {
  readonly #capacity: number;
  readonly #overflow: string;
  readonly #known = new Set<string>();

  constructor(capacity: number, overflow = "other") {
    this.#capacity = capacity;
    this.#overflow = overflow;
  }

  /** Returns the label value to report: `value` itself if it is kept, or else `overflow`. */
  of(value: string): string {
    if (this.#known.has(value)) return value;
    if (this.#known.size >= this.#capacity) return this.#overflow;
    this.#known.add(value);
    return value;
  }

  /** Like {@link of}, but never admits a new value. */
  existing(value: string): string {
    return this.#known.has(value) ? value : this.#overflow;
  }
}
