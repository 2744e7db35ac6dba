import { grown, type Memory } from "@hearth/columns";

/** A growing list of rows, each of up to four unsigned 32-bit numbers. */
export class Table {
  /** Field `f` of row `r` is at `r * width + f`. Adding a row may replace the array. */
  data: Uint32Array;
  count = 0;
  readonly #width: number;
  readonly #memory: Memory;

  constructor(width: 2 | 3 | 4, memory: Memory) {
    this.#width = width;
    this.#memory = memory;
    this.data = memory.uint32(64);
  }

  /** Appends a row, and returns its index. */
  add(a: number, b: number, c = 0, d = 0): number {
    const at = this.count * this.#width;
    if (at + 4 > this.data.length) this.data = grown(this.data, at + 4, this.#memory);
    const { data } = this;
    data[at] = a;
    data[at + 1] = b;
    data[at + 2] = c;
    data[at + 3] = d;
    return this.count++;
  }

  get(row: number, field: number): number {
    return this.data[row * this.#width + field]!;
  }

  /** Returns the last row whose first field is at most `key`, or -1. The rows must be sorted. */
  lastAtMost(key: number): number {
    return lastAtMost(this.data, key, this.count, this.#width);
  }
}

/** Searches the sorted numbers `values[i * stride]` for the last that is at most `key`. */
export function lastAtMost(
  values: ArrayLike<number>,
  key: number,
  count = values.length,
  stride = 1,
): number {
  let low = 0;
  for (let high = count; low < high;) {
    const middle = (low + high) >>> 1;
    if (values[middle * stride]! <= key) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
