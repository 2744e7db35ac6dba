import { fromBinary } from "@bufbuild/protobuf";
import type { Label } from "@hearth/labels";
import { largestSeries } from "@hearth/labels/sets";
import { type Exemplar, ExemplarSchema } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";

import { labelKey } from "../labels/label-sets.ts";
import { type ReportedPoints, ReportedSeries } from "./reported-series.ts";

/**
 * How the values of several profiles are combined into one point. The last two are for gauges, such
 * as the live heap. Both take the time-weighted mean of the snapshots: `perInstance` averages it
 * over instances, and `allInstances` sums it over them. See docs/concepts/charts.md#gauges.
 */
export type Aggregation = "sum" | "average" | "perInstance" | "allInstances";

export interface TimeSeriesOptions {
  /** The end time of bucket 0, in Unix milliseconds. Bucket `k` ends `k` steps later. */
  readonly originMs: number;
  readonly stepMs: number;
  readonly aggregation: Aggregation;
  /** The maximum number of series to return, or 0 for no limit. */
  readonly limit: number;
  /** Whether series are ranked by their highest point instead of their total. */
  readonly ranksByPeak?: boolean | undefined;
  /** The labels to group by. They appear on each series, and are not repeated on its exemplars. */
  readonly groupBy: readonly string[];
}

export interface MergedSeries {
  /** The labels that identify this series, in the same order as the query's `groupBy`. */
  readonly labels: readonly Label[];
  /** Point `i` has the timestamp `timesMs[i]` and the value `values[i]`. Times are ascending. */
  readonly timesMs: readonly number[];
  readonly values: readonly number[];
  /** Maps the timestamp of a point to its highest exemplar, if it has one. */
  readonly exemplars: ReadonlyMap<number, MergedExemplar>;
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

export interface MergedTimeSeries {
  /** The series, largest first and then by labels. Each is built when it is reached. */
  readonly series: Iterable<MergedSeries>;
  /** Whether any point may include a value that was clamped to prevent overflow. */
  readonly isClamped: boolean;
}

/**
 * Merges the series that have the same labels in encoded `TimeSeriesReport` messages. A series may
 * be small in every report and still among the largest, so all are ranked by their whole total.
 * Only those within the limit are decoded.
 */
export function mergeTimeSeries(
  reports: readonly Uint8Array[],
  options: TimeSeriesOptions,
  limit: ResponseLimit,
): MergedTimeSeries {
  const reported = new ReportedSeries(reports);
  const numbers = reported.numbers();
  const totals = new Float64Array((numbers.at(-1) ?? 0) + 1);
  const pointCounts = new Uint32Array(totals.length);
  const keepsAll = options.limit === 0 || numbers.length <= options.limit;
  let [isClamped, allCount] = [false, 0];
  for (const series of numbers) {
    const points = reported.pointsOf(series);
    const { values } = mergePoints(points, options);
    // A profile total that overflows is clamped to 2^63 - 1, which rounds to 2^63 as a double. Any
    // sum that large may therefore include a clamped total.
    isClamped ||= (options.aggregation === "average" ? points.sums : values).some((sum) => sum >= 2 ** 63);
    totals[series] = values.reduce(
      (total, value) => (options.ranksByPeak ? Math.max(total, value) : total + value),
      0,
    );
    pointCounts[series] = values.length;
    if (keepsAll) limit.check((allCount += values.length) * POINT_BYTES);
  }
  const kept = largestSeries(
    numbers,
    { totals, labelsOf: (series) => reported.labelsOf(series) },
    options.limit,
  );
  limit.check(kept.reduce((count, series) => count + pointCounts[series]!, 0) * POINT_BYTES);
  function* build(): Generator<MergedSeries> {
    for (const series of kept) yield buildSeries(reported, series, options);
  }
  return { series: build(), isClamped };
}

/** The size of a point in JSON. We assume it for binary responses too, so both have one limit. */
const POINT_BYTES = 48;

/** Sums the points that have the same bucket, and returns their values in the order of time. */
function mergePoints(
  points: ReportedPoints,
  { aggregation, originMs, stepMs }: TimeSeriesOptions,
): { buckets: number[]; values: number[] } {
  const order = points.buckets
    .map((_, index) => index)
    .sort((a, b) => points.buckets[a]! - points.buckets[b]!);
  const buckets: number[] = [];
  const values: number[] = [];
  const presentWithin = presenceMeter(points.presentMs);
  let [sum, count] = [0, 0];
  for (let position = 0; position < order.length; position++) {
    const index = order[position]!;
    sum += points.sums[index] ?? 0;
    count += points.counts[index]!;
    const next = order[position + 1];
    if (next !== undefined && points.buckets[next] === points.buckets[index]) continue;
    buckets.push(points.buckets[index]!);
    // A step in which the service starts or stops must not show a lower usage level.
    const endMs = originMs + points.buckets[index]! * stepMs + 1;
    if (aggregation === "allInstances") count = presentWithin(endMs - stepMs, endMs);
    values.push(aggregation !== "sum" && count > 0 ? sum / count : sum);
    sum = count = 0;
  }
  return { buckets, values };
}

/**
 * Returns a function that measures how much of `[startMs, endMs)` the pairs of start and end cover.
 * It must be called for one range after another, in the order of time.
 */
function presenceMeter(pairsMs: readonly number[]): (startMs: number, endMs: number) => number {
  const order = Array.from({ length: pairsMs.length / 2 }, (_, pair) => 2 * pair);
  order.sort((a, b) => pairsMs[a]! - pairsMs[b]!);
  let next = 0;
  return (startMs, endMs) => {
    let [coveredMs, reachedMs] = [0, startMs];
    for (; next < order.length; next++) {
      const [fromMs, untilMs] = [pairsMs[order[next]!]!, pairsMs[order[next]! + 1]!];
      coveredMs += Math.max(0, Math.min(untilMs, endMs) - Math.max(fromMs, reachedMs));
      if (untilMs > endMs) break;
      reachedMs = Math.max(reachedMs, untilMs);
    }
    return coveredMs;
  };
}

function buildSeries(reported: ReportedSeries, series: number, options: TimeSeriesOptions): MergedSeries {
  const points = reported.pointsOf(series);
  const { buckets, values } = mergePoints(points, options);
  const timeOf = (bucket: number): number => options.originMs + bucket * options.stepMs;
  const byTime = Map.groupBy(
    points.exemplars.map((bytes) => fromBinary(ExemplarSchema, bytes)),
    ({ bucket }) => timeOf(Number(bucket)),
  );
  const exemplars = new Map(
    Array.from(byTime, ([timeMs, all]) => [timeMs, bestExemplar(all, options.groupBy)]),
  );
  return { labels: reported.labelsOf(series), timesMs: buckets.map(timeOf), values, exemplars };
}

/** Returns the exemplar with the highest value. Ties are broken by time, then by ID. */
function bestExemplar(reported: readonly Exemplar[], groupBy: readonly string[]): MergedExemplar {
  const distinct = new Map<string, MergedExemplar>();
  for (const exemplar of reported) addExemplar(distinct, { ...exemplar, timeMs: Number(exemplar.timeMs) });
  const [best] = [...distinct.values()].sort(
    (a, b) => b.value - a.value || a.timeMs - b.timeMs || idsOf(a).compare(idsOf(b)),
  );
  return withoutLabels(best!, groupBy);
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

function idsOf({ profileId, traceId, spanId }: MergedExemplar): Buffer {
  return Buffer.concat([Buffer.concat([profileId, traceId], 16), spanId]);
}

function withoutLabels(exemplar: MergedExemplar, groupBy: readonly string[]): MergedExemplar {
  const labels = exemplar.labels.filter(({ name }) => !groupBy.includes(name));
  return { ...exemplar, labels: labels.map(({ name, value }) => ({ name, value })) };
}
