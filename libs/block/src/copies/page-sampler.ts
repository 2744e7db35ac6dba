import { labelValue } from "@hearth/labels";
import type { SamplePage, Series } from "@hearth/profile";
import { PROFILE_TYPE_LABEL } from "../block-meta.ts";
import { PickList, seedOf } from "./picks.ts";

/** The finest copy of a block has one pick for this many values, up to about `MAX_PICKS` in all. */
const VALUES_PER_PICK = 16;
export const MAX_PICKS = 2 ** 20;

/** Returns about how many picks the finest copy of a dataset has at most. */
export function finestPickCount(valueCount: number): number {
  // See `pickCountsOf` for the factor.
  return Math.min(MAX_PICKS, (2 * valueCount) / VALUES_PER_PICK);
}

/**
 * Returns how many picks each profile type gets. The error depends only on the picks, so a type
 * with few values, such as locks, gets as many as the average type. That less than doubles the sum.
 */
export function pickCountsOf(
  valueCounts: readonly number[],
  { valuesPerPick, minPerType, maxInAll }: Record<"valuesPerPick" | "minPerType" | "maxInAll", number>,
): number[] {
  const mean = valueCounts.reduce((sum, count) => sum + count, 0) / valueCounts.length;
  const wanted = valueCounts.map((count) => Math.max(minPerType, Math.max(count, mean) / valuesPerPick));
  const scale = Math.min(1, maxInAll / wanted.reduce((sum, count) => sum + count, 0));
  return wanted.map((count) => scale * count);
}

/**
 * Draws the finest copy of a dataset while its pages pass. The totals are not known until the end,
 * so the quantum follows the mean of the values so far.
 */
export class PageSampler {
  readonly picks = new PickList();
  readonly #valueCount: number;
  readonly #types = new Map<
    string,
    { total: number; valueCount: number; rowCount: number; quantum: number }
  >();

  /** @param valueCount - an upper bound on the values of the dataset. */
  constructor(valueCount: number) {
    this.#valueCount = valueCount;
  }

  /** Returns a function that must be called for each selected row. See {@link PickList.draw}. */
  open(
    { rows, selected, samples }: SamplePage,
    series: readonly Series[],
  ): (row: number, key: number, order: Uint32Array) => void {
    const typeOf = (row: number) => {
      const name = labelValue(series[rows.series[row]!]!.labels, PROFILE_TYPE_LABEL);
      if (!this.#types.has(name)) this.#types.set(name, { total: 0, valueCount: 0, rowCount: 0, quantum: 0 });
      return this.#types.get(name)!;
    };
    for (const row of selected) {
      const type = typeOf(row);
      type.total += rows.total.low[row]!;
      type.valueCount += rows.firstSample[row + 1]! - rows.firstSample[row]!;
    }
    this.#updateQuanta();
    return (row, key, order) => {
      const type = typeOf(row);
      // Values that keep growing would stay above their mean, and all be picked.
      const isCoarsest = this.picks.count > 2 * MAX_PICKS || rows.total.high?.[row];
      const quantum = isCoarsest ? Infinity : type.quantum;
      const seed = seedOf(rows, row, type.rowCount++);
      this.picks.draw(samples, { key, first: rows.firstSample[row]!, order }, { quantum, seed });
    };
  }

  #updateQuanta(): void {
    const types = [...this.#types.values()].filter(({ valueCount }) => valueCount > 0);
    const valueCounts = types.map(({ valueCount }) => valueCount);
    const seenShare = valueCounts.reduce((sum, count) => sum + count, 0) / this.#valueCount;
    const limits = { valuesPerPick: VALUES_PER_PICK, minPerType: 0, maxInAll: seenShare * MAX_PICKS };
    for (const [i, count] of pickCountsOf(valueCounts, limits).entries())
      types[i]!.quantum = types[i]!.total / count;
  }
}
