import { grown } from "@hearth/columns";
import { invariant } from "@hearth/errors";

/**
 * A sorted list of row numbers, backed by a typed array. The caller supplies the comparison
 * function.
 */
export class RowList {
  #rows = new Uint32Array(4);
  #count = 0;
  /** The highest rank of any row that was ever inserted. */
  #maxRank = -Infinity;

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
   *
   * @param rank - a row with a higher rank must sort later. A new highest rank saves calling
   *   `compare`, whose data is rarely in the processor's cache.
   */
  insert(row: number, rank: number, compare: (a: number, b: number) => number): void {
    if (this.#count === this.#rows.length) this.#rows = grown(this.#rows, this.#rows.length + 1);
    let position = this.#count;
    if (rank > this.#maxRank) this.#maxRank = rank;
    else {
      position = this.lowerBound((other) => compare(other, row) < 0);
      this.#rows.copyWithin(position + 1, position, this.#count);
    }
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
    // We mostly look for recent rows, so we first narrow the search down from the end.
    let high = this.#count;
    let low = high;
    for (let step = 1; low > 0 && !isBefore(this.#rows[low - 1]!); step *= 8) {
      high = low - 1;
      low = Math.max(0, high - step);
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#rows[middle]!)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
