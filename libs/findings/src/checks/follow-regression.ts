/*
 * A regression lasts as long as a version that has it is running. Whether a later version still has
 * it, or whether it went away by itself, is decided by a comparison with the time before it began.
 * A *period* is a time in which one version ran, and a *step* is a lasting change without a release.
 */
import { HOUR_MS } from "@hearth/runtime/time-units";
import type { Finding } from "../regressions/finding.ts";
import type { VersionPeriod } from "../changes/releases.ts";
import { blindSpotOf } from "../blind-spot.ts";
import { lengthOf, sumOver } from "../sides/profiled-time.ts";
import { CLEAR_LEAK_GROWTH, MAX_STANDBY_WORK, MIN_SIDE_MS } from "../thresholds.ts";
import { persists } from "./conclude.ts";
import { isRegression } from "../verdicts.ts";
import type { CheckPlanner } from "./check-planner.ts";
import type { FinishedComparison, Side } from "./check.ts";
import { fullAtMs } from "../sides/times.ts";
import { LOOKBACK_MS, measuredMsOf, sideFrom } from "./plan-comparisons.ts";
import { type ServiceHistory, sideOf } from "./service-history.ts";

/**
 * Returns when a regression ended, or 0 if it is not known to have ended.
 *
 * @param others - the finished comparisons of the service's releases and steps.
 */
export function endOfRegression(
  planner: CheckPlanner,
  regression: FinishedComparison,
  others: readonly FinishedComparison[],
): number {
  const replacedMs = replacementTime(planner, regression, others);
  const later = others
    .filter(({ type, timeMs }) => type === "step" && timeMs > regression.b.start && timeMs < replacedMs)
    // A leaking heap falls at every restart, so a step says nothing about its end.
    .filter(({ finding }) => !isRegression(finding) && regression.finding.verdict !== "leak")
    // A healthy version that runs beside a slow canary says nothing about the canary.
    .filter(
      ({ b }) =>
        regression.type !== "release" || (b.version !== undefined && b.version !== regression.a.version),
    )
    .map(({ timeMs, b }) => ({ timeMs, b }));
  const recovery = [
    ...later,
    ...(regression.type === "release" ? [] : lastHours(planner, regression, replacedMs)),
  ]
    .sort((x, y) => x.timeMs - y.timeMs)
    .find(({ timeMs, b }) => isRecovered(planner, regression, { name: timeMs, b, isComplete: false }));
  const endMs = recovery?.timeMs ?? replacedMs;
  return endMs === Infinity ? 0 : endMs;
}

/** Returns when the last version with the regression stopped, or Infinity. */
function replacementTime(
  planner: CheckPlanner,
  regression: FinishedComparison,
  others: readonly FinishedComparison[],
): number {
  const { history } = planner;
  const { version } = regression.b;
  const own = history.periods.findLast(
    (period) =>
      period.version === version &&
      period.startMs < Math.max(regression.b.end, history.grid.startMs + HOUR_MS),
  );
  const standbyMs = own && standbySince(history, own, regression.b);
  if (own?.isCurrent && standbyMs === undefined) return Infinity;
  const affected = new Set([version]);
  let endMs = standbyMs ?? own?.endMs ?? Math.max(regression.b.end, history.grid.startMs);
  for (const period of history.periods) {
    if (period === own || period.endMs <= endMs || !inherits(period)) continue;
    if (period.version !== version) {
      // While both versions run, the later one may be idle, or serve other regions.
      const start = history.isGauge ? period.startMs : Math.max(period.startMs, endMs);
      const b = sideFrom(history, period.version, { start, end: period.endMs });
      const release = others.find((other) => other.type === "release" && other.b.version === period.version);
      const isComplete = !period.isCurrent || b.end >= fullAtMs(history, history.usage, b.start);
      if (isRecovered(planner, regression, { name: period.version, b, isComplete, own: release?.finding }))
        continue;
    }
    if (period.isCurrent) return Infinity;
    affected.add(period.version);
    endMs = period.endMs;
  }
  return Math.min(endMs, history.endMs);

  /**
   * Tells whether a period may have inherited the regression. A version that replaced a healthy one
   * has not: it is compared with that one, and gets a finding of its own.
   */
  function inherits(period: VersionPeriod): boolean {
    if (regression.type === "release" && period.version === regression.a.version) return false;
    const rollout = history.rollouts.find((each) => each.period === period);
    return rollout
      ? affected.has(rollout.previous.version)
      : regression.type !== "release" || own === undefined;
  }
}

/**
 * A blue-green deployment keeps the replaced version running. Returns since when a version's
 * instances have had next to no work, both compared with `busy` and with the other versions.
 */
function standbySince(
  { grid, usage, isGauge }: ServiceHistory,
  period: VersionPeriod,
  busy: Side,
): number | undefined {
  if (isGauge || !period.isCurrent) return undefined;
  const { sums, counts } = period.usage;
  const usual =
    sumOver(grid, busy, (step) => sums[step]!) / sumOver(grid, busy, (step) => counts[step]!) || Infinity;
  const lastBusy = sums.findLastIndex((value, step) => {
    const others = (usage.sums[step]! - value) / (usage.counts[step]! - counts[step]!) || 0;
    return value / counts[step]! >= MAX_STANDBY_WORK * Math.min(usual, others);
  });
  const sinceMs = grid.startMs + (lastBusy + 1) * grid.stepMs;
  return lastBusy >= 0 && period.endMs - sinceMs >= MIN_SIDE_MS ? sinceMs : undefined;
}

function lastHours(
  { history }: CheckPlanner,
  regression: FinishedComparison,
  untilMs: number,
): { timeMs: number; b: Side }[] {
  const lastMs = Math.floor(Math.min(history.endMs, untilMs) / HOUR_MS) * HOUR_MS;
  const lengthMs = Math.ceil(neededMs(regression) / HOUR_MS) * HOUR_MS;
  // A regression without a release is checked for recovery at each of the last full hours.
  return Array.from({ length: LOOKBACK_MS / HOUR_MS }, (_, i) => lastMs - i * HOUR_MS - lengthMs)
    .filter((start) => start >= Math.max(regression.b.start, history.grid.startMs))
    .map((start) => ({
      timeMs: start + lengthMs,
      b: sideOf(history, undefined, { start, end: start + lengthMs }),
    }));
}

interface RecoveryCandidate {
  /** Tells this candidate from the others of the same regression. */
  readonly name: string | number;
  readonly b: Side;
  readonly isComplete: boolean;
  /** The verdict on the candidate's own release. */
  readonly own?: Finding | undefined;
}

function isRecovered(
  planner: CheckPlanner,
  regression: FinishedComparison,
  { name, b, isComplete, own }: RecoveryCandidate,
): boolean {
  const minMs = neededMs(regression);
  if (lengthOf(b) < minMs || measuredMsOf(planner.history, b) < Math.max(MIN_SIDE_MS, minMs / 2))
    return false;
  const { key, timeMs, a } = regression;
  const result = planner.compare({
    type: "recovery",
    key: JSON.stringify(["recovery", key, name]),
    timeMs,
    a,
    b,
    isComplete,
  });
  if (result === undefined || lengthOf(result.b) < minMs) return false;
  // A heap that the profiler sees only in part, such as Java's, is never called "unchanged". There,
  // "unclear" means that the growth that we reported has stopped.
  if (result.finding.verdict === "unclear" && blindSpotOf(planner.history.profileTypeId)) return true;
  return !persists(regression.finding, result.finding, own);
}

/** Returns how long a period of profiles must be to show that the regression has ended. */
function neededMs({ finding, b }: FinishedComparison): number {
  if (finding.verdict !== "leak") return MIN_SIDE_MS;
  return Math.max(MIN_SIDE_MS, lengthOf(b) * Math.min(1, CLEAR_LEAK_GROWTH / finding.change));
}
