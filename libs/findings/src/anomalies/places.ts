/*
 * Finds the anomalies of a workload's instances and endpoints. Each is compared with its own past, so
 * an instance that was always larger than its peers does not stand out. A rise is its own only if the
 * rest of the workload has not risen with it.
 */
import {
  instanceKey,
  type LabeledUsage,
  mergeUsage,
  type TimeGrid,
  type Usage,
} from "@hearth/analysis/usage";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { between, largest, median, present } from "@hearth/analysis/statistics";
import { ENDPOINT_LABELS, INSTANCE_LABELS } from "@hearth/labels/identity";

import type { ChangeEvent, MeasuredPeriod, Place } from "../changes/change-report.ts";
import { ANOMALY } from "../thresholds.ts";
import { type Candidate, lineOf, mayRise, type Series } from "./candidates.ts";
import { findBesideRoutines } from "./routines.ts";
import { noiseOf } from "./shifts.ts";
import { byInstance, currentLevelsOf, type Lifetime, lifetimeOf, withoutWarmUps } from "./lifetimes.ts";
import { meanDuring } from "./timeline.ts";

/** An anomaly of one instance or endpoint. */
export interface PlacedAnomaly extends ChangeEvent {
  readonly place: Place;
  /** The place's level in each step of the places' grid, or NaN. */
  readonly levels: readonly number[];
}

type Kind = Pick<Series, "grid" | "isGauge" | "minRise">;

interface Instance extends Pick<Place, "label"> {
  readonly value: string;
  readonly usage: Usage;
  readonly lifetime: Lifetime;
  readonly levels: readonly number[];
  /** The levels without those of the warm-ups. */
  readonly warmLevels: readonly number[];
}

/**
 * @param usages - the usages of one workload and profile type, by instance.
 * @param lifetimes - by `instanceKey`, as the type with the most regular profiles shows them.
 * @param isSparse - whether a running instance may have no profiles of this type.
 */
export function findInInstances(
  usages: readonly LabeledUsage[],
  lifetimes: ReadonlyMap<string, Lifetime>,
  kind: Kind & { readonly isSparse: boolean },
): PlacedAnomaly[] {
  const { grid, isGauge, isSparse } = kind;
  const instances = [...byInstance(usages)].flatMap(([key, own]): Instance | [] => {
    const label = INSTANCE_LABELS.find((name) => own[0]!.labels[name]);
    if (!label) return [];
    const usage = own.length > 1 ? mergeUsage(own, grid) : own[0]!;
    const lifetime = lifetimes.get(key) ?? lifetimeOf(usage, grid, isGauge);
    const levels = currentLevelsOf(usage, grid, isGauge, isSparse ? lifetime : undefined);
    return {
      label,
      value: own[0]!.labels[label]!,
      usage,
      lifetime,
      levels,
      warmLevels: withoutWarmUps(levels, lifetime, grid),
    };
  });
  // An instance that never had to wait has no profiles of waiting, but is a peer all the same.
  const keys = new Set(usages.map(({ labels }) => instanceKey(labels)));
  const silent = [...lifetimes].flatMap(([key, { levels }]) =>
    isSparse && !keys.has(key) ? [levels.map((level) => 0 * level)] : [],
  );
  const all = [...instances.map(({ warmLevels }) => warmLevels), ...silent];
  if (all.length < 2) return [];
  const seriesOf = ({ usage, levels, warmLevels }: Instance, plainLevels = warmLevels): Series => ({
    ...kind,
    intervalMs: usage.intervalMs,
    levels,
    plainLevels,
  });
  const risen = instances
    .map((instance) => ({ instance, series: seriesOf(instance, withPeersAsPast(instance, instances, grid)) }))
    .filter(({ series }) => mayRise(series));
  const stepAt = (timeMs: number): number => (timeMs - grid.startMs) / grid.stepMs;
  const ranDuring = (levels: readonly number[], { startMs, endMs }: MeasuredPeriod): boolean =>
    2 * present(between(levels, stepAt(startMs), stepAt(endMs))).length >= stepAt(endMs) - stepAt(startMs);
  if (risen.length === 0) return [];
  const noise = median(instances.map((instance) => noiseOf(lineOf(seriesOf(instance)))));
  return risen.flatMap(({ instance, series }) => {
    const { label, value, levels, warmLevels } = instance;
    const peers = all.filter((each) => each !== warmLevels);
    const firstMs = firstKnownMs(levels, grid);
    return findBesideRoutines(
      { ...series, peersNoise: noise },
      instances.flatMap((other) => (other === instance ? [] : [other.levels])),
    ).unusual.flatMap((rise) => {
      if (!rise.isClear) return [];
      const isNew = rise.event.before.startMs < firstMs;
      // Two of three instances can rise together, so we take the lower median.
      const peerLevelIn = (period: MeasuredPeriod): number => {
        const sorted = present(
          peers.map((each) => (ranDuring(each, period) ? meanDuring(each, grid, period) : NaN)),
        ).sort((a, b) => a - b);
        return sorted[(sorted.length - 1) >> 1] ?? NaN;
      };
      const { before, after } = rise.event;
      const peerLevel = peerLevelIn(after);
      // The past that a new instance was given is only a guess. Its peers show what is usual.
      const lifeOf = (each: readonly number[]): number[] =>
        between(each, stepAt(Math.max(firstMs, after.endMs - HOUR_MS)), stepAt(after.endMs));
      const usualLevel = isNew ? median(peers.map((each) => median(lifeOf(each)))) : before.level;
      const peersBefore = isNew ? usualLevel : peerLevelIn(before);
      if (
        !isOwnRise(rise, series, { before: peersBefore, after: peerLevel }) ||
        after.level < ANOMALY.minFactor * usualLevel
      )
        return [];
      const hasStopped = peers.some((each) => lastKnownMs(each, grid) > rise.untilMs + ANOMALY.minRiseMs);
      const event = {
        ...rise.event,
        isAnomaly: true,
        ...(hasStopped && { isOver: true, endMs: rise.untilMs }),
        before: { ...before, level: usualLevel },
        totalChange: usualLevel > 0 ? after.level / usualLevel - 1 : 0,
      };
      const type = isNew ? "new instance" : "instance";
      return { ...event, levels, place: { type, label, values: [value], peerLevel, points: [] } };
    });
  });
}

/**
 * @param usages - the usages of one workload and profile type, by endpoint.
 * @param workload - its total in that type.
 */
export function findInEndpoints(
  usages: readonly LabeledUsage[],
  workload: Pick<Series, "levels" | "plainLevels"> & Pick<Usage, "sums">,
  kind: Kind,
): PlacedAnomaly[] {
  const { grid, isGauge } = kind;
  const label = ENDPOINT_LABELS.find((name) => usages.some(({ labels }) => labels[name]));
  if (!label || isGauge) return [];
  return [...Map.groupBy(usages, ({ labels }) => labels[label] ?? "")].flatMap(([value, own]) => {
    const usage = mergeUsage(own, grid);
    // The endpoint's profiles are a part of the workload's, so both are equally complete.
    const levels = workload.levels.map(
      (level, step) => level * (usage.sums[step]! / workload.sums[step]! || 0),
    );
    const peerLevels = workload.levels.map((level, step) => Math.max(0, level - levels[step]!));
    // The traffic of a small endpoint comes and goes.
    const minRise = Math.max(kind.minRise, ANOMALY.minShare * median(workload.levels));
    const series = {
      ...kind,
      minRise,
      intervalMs: usage.intervalMs,
      levels,
      plainLevels: levels.map((level, step) => level + 0 * workload.plainLevels[step]!),
    };
    return (value !== "" && mayRise(series) ? findBesideRoutines(series).unusual : []).flatMap((rise) => {
      const [before, after] = [rise.event.before, rise.event.after].map((period) =>
        meanDuring(peerLevels, grid, period),
      ) as [number, number];
      const isAnomaly = rise.isClear && isOwnRise(rise, series, { before, after });
      const place = { type: "endpoint", label, values: [value], peerLevel: after, points: [] } as const;
      return isAnomaly ? { ...rise.event, isAnomaly: true, levels, place } : [];
    });
  });
}

/** Tells whether a place has risen clearly more than its peers, both in factor and in amount. */
function isOwnRise(
  { event, undoes }: Candidate,
  { levels, grid }: Series,
  peers: { readonly before: number; readonly after: number },
): boolean {
  const { before, after } = event;
  // An instance that had stalled, and now works like the others again, has only joined them.
  if (undoes && after.level < ANOMALY.minFactor * peers.after) return false;
  const peersGain = Math.max(0, peers.after - peers.before);
  const expected = before.level + peersGain * Math.max(1, peers.before > 0 ? before.level / peers.before : 1);
  return meanDuring(levels, grid, after) >= ANOMALY.minFactor * expected;
}

/**
 * Gives a new instance the level of a peer as its past, so that a costly start is a rise like any
 * other. We take the second largest peer, because the largest may be a leader. But if the instance
 * is more like one that it may have replaced, we take that one.
 */
function withPeersAsPast(own: Instance, all: readonly Instance[], grid: TimeGrid): readonly number[] {
  const [startMs, warmMs] = [firstKnownMs(own.levels, grid), firstKnownMs(own.warmLevels, grid)];
  if (!(own.lifetime.startsMs[0]! <= startMs)) return own.warmLevels;
  const levelOf = ({ warmLevels }: Instance, fromMs: number): number =>
    meanDuring(warmLevels, grid, { startMs: fromMs, endMs: fromMs + ANOMALY.briefMs });
  const older = all.filter(({ levels }) => firstKnownMs(levels, grid) < startMs - ANOMALY.minRiseMs);
  const running = present(older.map((other) => levelOf(other, warmMs))).sort((a, b) => b - a);
  const replaced = older
    .filter(({ levels }) => lastKnownMs(levels, grid) < startMs + ANOMALY.warmUpMs)
    .map((other) => levelOf(other, startMs - ANOMALY.briefMs));
  const ownLevel = levelOf(own, warmMs);
  const past = largest(
    present([running[1] ?? running[0] ?? NaN, ...replaced]),
    (level) => -Math.abs(level - ownLevel),
  );
  const first = (startMs - grid.startMs) / grid.stepMs;
  const length = Math.max(3, Math.round(ANOMALY.briefMs / grid.stepMs));
  return [...own.warmLevels].fill(past ?? NaN, Math.max(0, first - length), first);
}

function firstKnownMs(levels: readonly number[], { startMs, stepMs }: TimeGrid): number {
  return startMs + levels.findIndex((level) => !Number.isNaN(level)) * stepMs;
}

function lastKnownMs(levels: readonly number[], { startMs, stepMs }: TimeGrid): number {
  return startMs + (levels.findLastIndex((level) => !Number.isNaN(level)) + 1) * stepMs;
}
