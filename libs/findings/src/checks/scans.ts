/*
 * A change that comes without a release can be anywhere, so every version's profiles are scanned as
 * they arrive. A scan reads only the new profiles and a little before them. It yields nothing but
 * change points: times at which the shares of functions changed, or a leak began. An ordinary
 * comparison then evaluates each change point, and is repeated as more profiles arrive, like that
 * of a release.
 */
import type { AggregatedProfile } from "@hearth/analysis";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { findLastingChange, type LastingChangeOptions } from "../regressions/lasting-change.ts";
import type { VersionPeriod } from "../changes/releases.ts";
import { isRegression } from "../verdicts.ts";
import { lengthOf } from "../sides/profiled-time.ts";
import { MIN_GOROUTINE_GROWTH, MIN_SIDE_MS } from "../thresholds.ts";
import { type CheckPlanner, END_TOLERANCE_MS } from "./check-planner.ts";
import type { ChangePoint, Scan } from "./check.ts";
import { fullLengthMs } from "../sides/times.ts";
import { LOOKBACK_MS } from "./plan-comparisons.ts";
import { levelsIn, sideOf } from "./service-history.ts";

/** A scan needs the 5-minute bucket of a change point, and two more on each side of it. */
const MIN_SCAN_MS = 25 * MINUTE_MS;
/** A scan starts this long before the end of the last one, to find changes near that end. */
const OVERLAP_MS = 30 * MINUTE_MS;
/** A heap changes slowly, so its scans overlap more, and are this many times as far apart. */
const GAUGE_FACTOR = 4;
/** If a heap leaks from the start of a scan, this much of that start serves as the time before. */
const LEAK_OPENING_MS = 5 * MINUTE_MS;
/** A scan's record keeps change points for this long. */
const KEPT_MS = 24 * HOUR_MS;
/** Only this many of the latest periods (times in which one version ran) are scanned. */
const MAX_SCANNED_PERIODS = 8;
const MAX_CHANGE_POINTS = 16;
/** Change points that are closer than this are the same change. */
const MIN_DISTANCE_MS = 15 * MINUTE_MS;

/** How long a service's new profiles may wait until they are scanned. */
export interface ScanIntervals {
  readonly scanIntervalMs: number;
  /** A longer wait for services with a version label, whose new code shows as a release anyway. */
  readonly versionedScanIntervalMs?: number;
}

/** Returns the known change points of each version, and requests the scans that are due. */
export function planScans(planner: CheckPlanner, intervals: ScanIntervals): Map<string, ChangePoint[]> {
  const { label, periods, endMs, isGauge } = planner.history;
  const { scanIntervalMs, versionedScanIntervalMs = 0 } = intervals;
  const intervalMs = Math.max(
    (isGauge ? GAUGE_FACTOR : 1) * scanIntervalMs,
    // A version without a digit, such as `latest`, stays the same from release to release.
    periods.some(({ version }) => /\d/u.test(version)) ? versionedScanIntervalMs : 0,
  );
  const keyOf = (version: string): string => JSON.stringify(["scan", label, version]);
  const scans = planner.records.filter((record) => record.type === "scan");
  const scansOf = (version: string): Scan[] => scans.filter(({ key }) => key === keyOf(version));
  // Only the last period of a version is scanned, since there is one record per version.
  const latest = new Map(periods.map((period) => [period.version, period]));
  const scanned = [...latest.values()].sort((a, b) => a.endMs - b.endMs).slice(-MAX_SCANNED_PERIODS);
  for (const period of scanned) {
    const known = scansOf(period.version);
    // Continuing an incomplete scan would mark the profiles that it missed as covered.
    if (known.some(({ isIncomplete }) => isIncomplete)) continue;
    planScan(planner, { period, key: keyOf(period.version), known, intervalMs });
  }
  return new Map(
    Array.from(latest.keys(), (version) => [
      version,
      distinct(scansOf(version).flatMap(({ cuts }) => cuts)).filter(
        ({ afterStartMs }) => afterStartMs < endMs,
      ),
    ]),
  );
}

/** Runs a scan on the aggregates that `scan.side` selects. */
export function finishScan(scan: Scan, profile: AggregatedProfile, options: LastingChangeOptions): Scan {
  const changePoints = options.isGauge
    ? findLeakStart(scan, profile, options)
    : findChangePoints(profile, options);
  return { ...scan, cuts: distinct([...scan.cuts, ...changePoints]).slice(-MAX_CHANGE_POINTS) };
}

function findLeakStart(
  { side, cuts: known }: Scan,
  profile: AggregatedProfile,
  options: LastingChangeOptions,
): ChangePoint[] {
  const found = findLastingChange(profile, options);
  if (!found) return [];
  const { timeMs, beforeEndMs, afterStartMs } = found;
  if (timeMs >= side.start + MIN_SIDE_MS) return [{ timeMs, beforeEndMs, afterStartMs, isRise: true }];
  // Every later scan sees the same leak growing from its start.
  if (known.length > 0) return [];
  const pointMs = side.start + LEAK_OPENING_MS;
  return [
    { timeMs: pointMs, beforeStartMs: side.start, beforeEndMs: pointMs, afterStartMs: pointMs, isRise: true },
  ];
}

function findChangePoints(profile: AggregatedProfile, options: LastingChangeOptions): ChangePoint[] {
  const changePoints: ChangePoint[] = [];
  // Each change point divides its part in two, so that a change and its end are both found.
  for (const parts = [profile.aggregates]; parts.length > 0 && changePoints.length < MAX_CHANGE_POINTS;) {
    const aggregates = parts.shift()!;
    const found = findLastingChange({ ...profile, aggregates }, options);
    if (!found) continue;
    const { timeMs, beforeEndMs, afterStartMs, finding } = found;
    changePoints.push({ timeMs, beforeEndMs, afterStartMs, isRise: isRegression(finding) });
    parts.push(
      aggregates.filter(({ startMs }) => startMs < beforeEndMs),
      aggregates.filter(({ startMs }) => startMs >= afterStartMs),
    );
  }
  return changePoints;
}

function planScan(
  planner: CheckPlanner,
  {
    period,
    key,
    known,
    intervalMs,
  }: { period: VersionPeriod; key: string; known: readonly Scan[]; intervalMs: number },
): void {
  const { history } = planner;
  const overlapMs = (history.isGauge ? GAUGE_FACTOR : 1) * OVERLAP_MS;
  const end = Math.min(period.endMs, history.endMs);
  const start = Math.max(period.startMs, Math.min(history.endMs, history.usage.lastMs) - LOOKBACK_MS);
  if (end - start < MIN_SCAN_MS) return;
  // Until the comparison of a release is complete, any leak of its heap is left to that comparison.
  const isReleased = history.rollouts.some((rollout) => rollout.period === period);
  if (history.isGauge && isReleased && end - period.startMs < fullLengthMs(history)) return;
  if (history.checks === "growth" && !hasGrown(levelsIn(history, { start, end }))) return;
  // The request is about the past if a known scan reaches beyond the end of its range.
  const isRetrospective = known.some(({ side }) => side.end > history.endMs + END_TOLERANCE_MS);
  const last = known
    .filter(({ coveredFromMs, side }) => coveredFromMs < start + MIN_DISTANCE_MS && side.end > start)
    .sort((a, b) => b.side.end - a.side.end)[0];
  const request = (from: number, coveredFromMs: number, changePoints: readonly ChangePoint[]): void => {
    const side = sideOf(history, period.version, { start: from, end });
    const kept = changePoints.filter(({ timeMs }) => timeMs > end - KEPT_MS);
    planner.request(
      {
        type: "scan",
        key,
        timeMs: 0,
        side,
        coveredFromMs: Math.max(coveredFromMs, end - KEPT_MS),
        cuts: kept,
      },
      { isRetrospective, isRepeat: last !== undefined },
    );
  };
  if (!last) return request(start, start, []);
  if (planner.hasLateProfiles(last.side)) {
    const from = Math.max(start, Math.min(last.side.start, end - MIN_SCAN_MS));
    return request(
      from,
      last.coveredFromMs,
      last.cuts.filter(({ timeMs }) => timeMs < from + OVERLAP_MS / 2),
    );
  }
  // A short history is scanned again sooner, and so is the end of a period.
  const coveredMs = lengthOf({ start: last.coveredFromMs, end: last.side.end });
  const waitMs = period.isCurrent ? Math.min(intervalMs, coveredMs / 2) : END_TOLERANCE_MS;
  if (end - last.side.end >= Math.max(waitMs, history.grid.stepMs))
    request(Math.max(start, last.side.end - overlapMs), last.coveredFromMs, last.cuts);
}

/** Tells whether even the lowest of the latest usage levels is well above the lowest of all. */
function hasGrown(levels: readonly number[]): boolean {
  return (
    Math.min(...levels.slice(-Math.ceil(levels.length / 4))) >= MIN_GOROUTINE_GROWTH * Math.min(...levels)
  );
}

/** Sorts change points by time. Of two for the same change, the first in the list is kept. */
function distinct(changePoints: readonly ChangePoint[]): ChangePoint[] {
  const kept: ChangePoint[] = [];
  for (const point of changePoints) {
    const isKnown = kept.some(
      ({ timeMs, isRise }) => isRise === point.isRise && Math.abs(timeMs - point.timeMs) < MIN_DISTANCE_MS,
    );
    if (!isKnown) kept.push(point);
  }
  return kept.sort((a, b) => a.timeMs - b.timeMs);
}
