import { type Memory, ExactSums, WORD, type ExactColumn } from "@hearth/columns";

/** Exact sums of values that may be negative. Each sign is summed separately. */
export class SignedSums {
  readonly #positive: ExactSums;
  /** The summed magnitudes of the negative values, allocated when the first one is added. */
  #negative: ExactSums | undefined;
  readonly #memory: Memory;

  constructor(count: number, memory: Memory) {
    this.#positive = new ExactSums(count, memory);
    this.#memory = memory;
  }

  /**
   * Adds the value `high · 2^52 + low` to the sum at `index`. `low` must have the sign of the
   * value, as in a decoded pprof profile: -2^52 has `low = -2^52` and `high = 0`.
   */
  add(index: number, low: number, high: number): void {
    if (low >= 0) this.#positive.add(index, low, high);
    else this.#addNegative(index, -low, -high);
  }

  #addNegative(index: number, low: number, high: number): void {
    this.#negative ??= new ExactSums(this.#positive.low.length, this.#memory);
    this.#negative.add(index, low, high);
  }

  /**
   * Computes the final sums, and replaces any negative sum with zero. Call this once, after all
   * values have been added.
   *
   * @returns the indexes of the sums that were negative.
   */
  removeNegative(): number[] {
    const removed: number[] = [];
    if (this.#negative === undefined) return removed;
    for (let index = 0; index < this.#negative.low.length; index++) {
      let low = this.#positive.low[index]! - this.#negative.low[index]!;
      let high = (this.#positive.high?.[index] ?? 0) - (this.#negative.high?.[index] ?? 0);
      if (low < 0) {
        low += WORD;
        high--;
      }
      this.clear(index);
      if (high < 0) removed.push(index);
      else this.#positive.add(index, low, high);
    }
    return removed;
  }

  clear(index: number): void {
    this.#positive.clear(index);
  }

  /** The final sums, which are valid only after {@link removeNegative} has been called. */
  get positive(): ExactColumn {
    return this.#positive;
  }
}
