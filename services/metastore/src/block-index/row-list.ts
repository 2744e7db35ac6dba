import { grown } from "@hearth/columns";
import { invariant } from "@hearth/errors";

/**
 * A sorted list of row numbers, backed by a typed array. The caller supplies the comparison
 * function.
 */
export class RowList {
  #rows = new Uint32Array(4);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Returns the row at `position`, which must be less than `count`. */
  at(position: number): number {
    return this.#rows[position]!;
  }

  /**
   * Inserts a row in sorted order. Insertion is fastest near the end of the list, which is where
   * new blocks usually belong.
   */
  insert(row: number, compare: (a: number, b: number) => number): void {
    if (this.#count === this.#rows.length) this.#rows = grown(this.#rows, this.#rows.length + 1);
    const isLast = this.#count === 0 || compare(this.#rows[this.#count - 1]!, row) < 0;
    const position = isLast ? this.#count : this.lowerBound((other) => compare(other, row) < 0);
    this.#rows.copyWithin(position + 1, position, this.#count);
    this.#rows[position] = row;
    this.#count++;
  }

  /** Removes a row. `compare` must be the same comparison that was passed to {@link insert}. */
  remove(row: number, compare: (a: number, b: number) => number): void {
    const position = this.lowerBound((other) => compare(other, row) < 0);
    invariant(this.#rows[position] === row && position < this.#count, `no such row: ${row}`);
    this.#rows.copyWithin(position, position + 1, this.#count);
    this.#count--;
  }

  /**
   * Uses binary search to find the first position at which `isBefore` is false. All rows that
   * satisfy `isBefore` must come before all rows that do not.
   */
  lowerBound(isBefore: (row: number) => boolean): number {
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#rows[middle]!)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
