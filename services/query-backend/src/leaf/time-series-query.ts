import { LabelSetKeys } from "@hearth/labels";
import { labelsOf, type SeriesIndex } from "@hearth/series-index";
import type { LabelSet, TimeSeries, TimeSeriesQuery } from "./leaf-request.ts";
import { Observations, rowValue, type ObservedDataset } from "./observations.ts";

interface Bucket {
  sum: number;
  count: number;
  /** The observation that serves as the bucket's exemplar. */
  best?: number;
}

interface Group {
  readonly labels: LabelSet;
  readonly buckets: Map<number, Bucket>;
}

/**
 * Builds time series by grouping rows by the query's `groupBy` labels and summing their values in
 * each time bucket.
 */
export class TimeSeriesSum {
  readonly #query: TimeSeriesQuery;
  readonly #keys = new LabelSetKeys();
  readonly #groups = new Map<string, Group>();
  readonly #candidates: Observations | undefined;

  constructor(query: TimeSeriesQuery) {
    this.#query = query;
    if (query.exemplars) this.#candidates = new Observations(query.exemplars, query.groupBy);
  }

  add(dataset: ObservedDataset, selected: Uint32Array): void {
    const groupOf = new Map<number, Group>();
    this.#candidates?.add(dataset, selected);
    for (const row of selected) {
      const series = dataset.rows.series[row]!;
      let group = groupOf.get(series);
      if (!group) groupOf.set(series, (group = this.#group(dataset.index, series)));
      const value = rowValue(dataset, row);
      if (value > 0) this.#addValue(group, dataset.rows.timeMs[row]!, value);
    }
  }

  report(): TimeSeries[] {
    const candidates = this.#candidates;
    if (candidates) this.#chooseExemplars(candidates);
    return Array.from(this.#reported(), ({ labels, buckets }) => {
      const ascending = [...buckets].sort(([a], [b]) => a - b);
      return {
        labels,
        buckets: ascending.map(([index]) => index),
        sums: ascending.map(([, bucket]) => bucket.sum),
        counts: ascending.map(([, bucket]) => bucket.count),
        exemplars: ascending.flatMap(([index, { best }]) =>
          candidates && best !== undefined ? [candidates.exemplar(best, index)] : [],
        ),
      };
    });
  }

  #reported(): Iterable<Group> {
    const { maxSeries } = this.#query;
    if (maxSeries === 0 || this.#groups.size <= maxSeries) return this.#groups.values();
    const ranked = Array.from(this.#groups.values(), (group) => ({ group, sum: sumOf(group) }));
    return ranked
      .sort((a, b) => b.sum - a.sum)
      .slice(0, maxSeries)
      .map(({ group }) => group);
  }

  #group(index: SeriesIndex, series: number): Group {
    const labels = labelsOf(index, series, this.#query.groupBy);
    const key = this.#keys.of(labels);
    let group = this.#groups.get(key);
    if (!group) this.#groups.set(key, (group = { labels, buckets: new Map() }));
    return group;
  }

  #addValue(group: Group, timeMs: number, value: number): void {
    const index = timeBucket(timeMs, this.#query);
    let bucket = group.buckets.get(index);
    if (!bucket) group.buckets.set(index, (bucket = { sum: 0, count: 0 }));
    bucket.sum += value;
    bucket.count++;
  }

  #chooseExemplars(candidates: Observations): void {
    for (const candidate of candidates.values.keys()) {
      const { buckets } = this.#groups.get(this.#keys.of(candidates.groupOf(candidate)))!;
      const bucket = buckets.get(timeBucket(candidates.timeMsOf(candidate), this.#query))!;
      bucket.best = candidates.better(bucket.best ?? candidate, candidate);
    }
  }
}

function sumOf({ buckets }: Group): number {
  let total = 0;
  for (const { sum } of buckets.values()) total += sum;
  return total;
}

/** Returns the index of the time bucket that contains `timeMs`. */
export function timeBucket(
  timeMs: number,
  { originMs, stepMs }: Pick<TimeSeriesQuery, "originMs" | "stepMs">,
): number {
  return Math.max(0, Math.ceil((timeMs - originMs) / stepMs));
}
