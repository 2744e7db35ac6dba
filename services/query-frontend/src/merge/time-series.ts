import { compareLabels, type Label } from "@hearth/labels";
import type { TimeSeries } from "@hearth/proto/hearth/query/v1";

import { labelKey } from "./label-sets.ts";

/** How the values of several profiles are combined into one point. */
export type Aggregation = "sum" | "average";

export interface TimeSeriesOptions {
  /** The end time of bucket 0, in Unix milliseconds. Bucket `k` ends `k` steps later. */
  readonly originMs: number;
  readonly stepMs: number;
  readonly aggregation: Aggregation;
  /** The maximum number of series to return, or 0 for no limit. */
  readonly limit: number;
  /**
   * The names of the labels to group by. These labels appear on each series, and are not repeated
   * on the series' exemplars.
   */
  readonly groupBy: readonly string[];
}

export interface MergedSeries {
  /** The labels that identify this series, in the same order as the query's `groupBy`. */
  readonly labels: readonly Label[];
  /** The points in the series, sorted by time. */
  readonly points: readonly MergedPoint[];
}

export interface MergedPoint {
  readonly timestampMs: number;
  readonly value: number;
  readonly annotations: readonly { readonly key: string; readonly value: string }[];
  /** The exemplar with the highest value, if there is one. */
  readonly exemplars: readonly MergedExemplar[];
}

export interface MergedExemplar {
  readonly timeMs: number;
  /** An exemplar is either a profile or a span. The IDs that don't apply are empty. */
  readonly profileId: Uint8Array;
  readonly spanId: Uint8Array;
  readonly traceId: Uint8Array;
  readonly value: number;
  readonly labels: readonly Label[];
}

/**
 * Merges series that have the same labels. The result is sorted by descending total, with ties
 * broken by labels.
 */
export function mergeTimeSeries(series: readonly TimeSeries[], options: TimeSeriesOptions): MergedSeries[] {
  const byLabels = new Map<string, SeriesSums>();
  for (const part of series) {
    const key = labelKey(part.labels);
    let sums = byLabels.get(key);
    if (!sums) byLabels.set(key, (sums = new SeriesSums(part.labels)));
    sums.add(part);
  }
  const ranked = [...byLabels.values()]
    .map((sums) => sums.build(options))
    .map((merged) => ({ merged, total: merged.points.reduce((sum, { value }) => sum + value, 0) }))
    .sort((a, b) => b.total - a.total || compareLabels(a.merged.labels, b.merged.labels));
  const kept = options.limit > 0 ? ranked.slice(0, options.limit) : ranked;
  return kept.map(({ merged }) => merged);
}

interface PointSums {
  sum: number;
  count: number;
  /** The point's annotations, keyed by their (key, value) pair so that duplicates are removed. */
  readonly annotations: Map<string, { readonly key: string; readonly value: string }>;
  /** The point's candidate exemplars, keyed by timestamp and ID. */
  readonly exemplars: Map<string, MergedExemplar>;
}

class SeriesSums {
  readonly #labels: Label[];
  readonly #points = new Map<number, PointSums>();

  constructor(labels: readonly Label[]) {
    this.#labels = labels.map(({ name, value }) => ({ name, value }));
  }

  add(part: TimeSeries): void {
    for (const [index, bucket] of part.bucket.entries()) {
      const point = this.#point(bucket);
      point.sum += part.sum[index] ?? 0;
      point.count += Number(part.count[index] ?? 0n);
    }
    for (const { bucket, key, value } of part.annotations) {
      this.#point(bucket).annotations.set(JSON.stringify([key, value]), { key, value });
    }
    for (const { bucket, timeMs, ...exemplar } of part.exemplars) {
      addExemplar(this.#point(bucket).exemplars, { ...exemplar, timeMs: Number(timeMs) });
    }
  }

  build({ originMs, stepMs, aggregation, groupBy }: TimeSeriesOptions): MergedSeries {
    const ascending = [...this.#points].sort(([a], [b]) => a - b);
    const points = ascending.map(([bucket, { sum, count, annotations, exemplars }]) => ({
      timestampMs: originMs + bucket * stepMs,
      value: aggregation === "average" && count > 0 ? sum / count : sum,
      annotations: [...annotations.values()],
      exemplars: highest([...exemplars.values()]).map((exemplar) => withoutLabels(exemplar, groupBy)),
    }));
    return { labels: this.#labels, points };
  }

  #point(wireBucket: bigint): PointSums {
    const bucket = Number(wireBucket);
    let point = this.#points.get(bucket);
    if (!point)
      this.#points.set(bucket, (point = { sum: 0, count: 0, annotations: new Map(), exemplars: new Map() }));
    return point;
  }
}

/**
 * Adds an exemplar to a point. The same profile can be reported for several series in a group. In
 * that case we keep one exemplar, with the higher value and only the labels that both reports have
 * in common.
 */
function addExemplar(exemplars: Map<string, MergedExemplar>, added: MergedExemplar): void {
  const key = `${added.timeMs} ${idsOf(added).toString("hex")}`;
  const known = exemplars.get(key);
  if (!known) {
    exemplars.set(key, added);
    return;
  }
  const shared = new Set(added.labels.map(({ name, value }) => labelKey([{ name, value }])));
  const labels = known.labels.filter(({ name, value }) => shared.has(labelKey([{ name, value }])));
  exemplars.set(key, { ...(added.value > known.value ? added : known), labels });
}

/** Returns the exemplar with the highest value. Ties are broken by time, then by ID. */
function highest(exemplars: readonly MergedExemplar[]): MergedExemplar[] {
  return exemplars
    .toSorted((a, b) => b.value - a.value || a.timeMs - b.timeMs || idsOf(a).compare(idsOf(b)))
    .slice(0, 1);
}

function idsOf({ profileId, traceId, spanId }: MergedExemplar): Buffer {
  return Buffer.concat([Buffer.concat([profileId, traceId], 16), spanId]);
}

function withoutLabels(exemplar: MergedExemplar, groupBy: readonly string[]): MergedExemplar {
  const labels = exemplar.labels.filter(({ name }) => !groupBy.includes(name));
  return { ...exemplar, labels: labels.map(({ name, value }) => ({ name, value })) };
}
