import { compareLabels, type Label, LabelSetKeys } from "@hearth/labels";
import type { TimeSeries } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";

import { labelKey } from "../labels/label-sets.ts";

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
export function mergeTimeSeries(
  series: Iterable<TimeSeries>,
  options: TimeSeriesOptions,
  limit: ResponseLimit,
): MergedSeries[] {
  const keys = new LabelSetKeys();
  const byLabels = new Map<string, SeriesSums>();
  for (const part of series) {
    const key = keys.of(part.labels);
    let sums = byLabels.get(key);
    if (!sums) byLabels.set(key, (sums = new SeriesSums(part.labels)));
    sums.add(part);
  }
  const ranked = [...byLabels.values()]
    .map((sums) => ({ sums, total: sums.total(options.aggregation) }))
    .sort((a, b) => b.total - a.total || compareLabels(a.sums.labels, b.sums.labels));
  const kept = options.limit > 0 ? ranked.slice(0, options.limit) : ranked;
  limit.check(kept.reduce((count, { sums }) => count + sums.pointCount, 0) * POINT_BYTES);
  return kept.map(({ sums }) => sums.build(options));
}

/**
 * The size of a point in a JSON response. We count it for binary responses too, because a point
 * takes several hundred bytes while the response is being built.
 */
const POINT_BYTES = 48;

interface PointSums {
  sum: number;
  count: number;
  /** The point's annotations, keyed by their (key, value) pair so that duplicates are removed. */
  annotations?: Map<string, { readonly key: string; readonly value: string }>;
  /** The point's candidate exemplars, keyed by timestamp and ID. */
  exemplars?: Map<string, MergedExemplar>;
}

class SeriesSums {
  readonly labels: Label[];
  readonly #points = new Map<number, PointSums>();

  constructor(labels: readonly Label[]) {
    this.labels = labels.map(({ name, value }) => ({ name, value }));
  }

  get pointCount(): number {
    return this.#points.size;
  }

  total(aggregation: Aggregation): number {
    return this.#ascending().reduce((total, [, point]) => total + valueOf(point, aggregation), 0);
  }

  add(part: TimeSeries): void {
    for (const [index, bucket] of part.bucket.entries()) {
      const point = this.#point(bucket);
      point.sum += part.sum[index] ?? 0;
      point.count += Number(part.count[index] ?? 0n);
    }
    for (const { bucket, key, value } of part.annotations) {
      (this.#point(bucket).annotations ??= new Map()).set(JSON.stringify([key, value]), { key, value });
    }
    for (const { bucket, timeMs, ...exemplar } of part.exemplars) {
      addExemplar((this.#point(bucket).exemplars ??= new Map()), { ...exemplar, timeMs: Number(timeMs) });
    }
  }

  build({ originMs, stepMs, aggregation, groupBy }: TimeSeriesOptions): MergedSeries {
    const points = this.#ascending().map(([bucket, point]) => ({
      timestampMs: originMs + bucket * stepMs,
      value: valueOf(point, aggregation),
      annotations: [...(point.annotations?.values() ?? [])],
      exemplars: highest([...(point.exemplars?.values() ?? [])]).map((exemplar) =>
        withoutLabels(exemplar, groupBy),
      ),
    }));
    return { labels: this.labels, points };
  }

  #ascending(): [bucket: number, point: PointSums][] {
    return [...this.#points].sort(([a], [b]) => a - b);
  }

  #point(wireBucket: bigint): PointSums {
    const bucket = Number(wireBucket);
    let point = this.#points.get(bucket);
    if (!point) this.#points.set(bucket, (point = { sum: 0, count: 0 }));
    return point;
  }
}

function valueOf({ sum, count }: PointSums, aggregation: Aggregation): number {
  return aggregation === "average" && count > 0 ? sum / count : sum;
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
