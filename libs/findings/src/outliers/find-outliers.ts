/*
 * An outlier is an instance that has departed from its peers: the other instances of the same
 * workload and version. Instances differ in size, so each is measured against its own usual ratio
 * to the median of its peers. A change in load moves them all, and leaves the ratios as they were.
 */
import { isGauge, type TimeGrid } from "@hearth/analysis";
import { mean, median, present } from "@hearth/analysis/statistics";
import { INSTANCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { Span } from "../changes/timeline.ts";
import { workloadKey } from "../changes/workloads.ts";
import { MIN_LEAK_STEP, OUTLIER } from "../thresholds.ts";

/** The JSON form of `hearth.v1.ListOutliersResponse`, which documents the fields. */
export interface OutlierReport {
  readonly outliers: readonly Outlier[];
  readonly comparedFromMs: number;
}

export interface Outlier {
  readonly serviceName: string;
  readonly profileTypeId: string;
  readonly label: string;
  readonly instance: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly usualLevel: number;
  readonly level: number;
  readonly peerLevel: number;
}

export interface InstanceLevels {
  /** They name the service, the profile type, the workload, the version and the instance. */
  readonly labels: Readonly<Record<string, string>>;
  /** The nanoseconds of CPU time per second, or the bytes of heap, in each step, or NaN. */
  readonly levels: readonly number[];
}

const PEER_LABELS = ["service_name", "__profile_type__", ...VERSION_LABELS];

/** Finds the outliers of all services. Within a profile type, the largest departure comes first. */
export function findOutliers(instances: readonly InstanceLevels[], grid: TimeGrid): Outlier[] {
  const groups = Map.groupBy(
    instances.filter(({ labels }) => INSTANCE_LABELS.some((name) => labels[name])),
    (instance) =>
      JSON.stringify([workloadKey(instance), ...PEER_LABELS.map((name) => instance.labels[name])]),
  );
  return [...groups.values()]
    .flatMap((peers) => (peers.length > 1 ? outliersAmong(peers, grid) : []))
    .sort((a, b) => b.level - b.usualLevel - (a.level - a.usualLevel));
}

function outliersAmong(peers: readonly InstanceLevels[], { startMs, stepMs }: TimeGrid): Outlier[] {
  const { service_name: serviceName = "", __profile_type__: profileTypeId = "" } = peers[0]!.labels;
  const isHeap = isGauge(profileTypeId);
  const all = peers.map(({ levels }) => (isHeap ? heapFloor(levels, stepMs) : levels));
  const ranked = seriesWithPeers(all)
    .map((series, i) => ({
      ...peers[i]!,
      ...(isHeap ? findHeapAnomaly(series) : findCpuAnomaly(series, stepMs)),
    }))
    .sort((a, b) => b.size - a.size);
  // A rise is normal for this service if many of its instances have one at some time. So an
  // outlier's rise must clearly exceed that of this lower-ranked instance.
  const normal = ranked[Math.min(Math.ceil(peers.length / 2), OUTLIER.maxCount)]!;
  return ranked.flatMap(({ labels, size, anomaly }) => {
    if (!anomaly) return [];
    // The same task may cost more in a larger instance.
    const scale = Math.max(1, anomaly.usualLevel / (normal.anomaly?.usualLevel ?? Infinity));
    if (size < OUTLIER.minLead * scale * normal.size) return [];
    const { start, end, ...levels } = anomaly;
    const label = INSTANCE_LABELS.find((name) => labels[name])!;
    const times = { startMs: startMs + start * stepMs, endMs: startMs + end * stepMs };
    return { serviceName, profileTypeId, label, instance: labels[label]!, ...times, ...levels };
  });
}

function seriesWithPeers(all: readonly (readonly number[])[]): InstanceSeries[] {
  const byStep = all[0]!.map((_, step) => sorted(all.map((levels) => levels[step]!)));
  return all.map((levels) => {
    const peers = levels.map((level, step) => medianWithout(byStep[step]!, level));
    const usualLevel = usualOf(levels);
    const usualRatio = usualOf(levels.map((level, step) => level / peers[step]!));
    // If its peers stall, an instance that carries on has not departed.
    return { levels, peers, expected: peers.map((level) => Math.max(usualLevel, usualRatio * level)) };
  });
}

/** Returns the upper median of the ascending values other than `own`, or NaN if there are none. */
function medianWithout(values: Float64Array, own: number): number {
  const middle = (values.length - 1) >> 1;
  return values[own > values[middle]! ? middle : middle + 1] ?? NaN;
}

function usualOf(values: readonly number[]): number {
  const known = sorted(values);
  return known[Math.floor(OUTLIER.usualQuantile * known.length)] ?? NaN;
}

function sorted(values: readonly number[]): Float64Array {
  return new Float64Array(present(values)).sort();
}

/* Finds the time in which one instance was furthest above the usage that its peers predict. */

/** Describes an instance in each step of a grid. An unknown value is NaN. */
export interface InstanceSeries {
  /** The nanoseconds of CPU time per second, or the bytes of heap. */
  readonly levels: readonly number[];
  /** The median level of the other instances. */
  readonly peers: readonly number[];
  /** The level that the instance would have if it moved with them. */
  readonly expected: readonly number[];
}

export interface Excess {
  /** How far the instance got above its expected level, even if that was only noise. */
  readonly size: number;
  /** It is set if the excess is worth reporting. See `Outlier` for the levels. */
  readonly anomaly?: Span & Readonly<Record<"usualLevel" | "level" | "peerLevel", number>>;
}

/** A heap keeps its level for this long if no further snapshot arrives. */
const HEAP_STALENESS_MS = 5 * MINUTE_MS;

/** Looks for a spike or a lasting rise of CPU time. */
function findCpuAnomaly(series: InstanceSeries, stepMs: number): Excess {
  const { levels, peers, expected } = series;
  const excess = excessAfterWarmUp(series);
  // A single busy minute is common, so the excess must show in two.
  const sustained =
    stepMs > MINUTE_MS ? excess : excess.map((value, i) => Math.min(value, excess[i + 1] ?? 0));
  const size = Math.max(...sustained);
  if (size < OUTLIER.minCpuLevel) return { size };
  const peak = sustained.indexOf(size);
  const spans = spansAbove(excess, size / 3);
  const { start, end } = spans.find((span) => span.end > peak)!;
  const during = (values: readonly number[]): number => mean(values.slice(start, end));
  const [level, peerLevel] = [during(levels), during(peers)];
  const usualLevel = median(levels.slice(0, start));
  const noise = median(levels.slice(1).map((next, i) => Math.abs(next - levels[i]!)));
  const isClear =
    level >= OUTLIER.minFactor * Math.max(during(expected), usualLevel) &&
    size >= OUTLIER.minOverNoise * noise;
  // An instance that was idle, and now works like the others, has joined them.
  const hasJoined = !Number.isFinite(levels[end + 1]) && level < OUTLIER.minFactor * peerLevel;
  if (!isClear || hasJoined || spans.length >= OUTLIER.recurringCount) return { size };
  return { size, anomaly: { start, end, usualLevel, level, peerLevel } };
}

/** Looks for steady growth in a series whose levels come from {@link heapFloor}. */
function findHeapAnomaly({ levels, peers, expected }: InstanceSeries): Excess {
  const excess = levels.map((level, step) => Math.max(0, level - expected[step]!) || 0);
  const size = Math.max(...excess);
  if (size < OUTLIER.minHeapBytes) return { size };
  const { first, last } = growthOf(levels, excess, size);
  const [usualLevel, level, peerLevel] = [levels[first]!, levels[last]!, peers[last]!];
  const [growth, length] = [level - usualLevel, last - first];
  const atThird = (third: number): number => levels[first + Math.round((third * length) / 3)]!;
  const isSteady =
    length >= OUTLIER.minGrowthSteps &&
    [0, 1, 2].every((third) => atThird(third + 1) - atThird(third) >= MIN_LEAK_STEP * growth);
  const isClear = level >= OUTLIER.minFactor * Math.max(expected[last]!, usualLevel);
  // A new process fills its caches too. It starts at once, and then stops or resembles its peers.
  const isNear = (step: number, other: number): boolean => Math.abs(levels[step]! - other) < growth / 4;
  const wasSettled = isNear(first - OUTLIER.minGrowthSteps, usualLevel);
  const hasStopped = isNear(last + Math.max(OUTLIER.minGrowthSteps, length >> 2), level);
  const isWarmUp = !wasSettled && (hasStopped || level < OUTLIER.minFactor * peerLevel);
  if (!isSteady || !isClear || isWarmUp) return { size };
  return { size, anomaly: { start: first, end: last + 1, usualLevel, level, peerLevel } };
}

/**
 * Fills the steps between heap snapshots. To discount uncollected garbage, each level is capped at
 * that of the next step.
 */
function heapFloor(levels: readonly number[], stepMs: number): number[] {
  // Filled in after its last snapshot, the heap of a killed process would seem to stop growing.
  const last = levels.findLastIndex((level) => !Number.isNaN(level));
  let known = -Infinity;
  return levels.map((level, step) => {
    if (!Number.isNaN(level)) known = step;
    if (step > last || (step - known) * stepMs > HEAP_STALENESS_MS) return NaN;
    return Math.min(levels[known]!, levels[known + 1] || Infinity);
  });
}

/** Returns 0 for the steps after a start or a pause, until the instance has had two normal ones. */
function excessAfterWarmUp({ levels, expected }: InstanceSeries): number[] {
  let normalCount = 0;
  return levels.map((level, step) => {
    if (Number.isNaN(level)) normalCount = 0;
    if (normalCount >= 2) return Math.max(0, level - expected[step]!) || 0;
    normalCount = level < OUTLIER.minFactor * expected[step]! ? normalCount + 1 : 0;
    return 0;
  });
}

/** Finds the spans at or above `threshold`. A dip of a single step does not end a span. */
function spansAbove(values: readonly number[], threshold: number): Span[] {
  const spans: { start: number; end: number }[] = [];
  for (const [step, value] of values.entries()) {
    if (value < threshold) continue;
    const last = spans.at(-1);
    if (last && step <= last.end + 1) last.end = step + 1;
    else spans.push({ start: step, end: step + 1 });
  }
  return spans;
}

/** Finds the steps at both ends of a rise. Noise blurs them, so the search starts in between. */
function growthOf(
  levels: readonly number[],
  excess: readonly number[],
  size: number,
): { first: number; last: number } {
  let last = excess.findIndex((value) => value >= 0.95 * size);
  let first = excess.slice(0, last).findLastIndex((value) => value <= 0.05 * size) + 1;
  while (levels[first - 1]! < levels[first]!) first--;
  while (excess[last + 1]! > excess[last]!) last++;
  return { first, last };
}
