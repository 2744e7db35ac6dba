import { PairInterner } from "@hearth/symbols";
import { compareLabels, type Label, type Labels } from "../label-set.ts";
import type { SeriesIndex } from "../series-index.ts";

const EMPTY_SET = 0;
const NO_SET = 0xffffffff;

/**
 * Numbers distinct lists of labels, so that queries can group many series without an object or a
 * string for each. A list is stored as its last label and the list before that label. Numbers are
 * therefore below {@link count}, but some of them only stand for the start of a longer list.
 */
export class LabelSetTable {
  readonly #sets = new PairInterner();
  /** The distinct labels. Entry 0 is unused, so that 0 can mean "not looked up yet". */
  readonly #labels: Label[] = [{ name: "", value: "" }];
  readonly #labelNumbers = new Map<string, Map<string, number>>();

  constructor() {
    // Reserve number 0 (`EMPTY_SET`) with a pair that no real list can have.
    this.#sets.intern(NO_SET, 0);
  }

  get count(): number {
    return this.#sets.count;
  }

  numberOf(labels: Labels): number {
    let set = EMPTY_SET;
    for (const { name, value } of labels) set = this.#sets.intern(set, this.#labelNumber(name, value));
    return set;
  }

  /**
   * Returns a function that gives a series of `index` the number of the list of its labels `names`,
   * in that order. Labels that the series does not have are left out.
   */
  numberer(index: SeriesIndex, names: readonly string[]): (series: number) => number {
    const byName = new Map(index.columns.map((column) => [column.name, column]));
    const columns = names
      .map((name) => byName.get(name))
      .filter((column) => column !== undefined)
      .map(({ name, values, valueOf }) => ({ name, values, valueOf, known: new Uint32Array(values.length) }));
    return (series) => {
      let set = EMPTY_SET;
      for (const { name, values, valueOf, known } of columns) {
        const value = valueOf[series]! - 1;
        if (value >= 0)
          set = this.#sets.intern(set, (known[value] ||= this.#labelNumber(name, values[value]!)));
      }
      return set;
    };
  }

  /** Returns the labels of a list. Equal labels are the same object in all lists. */
  labelsOf(set: number): Label[] {
    const { first, second } = this.#sets;
    const labels: Label[] = [];
    for (let at = set; at !== EMPTY_SET; at = first[at]!) labels.push(this.#labels[second[at]!]!);
    return labels.reverse();
  }

  #labelNumber(name: string, value: string): number {
    let byValue = this.#labelNumbers.get(name);
    if (!byValue) this.#labelNumbers.set(name, (byValue = new Map<string, number>()));
    let number = byValue.get(value);
    if (number === undefined) byValue.set(value, (number = this.#labels.push({ name, value }) - 1));
    return number;
  }
}

/** The totals and labels of some series, indexed by series number. */
export interface RankedSeries {
  readonly totals: Float64Array;
  readonly labelsOf: (series: number) => Labels;
}

/**
 * Sorts series by descending total and then by labels, and returns the first `limit`, or all if
 * that is 0. Labels are built only for the series whose total is large enough to be returned.
 */
export function largestSeries(
  series: Uint32Array,
  { totals, labelsOf }: RankedSeries,
  limit: number,
): number[] {
  const count = limit > 0 ? Math.min(limit, series.length) : series.length;
  const smallest = Float64Array.from(series, (one) => totals[one]!).sort()[series.length - count]!;
  const candidates = series.filter((one) => totals[one]! >= smallest);
  return Array.from(candidates, (one) => ({ one, labels: labelsOf(one) }))
    .sort((a, b) => totals[b.one]! - totals[a.one]! || compareLabels(a.labels, b.labels))
    .slice(0, count)
    .map(({ one }) => one);
}
