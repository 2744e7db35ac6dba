/*
 * Finds the anomalies of a workload's instances and endpoints. Each is compared with its own past,
 * so an instance that was always larger than its peers does not stand out. A rise is its own only if
 * the rest of the workload has not risen with it.
 */
import { largest, mean, median, present } from "@hearth/analysis/statistics";
import { type LabeledUsage, mergeUsage, type Usage } from "@hearth/analysis/usage";
import { ENDPOINT_LABELS, INSTANCE_LABELS } from "@hearth/labels/identity";
import { HOUR_MS } from "@hearth/runtime/time-units";

import type { ChangeEvent, MeasuredPeriod, Place } from "../changes/change-report.ts";
import { ANOMALY } from "../thresholds.ts";
import { type Candidate, factorChange, lineOf, mayRise, type Series } from "./candidates.ts";
import { byInstance, currentLevelsOf, holdsFirstLevel, type Lifetime, withoutWarmUps } from "./lifetimes.ts";
import { findBesideRoutines } from "./routines.ts";
import { noiseOf } from "./shifts.ts";
import { levelsDuring, meanDuring } from "./timeline.ts";

/** An anomaly of one instance or endpoint. */
export interface PlacedAnomaly extends ChangeEvent {
  readonly place: Place;
  /** The place's level in each step of the places' grid, or NaN. */
  readonly levels: readonly number[];
}

type Kind = Pick<Series, "grid" | "isGauge" | "minRise">;

interface Instance extends Series {
  /** The label that names it, and its value. They are empty if it has no profiles of this type. */
  readonly label: string;
  readonly value: string;
  /** Whether it started after its service did. */
  readonly isNew: boolean;
  /** The time in which its level is known. */
  readonly startMs: number;
  readonly endMs: number;
  /** Remembers the results of {@link usualLevelOf}, which each of its new peers asks for. */
  readonly usualLevels: Map<number, number>;
}

/**
 * @param usages - the usages of one workload and profile type, by instance.
 * @param lifetimes - the lifetimes of the service's instances, by `instanceKey`.
 * @param kind - `isSparse` says that a running instance may have no profiles of this type.
 */
export function findInInstances(
  usages: readonly LabeledUsage[],
  lifetimes: ReadonlyMap<string, Lifetime>,
  kind: Kind & { readonly isSparse: boolean },
): PlacedAnomaly[] {
  const byKey = byInstance(usages);
  // An instance that never had to wait has no profiles of waiting, but is a peer all the same.
  const all = [...lifetimes]
    .filter(([key]) => kind.isSparse || byKey.has(key))
    .map(([key, lifetime]) => instanceOf(byKey.get(key) ?? [], lifetime, kind));
  const risen = all
    .filter(({ label }) => label !== "" && all.length > 1)
    .map((instance) => ({ instance, plainLevels: withPeerAsPast(instance, all) }))
    .filter(({ instance, plainLevels }) => mayRise({ ...instance, plainLevels }));
  const peersNoise = risen.length > 0 ? median(all.map((each) => noiseOf(lineOf(each)))) : 0;
  return risen.flatMap(({ instance, plainLevels }) => {
    const peers = all.filter((other) => other !== instance);
    const peerLevels = peers.map(({ levels }) => levels);
    return findBesideRoutines({ ...instance, plainLevels, peersNoise }, peerLevels)
      .unusual.filter(({ isClear }) => isClear)
      .flatMap((rise) => anomalyOf(rise, instance, peers) ?? []);
  });
}

function instanceOf(
  parts: readonly LabeledUsage[],
  lifetime: Lifetime,
  { isSparse, ...kind }: Kind & { readonly isSparse: boolean },
): Instance {
  const { grid, isGauge } = kind;
  const usage = parts.length === 1 ? parts[0]! : mergeUsage(parts, grid);
  const label = INSTANCE_LABELS.find((name) => parts[0]?.labels[name]) ?? "";
  const levels = currentLevelsOf(usage, grid, isGauge, isSparse ? lifetime : undefined);
  const startMs = grid.startMs + levels.findIndex(isKnown) * grid.stepMs;
  const isNew = lifetime.startsMs[0]! <= startMs;
  return {
    ...kind,
    label,
    value: parts[0]?.labels[label] ?? "",
    intervalMs: usage.intervalMs,
    levels,
    plainLevels:
      isNew && !isGauge && holdsFirstLevel(levels, grid) ? levels : withoutWarmUps(levels, lifetime, grid),
    isNew,
    startMs,
    endMs: grid.startMs + (levels.findLastIndex(isKnown) + 1) * grid.stepMs,
    usualLevels: new Map(),
  };
}

/** Returns an instance's median level for a while from `startMs` on, which leaves out its jobs. */
function usualLevelOf({ plainLevels, grid, usualLevels }: Instance, startMs: number): number {
  const period = { startMs, endMs: startMs + ANOMALY.briefMs };
  if (!usualLevels.has(startMs)) usualLevels.set(startMs, median(levelsDuring(plainLevels, grid, period)));
  return usualLevels.get(startMs)!;
}

function isKnown(level: number): boolean {
  return !Number.isNaN(level);
}

/**
 * Gives a new instance the level of a peer as its past, so that a costly start is a rise like any
 * other. We take the second largest peer, because the largest may be a leader. But if the instance
 * is more like one that it may have replaced, we take that one.
 */
function withPeerAsPast(own: Instance, all: readonly Instance[]): readonly number[] {
  const { grid, startMs } = own;
  if (!own.isNew) return own.plainLevels;
  const older = all.filter((other) => other.startMs < startMs - ANOMALY.minRiseMs);
  const warmMs = startMs + ANOMALY.warmUpMs;
  const running = present(older.map((other) => usualLevelOf(other, warmMs))).sort((a, b) => b - a);
  const replaced = older
    .filter(({ endMs }) => endMs < warmMs)
    .map((other) => usualLevelOf(other, startMs - ANOMALY.briefMs));
  const ownLevel = usualLevelOf(own, warmMs);
  const choices = present([running[1] ?? running[0] ?? NaN, ...replaced]);
  const past = largest(choices, (level) => -Math.abs(level - ownLevel)) ?? NaN;
  const first = (startMs - grid.startMs) / grid.stepMs;
  const length = Math.max(ANOMALY.minBaselineSteps, Math.round(ANOMALY.briefMs / grid.stepMs));
  return [...own.plainLevels].fill(past, Math.max(0, first - length), first);
}

/** Returns undefined if the instance's peers have risen too. */
function anomalyOf(rise: Candidate, own: Instance, peers: readonly Instance[]): PlacedAnomaly | undefined {
  const { grid, label, value, levels } = own;
  const { before, after } = rise.event;
  const isNew = before.startMs < own.startMs;
  // The past that a new instance was given is only a guess. Its peers show what is usual.
  const recent = { startMs: Math.max(own.startMs, after.endMs - HOUR_MS), endMs: after.endMs };
  const usualLevel = isNew
    ? lowerMedian(peers.map(({ plainLevels }) => median(levelsDuring(plainLevels, grid, recent))))
    : before.level;
  const peerLevel = peerLevelIn(after, peers);
  const ofPeers = { before: isNew ? usualLevel : peerLevelIn(before, peers), after: peerLevel };
  if (!isOwnRise(rise, own, ofPeers) || after.level < ANOMALY.minFactor * usualLevel) return undefined;
  const hasStopped = peers.some(({ endMs }) => endMs > own.endMs + ANOMALY.minRiseMs);
  return {
    ...rise.event,
    isAnomaly: true,
    isOver: rise.event.endMs !== undefined,
    ...(hasStopped && { isOver: true, endMs: rise.untilMs }),
    before: { ...before, level: usualLevel },
    totalChange: factorChange(usualLevel, after.level),
    levels,
    place: { type: isNew ? "new instance" : "instance", label, values: [value], peerLevel, points: [] },
  };
}

/** Returns the level of the peers in a period, or NaN. Those that ran for most of it are preferred. */
function peerLevelIn(period: MeasuredPeriod, peers: readonly Instance[]): number {
  const all = peers.map(({ plainLevels, grid }) => levelsDuring(plainLevels, grid, period));
  const steady = all.filter((levels) => 2 * present(levels).length >= levels.length);
  // During a rollout, there may be only peers that warm up.
  const chosen =
    steady.length > 0 ? steady : peers.map(({ levels, grid }) => levelsDuring(levels, grid, period));
  return lowerMedian(chosen.map(mean));
}

/** One of two peers may be a leader, or have the anomaly too, so we take the lower one. */
function lowerMedian(levels: readonly number[]): number {
  const sorted = present(levels).sort((a, b) => a - b);
  return sorted[(sorted.length - 1) >> 1] ?? NaN;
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
  // The traffic of a small endpoint comes and goes.
  const minRise = Math.max(kind.minRise, ANOMALY.minShare * median(workload.levels));
  const named = usages.filter(({ labels }) => labels[label]);
  return [...Map.groupBy(named, ({ labels }) => labels[label]!)].flatMap(([value, parts]) => {
    const { sums, intervalMs } = mergeUsage(parts, grid);
    // As a share of the workload's level, the endpoint's is also known while it has no requests.
    const shareOf = (level: number, step: number): number =>
      level * (sums[step]! / workload.sums[step]! || 0);
    const [levels, plainLevels] = [workload.levels.map(shareOf), workload.plainLevels.map(shareOf)];
    const series = { ...kind, minRise, intervalMs, levels, plainLevels };
    if (!mayRise(series)) return [];
    const restIn = (period: MeasuredPeriod): number =>
      Math.max(0, meanDuring(workload.levels, grid, period) - meanDuring(levels, grid, period));
    return findBesideRoutines(series).unusual.flatMap((rise) => {
      const rest = { before: restIn(rise.event.before), after: restIn(rise.event.after) };
      if (!rise.event.isAnomaly || !isOwnRise(rise, series, rest)) return [];
      const place = { type: "endpoint", label, values: [value], peerLevel: rest.after, points: [] } as const;
      return { ...rise.event, levels, place };
    });
  });
}

/** Tells whether a place has risen clearly more than its peers, both in factor and in amount. */
function isOwnRise(
  { event: { before, after }, undoes }: Candidate,
  { levels, grid }: Series,
  peers: { readonly before: number; readonly after: number },
): boolean {
  // An instance that had stalled, and now works like the others again, has only joined them.
  if (undoes && after.level < ANOMALY.minFactor * peers.after) return false;
  const scale = Math.max(1, peers.before > 0 ? before.level / peers.before : 1);
  const expected = before.level + scale * Math.max(0, peers.after - peers.before);
  return meanDuring(levels, grid, after) >= ANOMALY.minFactor * expected;
}
