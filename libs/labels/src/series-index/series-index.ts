import type { Labels } from "../label.ts";

/**
 * The labels of all series in a dataset, stored as one column per label name. Each series has the
 * same number here as in the dataset.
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
 * @param series - the series to index. Each must list its labels in stored order, without repeating
 *   a name.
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
