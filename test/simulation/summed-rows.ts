import { seriesOf, summedRowAt, timeOfRow } from "./rows.ts";

/**
 * Creates the summed rows for downsampled blocks, and remembers which pushed rows went into each
 * sum. Like every row in the simulation, a summed row is represented by a number that encodes a
 * time and a series. Summing the same inputs again produces the same number.
 */
export class SummedRows {
  readonly #parts = new Map<number, readonly number[]>();
  readonly #byParts = new Map<string, number>();

  /**
   * Returns the pushed rows that went into a summed row, in ascending order. A row that was pushed
   * twice may appear twice. If `row` is not a summed row, the result is `[row]`.
   */
  partsOf(row: number): readonly number[] {
    return this.#parts.get(row) ?? [row];
  }

  /**
   * Combines rows from one series into a single summed row, which takes the timestamp of the latest
   * input.
   */
  sum(rows: readonly number[]): number {
    const parts = rows.flatMap((row) => this.partsOf(row)).toSorted((a, b) => a - b);
    const timeMs = Math.max(...rows.map(timeOfRow));
    const key = `${timeMs}:${parts.join()}`;
    const known = this.#byParts.get(key);
    if (known !== undefined) return known;
    const row = summedRowAt(timeMs, seriesOf(rows[0]!), this.#parts.size);
    this.#parts.set(row, parts);
    this.#byParts.set(key, row);
    return row;
  }

  /**
   * Downsamples rows by grouping them into intervals of `resolutionMs`. Returns one summed row per
   * series and interval.
   */
  sumByTime(rows: readonly number[], resolutionMs: number): number[] {
    return [...bucketsOf(rows, resolutionMs).values()]
      .map((bucket) => this.sum(bucket))
      .toSorted((a, b) => a - b);
  }
}

/** Groups rows by series and by time interval. Each interval is `resolutionMs` long. */
export function bucketsOf(rows: readonly number[], resolutionMs: number): ReadonlyMap<string, number[]> {
  return Map.groupBy(rows, (row) => `${seriesOf(row)}/${Math.floor(timeOfRow(row) / resolutionMs)}`);
}
