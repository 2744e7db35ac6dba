import type { Label, Labels } from "../label.ts";
import type { LabelColumn, SeriesIndex } from "./series-index.ts";

/**
 * A condition on one label. If a series lacks the label, the condition is tested against the empty
 * string.
 */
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
  const series: number[] = [];
  for (let i = 0; i < selected.length; i++) if (selected[i] === 1) series.push(i);
  return Uint32Array.from(series);
}

function excludeByColumn(selected: Uint8Array, column: LabelColumn, matcher: LabelMatcher): void {
  const accepted = Uint8Array.of(
    matcher.matches("") ? 1 : 0,
    ...column.values.map((value) => (matcher.matches(value) ? 1 : 0)),
  );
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
  const seen = new Set<number>();
  for (const i of series) if (column.valueOf[i] !== 0) seen.add(column.valueOf[i]!);
  return Array.from(seen, (number) => column.values[number - 1]!);
}

/**
 * Returns the labels of one series in stored order. If `names` is given, returns only these labels,
 * in the order of `names`.
 */
export function labelsOf(index: SeriesIndex, series: number, names?: readonly string[]): Labels {
  const columns = names?.flatMap((name) => index.columns.find((column) => column.name === name) ?? []);
  return (columns ?? index.columns).flatMap((column) => labelOf(column, series));
}

/**
 * Reduces each of the given series to the labels listed in `names`, and returns the distinct label
 * sets. Within a set, labels follow the order of `names`. Labels that a series does not have are
 * omitted.
 */
export function distinctLabelSets(
  index: SeriesIndex,
  series: Uint32Array,
  names: readonly string[],
): Labels[] {
  const columns = names.flatMap((name) => index.columns.find((column) => column.name === name) ?? []);
  const sets = new Map<string, Labels>();
  for (const i of series) {
    const key = columns.map(({ valueOf }) => valueOf[i]).join(",");
    if (!sets.has(key))
      sets.set(
        key,
        columns.flatMap((column) => labelOf(column, i)),
      );
  }
  return [...sets.values()];
}

function labelOf({ name, values, valueOf }: LabelColumn, series: number): Label[] {
  const number = valueOf[series]!;
  return number === 0 ? [] : [{ name, value: values[number - 1]! }];
}
