/*
 * An outlier is an instance that has departed from its peers: the other instances of the same
 * workload and version. Instances differ in size, so each is measured against its own usual ratio
 * to the median of its peers. A change in load moves them all, and leaves the ratios as they were.
 */
import { isGauge, type TimeGrid } from "@hearth/analysis";
import { present } from "@hearth/analysis/statistics";
import { INSTANCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";

import { workloadKey } from "../changes/workloads.ts";
import { OUTLIER } from "../thresholds.ts";
import { type InstanceSeries, findCpuAnomaly, findHeapAnomaly, heapFloor } from "./anomalies.ts";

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
  // A rise is normal for this service if many of its instances have one at some time.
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
