import { type LabeledUsage, mergeUsage, type TimeGrid, type Usage, versionLabelOf } from "@hearth/analysis";
import { between, largest, mean } from "@hearth/analysis/statistics";

import {
  ANOMALY,
  MIN_ABSENCE_MS,
  MIN_ESTABLISHED_SHARE,
  MIN_SIDE_MS,
  MIN_SILENCE_MS,
} from "../thresholds.ts";
import type { Release } from "./change-report.ts";

export interface Versions {
  /** The label that holds the version, or an empty string if the service has none. */
  readonly label: string;
  /** Oldest first. A service without versions has one period, whose version is empty. */
  readonly periods: readonly VersionPeriod[];
  readonly rollouts: readonly Rollout[];
}

/** The time during which a version ran, until it stopped or other versions replaced it. */
export interface VersionPeriod {
  readonly version: string;
  /** The usage of all periods of the version. */
  readonly usage: Usage;
  readonly startMs: number;
  readonly endMs: number;
  /** Whether the period is among those that sent the service's latest profiles. */
  readonly isCurrent: boolean;
}

export interface Rollout {
  readonly release: Release;
  readonly period: VersionPeriod;
  readonly previous: VersionPeriod;
  /**
   * The time at which the rollout was nearly complete: the version's share of the service's
   * profiles had reached 90% of its peak.
   */
  readonly settledMs: number;
}

/** The longest that a rollout is assumed to take. */
export const MAX_ROLLOUT_MS = 60 * 60_000;

const MAX_RELEASES = 50;
/** Matches versions such as `1.2.0` and `v3`, but not a commit hash that has only digits. */
const NUMBERED = /^v?\d{1,6}(?:\.\d{1,6}){0,3}$/u;

/**
 * Finds a service's versions and releases. A release is a version that appears after the service
 * was already running, or that returns after an absence. If profiling begins during a rollout, the
 * version with the higher number is the release.
 */
export function findVersions(
  parts: readonly LabeledUsage[],
  service: Usage & { readonly isGauge?: boolean },
  grid: TimeGrid,
): Versions {
  const label = versionLabelOf(parts);
  const byVersion = Map.groupBy(parts, ({ labels }) => labels[label] ?? "");
  const periods = [...byVersion]
    .flatMap(([version, usages]) =>
      periodsOf(version, byVersion.size === 1 ? service : mergeUsage(usages, grid), service, grid),
    )
    .sort((a, b) => a.startMs - b.startMs);
  const isLater = ({ startMs }: VersionPeriod): boolean => startMs > service.firstMs + 2 * service.intervalMs;
  const rollouts = periods
    .filter((period) => period.version !== "" && isLater(period))
    .slice(-MAX_RELEASES)
    .flatMap((period) => {
      const step = Math.floor((period.startMs - grid.startMs) / grid.stepMs);
      const first = predecessorOf(period, periods, service, step);
      if (!first) return [];
      const previous = service.isGauge ? first : lastReplaced(period, first, periods, service);
      const release = {
        label,
        version: period.version,
        previousVersion: previous.version,
        timeMs: period.startMs,
      };
      const settledMs = period.startMs + rolloutSteps(period.usage, service, step, grid) * grid.stepMs;
      return { release, period, previous, settledMs };
    });
  // Versions that run from the start are compared only in a new service: an older one was checked
  // when it began. Gauges are left out, because a heap is compared with the time before a release.
  const isNew = service.firstMs > grid.startMs + grid.stepMs + 2 * service.intervalMs && !service.isGauge;
  const initial = isNew ? periods.filter((period) => !isLater(period)) : [];
  return { label, periods, rollouts: [...rolloutsUnderWay(initial, label), ...rollouts] };
}

/** Returns how exactly the start of a change is known, in a line with steps of `stepMs`. */
export function startToleranceMs(stepMs: number): number {
  return Math.max(ANOMALY.minRiseMs + stepMs, 2 * stepMs);
}

/** Tells whether a change began while a release spread. */
export function isDuringRollout(timeMs: number, { release, settledMs }: Rollout, stepMs: number): boolean {
  const toleranceMs = startToleranceMs(stepMs);
  return timeMs > release.timeMs - toleranceMs && timeMs <= settledMs + toleranceMs;
}

/** Orders versions that have run side by side from the start, if their numbers allow that. */
function rolloutsUnderWay(periods: readonly VersionPeriod[], label: string): Rollout[] {
  const ordered = periods
    .filter(({ version, startMs, endMs }) => NUMBERED.test(version) && endMs - startMs >= MIN_SIDE_MS)
    .sort((a, b) => compareNumbers(a.version, b.version))
    .slice(-MAX_RELEASES);
  return ordered.slice(1).map((period, i) => {
    const previous = ordered[i]!;
    const release = {
      label,
      version: period.version,
      previousVersion: previous.version,
      timeMs: period.startMs,
    };
    return { release, period, previous, settledMs: period.startMs };
  });
}

function compareNumbers(a: string, b: string): number {
  const [own, other] = [a, b].map((version) => version.replace("v", "").split(".").map(Number));
  const differences = [0, 1, 2, 3].map((i) => (own![i] ?? 0) - (other![i] ?? 0));
  return differences.find(Boolean) ?? 0;
}

function periodsOf(version: string, usage: Usage, service: Usage, grid: TimeGrid): VersionPeriod[] {
  const minAbsenceMs = Math.max(MIN_ABSENCE_MS, 3 * service.intervalMs);
  const timeOf = (step: number): number => grid.startMs + step * grid.stepMs;
  const periods: VersionPeriod[] = [];
  let startMs = Math.floor(usage.firstMs);
  let lastStep: number | undefined;
  let absenceMs = 0;
  for (const [step, count] of usage.counts.entries()) {
    if (count === 0) {
      if (service.counts[step]! > 0) absenceMs += grid.stepMs;
      continue;
    }
    if (lastStep !== undefined && absenceMs >= minAbsenceMs) {
      periods.push({ version, usage, startMs, endMs: timeOf(lastStep + 1), isCurrent: false });
      startMs = timeOf(step);
    }
    lastStep = step;
    absenceMs = 0;
  }
  const isCurrent = service.lastMs - usage.lastMs <= Math.max(MIN_SILENCE_MS, 3 * service.intervalMs);
  return [
    ...periods,
    { version, usage, startMs, endMs: Math.ceil(usage.lastMs + usage.intervalMs), isCurrent },
  ];
}

/**
 * Returns the period that a release replaces. If several versions were running, that is the newest
 * one that was more than a canary, or else the one that sent the most profiles.
 */
function predecessorOf(
  period: VersionPeriod,
  periods: readonly VersionPeriod[],
  service: Usage,
  step: number,
): VersionPeriod | undefined {
  const earlier = service.counts.findLastIndex((count, i) => i < step && count > 0);
  const countOf = ({ usage }: VersionPeriod): number => usage.counts[earlier < 0 ? step : earlier]!;
  const older = periods.filter(
    ({ version, startMs }) => version !== period.version && startMs < period.startMs,
  );
  const main = largest(older.toReversed(), countOf);
  const isEstablished = ({ usage }: VersionPeriod): boolean =>
    usage.counts.some((count, i) => i < step && count > MIN_ESTABLISHED_SHARE * service.counts[i]!);
  return (
    older.findLast(
      (each) => each.startMs > main!.startMs + MIN_SIDE_MS && countOf(each) > 0 && isEstablished(each),
    ) ?? main
  );
}

/**
 * Returns the period to compare a release with, given the `first` one that it replaced. A region may
 * skip a version: if version 3 replaces 2 in Europe, and an hour later 1 in America, it is compared
 * with 1 from then on. A forgotten instance of an old version doesn't count.
 */
function lastReplaced(
  period: VersionPeriod,
  first: VersionPeriod,
  periods: readonly VersionPeriod[],
  service: Usage,
): VersionPeriod {
  const untilMs = Math.min(
    period.endMs,
    periods.find(({ startMs }) => startMs > period.startMs)?.startMs ?? Infinity,
  );
  const step = first.usage.counts.findLastIndex(Boolean);
  const replacedLater = periods.filter(
    ({ startMs, endMs, isCurrent, usage }) =>
      !isCurrent &&
      startMs < first.startMs &&
      endMs > first.endMs + MIN_SIDE_MS &&
      endMs < untilMs &&
      usage.counts[step]! >= MIN_ESTABLISHED_SHARE * service.counts[step]!,
  );
  return largest(replacedLater, ({ endMs }) => endMs) ?? first;
}

function rolloutSteps(version: Usage, service: Usage, first: number, { stepMs }: TimeGrid): number {
  const counts = version.counts.slice(first, first + 1 + Math.ceil(MAX_ROLLOUT_MS / stepMs));
  const shares = counts.map((count, i) => count / service.counts[first + i]!);
  // Average the share over ten steps before taking its peak, because the new version's share also
  // rises briefly while an old instance restarts.
  const peak = Math.max(...shares.map((_, i) => mean(between(shares, i - 9, i + 1)) || 0));
  return shares.findIndex((share) => share >= 0.9 * peak) + 1;
}
