import { HOUR_MS } from "@hearth/runtime/time-units";

import type { Rollout, VersionPeriod } from "../changes/releases.ts";
import type { TooEarly } from "../regressions/compare-aggregates.ts";
import { advance, lengthOf, sumOver, type TimeSpan } from "../sides/profiled-time.ts";
import { beforeAndAfter, fullAtMs, hasManySamples } from "../sides/times.ts";
import {
  MAX_INSTANT_MS,
  MIN_SIDE_MS,
  MIN_STAGE_SHARE,
  REPLACEMENT,
  SIDE_MS,
  STAGE_GAIN,
} from "../thresholds.ts";
import type { ComparisonPlan } from "./check-planner.ts";
import type { ChangePoint, Side } from "./check.ts";
import { earliestMs, recordedMs, type ServiceHistory, sideOf, usageOf } from "./service-history.ts";

/** A change that came without a release. Its transition lies between the two sides. */
export interface StepChange extends Omit<ChangePoint, "isRise"> {
  /** The version that ran on both sides. It is absent if the mix of versions changed. */
  readonly version: string | undefined;
}

/**
 * No check looks back further than this. A rollout may take days, so for a release it counts from
 * the start of the last stage (see {@link rolloutStagesOf}).
 */
export const LOOKBACK_MS = 6 * HOUR_MS;

/**
 * Plans the comparison of a release with its predecessor. The sides (A for the predecessor, B for
 * the release) are only bounds, within which `chooseSides` looks for comparable instances and
 * times.
 *
 * @param changePointsOf - returns the times at which the shares of functions changed within one
 *   version.
 */
export function planRelease(
  history: ServiceHistory,
  rollout: Rollout,
  changePointsOf: (version: string) => readonly ChangePoint[],
): ComparisonPlan | TooEarly {
  const { release, period } = rollout;
  const [baseline, ...skipped] = baselineOf(history, rollout);
  const stageStartsMs = rolloutStagesOf(history, rollout);
  const oldestMs = stageStartsMs.at(-1)! - LOOKBACK_MS;
  const fullMs = fullAtMs(history, history.usage, stageStartsMs.at(-1)!);
  const b = sideOf(history, period.version, {
    start: Math.max(release.timeMs, oldestMs),
    end: Math.min(period.endMs, fullMs),
  });
  const beforeMs = advance(history, history.usage, {
    fromMs: Math.min(baseline.endMs, b.start),
    byMs: -(history.isGauge ? Math.max(SIDE_MS, lengthOf(b)) : SIDE_MS),
  });
  const a = sideOf(history, baseline.version, {
    start: b.start === oldestMs ? oldestMs : Math.max(earliestMs(history, baseline), beforeMs),
    end: Math.min(baseline.endMs, b.end),
  });
  const isShort = (side: Side, { usage }: VersionPeriod): boolean =>
    measuredMsOf(history, side) < MIN_SIDE_MS && !hasManySamples(history, usage, side);
  if (isShort(a, baseline) && !baseline.isCurrent)
    return { measuredMs: measuredMsOf(history, a), hasPredecessorEnded: true };
  if (isShort(a, baseline) || isShort(b, period))
    return { measuredMs: Math.min(measuredMsOf(history, a), measuredMsOf(history, b)) };
  // A fall soon after a release is usually the end of its warm-up, so it does not end side B.
  const breaks = [
    ...changePointsOf(baseline.version),
    ...changePointsOf(period.version).filter(({ isRise }) => isRise),
  ];
  return {
    type: "release",
    key: JSON.stringify(["release", period.version]),
    timeMs: release.timeMs,
    release: { ...release, previousVersion: baseline.version },
    ...(skipped.length > 0 && { skippedVersions: skipped.map(({ version }) => version) }),
    a,
    b,
    isComplete: !period.isCurrent || b.end >= fullMs,
    breaksMs: breaks.map(({ timeMs }) => timeMs),
    stageStartsMs,
  };
}

/** Plans the comparison of the times before and after a step, within one version if possible. */
export function planStep(
  history: ServiceHistory,
  step: StepChange,
  changePoints: readonly ChangePoint[],
): ComparisonPlan | TooEarly {
  const { version, timeMs } = step;
  const period = history.periods.findLast((each) => each.version === version && each.startMs <= timeMs);
  const start = step.beforeStartMs ?? earliestMs(history, period ?? history.periods[0]!);
  const end = Math.min(period?.endMs ?? history.usage.lastMs + 1, history.endMs);
  const breaksMs = changePoints.map((point) => point.timeMs);
  const usages = { a: history.usage, b: history.usage };
  const spans = beforeAndAfter(history, usages, {
    a: { start, end: step.beforeEndMs },
    b: { start: step.afterStartMs, end },
    breaksMs,
  });
  const [a, b] = [sideOf(history, version, spans.a), sideOf(history, version, spans.b)];
  const mayStartShort = step.beforeStartMs !== undefined;
  const measuredMs = Math.min(mayStartShort ? Infinity : measuredMsOf(history, a), measuredMsOf(history, b));
  if (measuredMs < MIN_SIDE_MS) return { measuredMs };
  const isSoleVersion = history.periods.every(
    (each) => each === period || each.endMs < a.end - REPLACEMENT.withinMs || each.startMs > b.start,
  );
  return {
    type: "step",
    key: "step",
    isSoleVersion,
    timeMs,
    a,
    b,
    isComplete: period?.isCurrent === false || b.end < end,
    breaksMs,
  };
}

/**
 * Selects a version's profiles from `start` to `end`, or less if that is more than one side of a
 * comparison needs.
 */
export function sideFrom(
  history: ServiceHistory,
  version: string | undefined,
  { start, end }: TimeSpan,
): Side {
  return sideOf(history, version, { start, end: Math.min(end, fullAtMs(history, history.usage, start)) });
}

/** Returns how much of a side's time has profiles of its version. */
export function measuredMsOf(history: ServiceHistory, side: Side): number {
  const usage = usageOf(history, side.version);
  return usage ? recordedMs(history, [usage], side) : 0;
}

/**
 * Returns the period to compare a release with, followed by the periods in between. Those were
 * replaced before they could be evaluated, so we skip them. As a baseline, they would hide any
 * regression that they brought.
 */
function baselineOf(
  history: ServiceHistory,
  { period, previous }: Rollout,
): [VersionPeriod, ...VersionPeriod[]] {
  const isBrief = (each: VersionPeriod): boolean => {
    const span = { start: earliestMs(history, each), end: each.endMs };
    return !each.isCurrent && lengthOf(span) < MIN_SIDE_MS && !hasManySamples(history, each.usage, span);
  };
  const periods: [VersionPeriod, ...VersionPeriod[]] = [previous];
  while (isBrief(periods[0])) {
    const earlier = history.rollouts.find((rollout) => rollout.period === periods[0])?.previous;
    if (!earlier || earlier.version === period.version) break;
    periods.unshift(earlier);
  }
  return periods;
}

/**
 * Returns the times at which a release took over more of the work, beginning with its arrival. A
 * canary at 10:00, one region at 11:00 and the others at 14:00 are three stages. Each can reveal a
 * regression that the earlier ones could not, so the release is evaluated after each.
 */
export function rolloutStagesOf(
  { grid, usage, isGauge }: ServiceHistory,
  { period, previous }: Rollout,
): number[] {
  const stageStartsMs = [period.startMs];
  if (isGauge) return stageStartsMs;
  const shareFrom = (start: number, lengthMs: number): number => {
    const span = { start, end: start + lengthMs };
    return (
      sumOver(grid, span, (step) => period.usage.sums[step]!) /
        sumOver(grid, span, (step) => usage.sums[step]!) || 0
    );
  };
  const settleMs = Math.max(MIN_SIDE_MS / 2, grid.stepMs);
  const endMs = Math.min(period.endMs, previous.endMs - settleMs);
  let reached = 0;
  for (let timeMs = grid.startMs; timeMs < endMs; timeMs += grid.stepMs) {
    const settledMs = stageStartsMs.at(-1)! + settleMs;
    if (timeMs < settledMs) continue;
    reached = Math.max(reached, shareFrom(settledMs, MAX_INSTANT_MS));
    const needed = Math.max(MIN_STAGE_SHARE, Math.min(2 * reached, reached + STAGE_GAIN));
    if (Math.min(shareFrom(timeMs, grid.stepMs), shareFrom(timeMs, settleMs)) >= needed)
      stageStartsMs.push(timeMs);
  }
  const hasTakenOver = !previous.isCurrent && previous.endMs < period.endMs;
  return hasTakenOver && previous.endMs > period.startMs + MAX_INSTANT_MS
    ? [...stageStartsMs, previous.endMs]
    : stageStartsMs;
}
