/**
 * A deletion whose label matchers have been resolved to a list of series in one dataset. Resolving
 * the matchers up front avoids evaluating them for every row.
 */
export interface SeriesDeletion {
  /** The indexes of the series that the deletion matches. */
  readonly series: Iterable<number>;
  /** The time range to delete, `[startMs, endMs)` in Unix milliseconds. */
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * The deleted time ranges of each series in a dataset, used to check whether a row is deleted.
 */
export interface DeletedRanges {
  /**
   * Returns whether the row with the given series and timestamp is deleted.
   *
   * @param timeMs - the row's timestamp in whole milliseconds.
   */
  isDeleted(series: number, timeMs: number): boolean;
  /** Returns whether the series has any deleted time ranges. */
  concerns(series: number): boolean;
  /** Returns whether all of `[minTimeMs, maxTimeMs]` is deleted for the series. */
  isWholeDeleted(series: number, minTimeMs: number, maxTimeMs: number): boolean;
}

/**
 * Combines a dataset's deletions into one lookup structure. Returns undefined if no series ends up
 * with a deleted time range.
 */
export function deletedRanges(
  seriesCount: number,
  deletions: readonly SeriesDeletion[],
): DeletedRanges | undefined {
  const bySeries = new Map<number, [startMs: number, endMs: number][]>();
  for (const { series, startMs, endMs } of deletions) {
    if (startMs >= endMs) continue;
    for (const one of series) {
      const ranges = bySeries.get(one);
      if (ranges) ranges.push([startMs, endMs]);
      else bySeries.set(one, [[startMs, endMs]]);
    }
  }
  return bySeries.size === 0 ? undefined : new RangeColumns(seriesCount, bySeries);
}

/**
 * Stores the deleted time ranges of all series in flat arrays. Within a series, the ranges
 * are sorted, and overlapping or adjacent ranges are merged.
 */
class RangeColumns implements DeletedRanges {
  /** Series `i` has the entries `[first[i], first[i + 1])` of `#starts` and `#ends`. */
  readonly #first: Uint32Array;
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];

  constructor(seriesCount: number, bySeries: ReadonlyMap<number, [number, number][]>) {
    this.#first = new Uint32Array(seriesCount + 1);
    for (let series = 0; series < seriesCount; series++) {
      this.#append(bySeries.get(series) ?? []);
      this.#first[series + 1] = this.#starts.length;
    }
  }

  isDeleted(series: number, timeMs: number): boolean {
    return this.#rangeAt(series, timeMs) >= 0;
  }

  concerns(series: number): boolean {
    return this.#first[series]! < this.#first[series + 1]!;
  }

  isWholeDeleted(series: number, minTimeMs: number, maxTimeMs: number): boolean {
    const range = this.#rangeAt(series, minTimeMs);
    return range >= 0 && maxTimeMs < this.#ends[range]!;
  }

  /** Returns the index of the series' deleted range that contains `timeMs`, or -1. */
  #rangeAt(series: number, timeMs: number): number {
    const first = this.#first[series]!;
    let low = first;
    let high = this.#first[series + 1]!;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#starts[middle]! <= timeMs) low = middle + 1;
      else high = middle;
    }
    return low > first && timeMs < this.#ends[low - 1]! ? low - 1 : -1;
  }

  #append(ranges: [number, number][]): void {
    const begin = this.#starts.length;
    for (const [startMs, endMs] of ranges.sort(([a], [b]) => a - b)) {
      const last = this.#ends.length - 1;
      if (last >= begin && startMs <= this.#ends[last]!) {
        this.#ends[last] = Math.max(this.#ends[last]!, endMs);
      } else {
        this.#starts.push(startMs);
        this.#ends.push(endMs);
      }
    }
  }
}
