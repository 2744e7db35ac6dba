import { storedLabels, type Label, type Labels } from "./label-set.ts";
import {
  aliasValue,
  FORMER_CPU_NAME,
  mayBeRenamed,
  type NameMatcher,
  REPLACED_NAME_LABEL,
  selectsAlias,
} from "./profile-type.ts";

/**
 * The labels of all series in a dataset (one service's data in a block), stored as one column per
 * label name. Each series has the same number here as in the dataset.
 */
export interface SeriesIndex {
  readonly count: number;
  /** One column per label name, in the order in which the names were first seen. */
  readonly columns: readonly LabelColumn[];
  /** The fingerprint of each series, which is the xxHash64 of its labels. */
  readonly fingerprints: BigUint64Array;
}

/** A column that holds each series' value for one label. */
export interface LabelColumn {
  readonly name: string;
  /** The label's distinct values, in order of first occurrence. */
  readonly values: readonly string[];
  /** For each series, the 1-based index of its value in `values`, or 0 if it has none. */
  readonly valueOf: Uint32Array;
}

/**
 * Builds the label index for a list of series.
 *
 * @param series - the series to index. Each must list its labels in the order of `storedLabels`,
 *   without repeating a name.
 */
export function buildSeriesIndex(series: readonly { labels: Labels; fingerprint: bigint }[]): SeriesIndex {
  const builders = new Map<string, { values: Map<string, number>; valueOf: Uint32Array }>();
  for (const [index, { labels }] of series.entries()) {
    for (const { name, value } of labels) {
      let column = builders.get(name);
      if (!column)
        builders.set(name, (column = { values: new Map(), valueOf: new Uint32Array(series.length) }));
      let number = column.values.get(value);
      if (number === undefined) column.values.set(value, (number = column.values.size + 1));
      column.valueOf[index] = number;
    }
  }
  return {
    count: series.length,
    columns: Array.from(builders, ([name, { values, valueOf }]) => ({
      name,
      values: [...values.keys()],
      valueOf,
    })),
    fingerprints: BigUint64Array.from(series, ({ fingerprint }) => fingerprint),
  };
}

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

/**
 * Returns the index with the profile types that a query uses: a series goes by its alias if the
 * matchers ask for that. See `selectsAlias`. Series keep their numbers and fingerprints.
 */
export function withQueriedProfileNames(index: SeriesIndex, matchers: readonly NameMatcher[]): SeriesIndex {
  const types = index.columns.find(({ name }) => name === "__profile_type__");
  const asked = types?.values.map((type) => (selectsAlias(matchers, type) ? type : undefined));
  if (!types || !asked?.some(Boolean)) return index;
  const replaced = index.columns.find(({ name }) => name === REPLACED_NAME_LABEL);
  const aliasedTypeOf = (series: number): string | undefined => {
    const type = asked[types.valueOf[series]! - 1];
    if (type === undefined || !mayBeRenamed(type)) return type;
    return replaced?.values[replaced.valueOf[series]! - 1] === FORMER_CPU_NAME ? type : undefined;
  };
  return { ...index, columns: index.columns.map((column) => withAliases(column, aliasedTypeOf)) };
}

/** @param aliasedTypeOf - returns the stored type of a series, if the series goes by its alias. */
function withAliases(
  column: LabelColumn,
  aliasedTypeOf: (series: number) => string | undefined,
): LabelColumn {
  const { name } = column;
  if (name !== "__name__" && name !== "__profile_type__") return column;
  const values = [...column.values];
  const numberOfType = new Map<string, number>();
  const valueOf = column.valueOf.map((number, series) => {
    const type = aliasedTypeOf(series);
    if (number === 0 || type === undefined) return number;
    if (!numberOfType.has(type)) {
      const alias = aliasValue({ name, value: values[number - 1]! }, type);
      numberOfType.set(type, values.indexOf(alias) + 1 || values.push(alias));
    }
    return numberOfType.get(type)!;
  });
  return { name, values, valueOf };
}
