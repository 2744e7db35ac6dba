import { labelValue } from "@hearth/labels";
import type { SamplePage, Series } from "@hearth/profile";
import { PROFILE_TYPE_LABEL } from "../block-meta.ts";
import { PickList, seedOf } from "./picks.ts";

/** The finest copy of a block has one pick for this many values, up to about `MAX_PICKS` in all. */
const VALUES_PER_PICK = 16;
export const MAX_PICKS = 2 ** 20;

/** Returns about how many picks the finest copy of a dataset has. */
export function finestPickCount(valueCount: number): number {
  return Math.min(MAX_PICKS, valueCount / VALUES_PER_PICK);
}

/**
 * Draws the finest copy of a dataset while its pages pass. The totals are not known until the end,
 * so the quantum follows the mean of the values so far.
 */
export class PageSampler {
  readonly picks = new PickList();
  readonly #valuesPerPick: number;
  readonly #types = new Map<string, { total: number; valueCount: number; rowCount: number }>();

  /** @param valueCount - an upper bound on the values of the dataset. */
  constructor(valueCount: number) {
    this.#valuesPerPick = valueCount / finestPickCount(valueCount);
  }

  /** Returns a function that must be called for each selected row. See {@link PickList.draw}. */
  open(
    { rows, selected, samples }: SamplePage,
    series: readonly Series[],
  ): (row: number, key: number, order: Uint32Array) => void {
    const typeOf = (row: number) => {
      const name = labelValue(series[rows.series[row]!]!.labels, PROFILE_TYPE_LABEL);
      if (!this.#types.has(name)) this.#types.set(name, { total: 0, valueCount: 0, rowCount: 0 });
      return this.#types.get(name)!;
    };
    for (const row of selected) {
      const type = typeOf(row);
      type.total += rows.total.low[row]!;
      type.valueCount += rows.firstSample[row + 1]! - rows.firstSample[row]!;
    }
    return (row, key, order) => {
      const type = typeOf(row);
      // Values that keep growing would stay above their mean, and all be picked.
      const isCoarsest = this.picks.count > 2 * MAX_PICKS || rows.total.high?.[row];
      const quantum = isCoarsest ? Infinity : (this.#valuesPerPick * type.total) / type.valueCount;
      const seed = seedOf(rows, row, type.rowCount++);
      this.picks.draw(samples, { key, first: rows.firstSample[row]!, order }, { quantum, seed });
    };
  }
}
