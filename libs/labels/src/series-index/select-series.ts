import type { Label, Labels } from "../label.ts";
import { storedLabels } from "../label-set.ts";
import type { LabelColumn, SeriesIndex } from "./series-index.ts";

/** A condition on one label. A missing label is tested as the empty string. */
export interface LabelMatcher {
  readonly name: string;
  matches(value: string): boolean;
}

/**
 * Returns the indexes of the series that satisfy all matchers, in ascending order. Each matcher is
 * evaluated once per distinct label value rather than once per series.
 */
export function selectSeries(index: SeriesIndex, matchers: readonly LabelMatcher[]): Uint32Array {
  const selected = new Uint8Array(index.count).fill(1);
  for (const matcher of matchers) {
    const column = index.columns.find(({ name }) => name === matcher.name);
    if (column) excludeByColumn(selected, column, matcher);
    else if (!matcher.matches("")) return new Uint32Array(0);
  }
  const series = new Uint32Array(index.count);
  let count = 0;
  for (let i = 0; i < selected.length; i++) if (selected[i] === 1) series[count++] = i;
  return series.slice(0, count);
}

function excludeByColumn(selected: Uint8Array, column: LabelColumn, matcher: LabelMatcher): void {
  const { values } = column;
  const accepted = new Uint8Array(values.length + 1);
  for (let i = 0; i < accepted.length; i++)
    accepted[i] = matcher.matches(i === 0 ? "" : values[i - 1]!) ? 1 : 0;
  for (let i = 0; i < selected.length; i++) selected[i]! &= accepted[column.valueOf[i]!]!;
}

/** Returns the names of all labels that occur in any of the given series. */
export function labelNames(index: SeriesIndex, series: Uint32Array): string[] {
  return index.columns.filter(({ valueOf }) => series.some((i) => valueOf[i] !== 0)).map(({ name }) => name);
}

/** Returns the distinct values that the label `name` has across the given series. */
export function labelValues(index: SeriesIndex, name: string, series: Uint32Array): string[] {
  const column = index.columns.find((candidate) => candidate.name === name);
  if (!column) return [];
  const isUsed = new Uint8Array(column.values.length + 1);
  for (const i of series) isUsed[column.valueOf[i]!] = 1;
  return column.values.filter((_, position) => isUsed[position + 1] === 1);
}

/** Returns a series' labels in stored order, or only those in `names`, in that order. */
export function labelsOf(index: SeriesIndex, series: number, names?: readonly string[]): Labels {
  // The order of the columns depends on the other series, and so differs between blocks.
  if (!names) return storedLabels(index.columns.flatMap((column) => labelOf(column, series)));
  const columns = names.flatMap((name) => index.columns.find((column) => column.name === name) ?? []);
  return columns.flatMap((column) => labelOf(column, series));
}

function labelOf({ name, values, valueOf }: LabelColumn, series: number): Label[] {
  const number = valueOf[series]!;
  return number === 0 ? [] : [{ name, value: values[number - 1]! }];
}
