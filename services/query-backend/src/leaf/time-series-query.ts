import { LabelSetKeys, labelsOf, type SeriesIndex } from "@hearth/labels";
import { ProfileCounter } from "@hearth/profile";
import type { LabelSet, TimeSeries, TimeSeriesQuery } from "./leaf-request.ts";
import { Observations, rowValue, valueAt, type ObservedDataset } from "./observations.ts";

interface Bucket {
  sum: number;
  count: number;
  /** The observation that serves as the bucket's exemplar. */
  best?: number;
  /** The sum for each of the query's functions. */
  byFunction?: Float64Array;
}

interface Group {
  readonly labels: LabelSet;
  readonly buckets: Map<number, Bucket>;
  /** For each service, the scope in which the group's profiles are counted. */
  readonly scopes: Map<string, number>;
}

/** Where the rows of one series are summed and counted. */
interface Place {
  readonly buckets: Group["buckets"];
  readonly scope: number;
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
  readonly #profiles = new ProfileCounter();
  /** The bucket that each set of `#profiles` belongs to. */
  readonly #bucketOfSet: Bucket[] = [];
  #scopeCount = 0;

  constructor(query: TimeSeriesQuery) {
    this.#query = query;
    if (query.exemplars) this.#candidates = new Observations(query.exemplars, query.groupBy);
  }

  /** @param marks - for each stack trace, bit `i` tells whether it has the query's function `i`. */
  add(dataset: ObservedDataset, selected: Uint32Array, marks?: Int32Array): void {
    const { index, rows } = dataset;
    const { selector, functions = [] } = this.#query;
    const places = new Map<number, Place>();
    this.#candidates?.add(dataset, selected);
    for (const row of selected) {
      const series = rows.series[row]!;
      let place = places.get(series);
      if (!place) places.set(series, (place = this.#placeOf(index, series)));
      const value = rowValue(dataset, row);
      if (value === 0 && !selector) continue;
      const number = timeBucket(rows.timeMs[row]!, this.#query);
      let bucket = place.buckets.get(number);
      if (!bucket) place.buckets.set(number, (bucket = { sum: 0, count: 0 }));
      bucket.sum += value;
      if (marks)
        addFunctions((bucket.byFunction ??= new Float64Array(functions.length)), dataset, row, marks);
      if (!this.#query.sumsOnly)
        this.#bucketOfSet[this.#profiles.add(rows, row, place.scope, number)] = bucket;
    }
  }

  report(): TimeSeries[] {
    const candidates = this.#candidates;
    for (const [set, bucket] of this.#bucketOfSet.entries()) bucket.count += this.#profiles.profilesIn(set);
    if (candidates) this.#chooseExemplars(candidates);
    return Array.from(this.#reported(), ({ labels, buckets }) => {
      const ascending = [...buckets].sort(([a], [b]) => a - b);
      return {
        labels,
        buckets: ascending.map(([index]) => index),
        sums: ascending.map(([, bucket]) => bucket.sum),
        counts: ascending.map(([, bucket]) => bucket.count),
        ...(this.#query.functions?.length && {
          functionSums: ascending.flatMap(([, bucket]) => [...bucket.byFunction!]),
        }),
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

  #placeOf(index: SeriesIndex, series: number): Place {
    const labels = labelsOf(index, series, this.#query.groupBy);
    const key = this.#keys.of(labels);
    let group = this.#groups.get(key);
    if (!group) this.#groups.set(key, (group = { labels, buckets: new Map(), scopes: new Map() }));
    const service = labelsOf(index, series, ["service_name"])[0]?.value ?? "";
    if (!group.scopes.has(service)) group.scopes.set(service, this.#scopeCount++);
    return { buckets: group.buckets, scope: group.scopes.get(service)! };
  }

  #chooseExemplars(candidates: Observations): void {
    for (const candidate of candidates.values.keys()) {
      const { buckets } = this.#groups.get(this.#keys.of(candidates.groupOf(candidate)))!;
      const bucket = buckets.get(timeBucket(candidates.timeMsOf(candidate), this.#query))!;
      bucket.best = candidates.better(bucket.best ?? candidate, candidate);
    }
  }
}

function addFunctions(sums: Float64Array, dataset: ObservedDataset, row: number, marks: Int32Array): void {
  const { rows, includes } = dataset;
  const { stacktrace, value } = dataset.samples!;
  for (let sample = rows.firstSample[row]!; sample < rows.firstSample[row + 1]!; sample++) {
    let bits = marks[stacktrace[sample]!]!;
    if (bits === 0 || includes?.(sample) === false) continue;
    const amount = valueAt(value, sample);
    // Each round takes the lowest bit that is set.
    for (; bits !== 0; bits &= bits - 1) sums[31 - Math.clz32(bits & -bits)]! += amount;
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
