import { grown, LARGEST_HIGH, WORD, type ExactColumn } from "@hearth/columns";

/** Like `ExactSums`, but the number of sums can grow. */
export class GrowableSums {
  #low: Float64Array = new Float64Array(64);
  #high: Float64Array | undefined;

  /** Adds `high · 2^52 + low` to the sum at `index`. Requires `0 <= low < 2^52`. */
  add(index: number, low: number, high: number): void {
    if (index >= this.#low.length) this.#grow(index + 1);
    const sum = this.#low[index]! + low;
    if (sum < WORD && high === 0) {
      this.#low[index] = sum;
      return;
    }
    this.#high ??= new Float64Array(this.#low.length);
    const carried = sum >= WORD;
    const sumHigh = this.#high[index]! + high + (carried ? 1 : 0);
    const isTooLarge = sumHigh > LARGEST_HIGH;
    this.#low[index] = isTooLarge ? WORD - 1 : carried ? sum - WORD : sum;
    this.#high[index] = isTooLarge ? LARGEST_HIGH : sumHigh;
  }

  /** Adds the value `from` of `column` to the sum at `index`. */
  addFrom(index: number, { low, high }: ExactColumn, from: number): void {
    this.add(index, low[from]!, high ? high[from]! : 0);
  }

  /** Returns the first `count` sums. They are valid until the next one is added. */
  view(count: number): ExactColumn {
    if (count > this.#low.length) this.#grow(count);
    return { low: this.#low.subarray(0, count), high: this.#high?.subarray(0, count) };
  }

  /** Returns a copy of the first `count` sums. */
  build(count: number): ExactColumn {
    if (count > this.#low.length) this.#grow(count);
    return { low: this.#low.slice(0, count), high: this.#high?.slice(0, count) };
  }

  #grow(capacity: number): void {
    this.#low = grown(this.#low, capacity);
    if (this.#high) this.#high = grown(this.#high, this.#low.length);
  }
}
