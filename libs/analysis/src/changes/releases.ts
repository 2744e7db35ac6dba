import { type LabeledUsage, mergeUsage, type TimeGrid, type Usage } from "../usage/usage.ts";
import { VERSION_LABELS } from "../usage/version-labels.ts";

import { between, mean } from "../statistics.ts";
import type { Release } from "./change-report.ts";

export interface Rollout {
  readonly release: Release;
  /**
   * The time at which the rollout was nearly complete: the version's share of the service's
   * profiles had reached 90% of its peak.
   */
  readonly settledMs: number;
}

/**
 * The longest that a rollout is assumed to take. A change that starts within this time after a
 * release is attributed to that release.
 */
export const MAX_ROLLOUT_MS = 60 * 60_000;

/**
 * If a version reappears after other versions have run without it for this long, we treat its
 * return as a new release (a rollback).
 */
const MIN_ABSENCE_MS = 15 * 60_000;
const MAX_RELEASES = 50;

/**
 * Finds a service's releases, oldest first. A release is a version that appears after the service
 * was already running, or that returns after an absence.
 */
export function findRollouts(parts: readonly LabeledUsage[], service: Usage, grid: TimeGrid): Rollout[] {
  const label = VERSION_LABELS.find(
    (name) => new Set(parts.flatMap(({ labels }) => labels[name] ?? [])).size > 1,
  );
  if (label === undefined) return [];
  const versions = Array.from(
    Map.groupBy(parts, ({ labels }) => labels[label] ?? ""),
    ([version, usages]) => ({ version, ...mergeUsage(usages, grid) }),
  );
  const arrivals = versions
    .filter(({ version }) => version !== "")
    .flatMap((usage) => arrivalsOf(usage, service, grid).map((arrival) => ({ ...arrival, usage })))
    .sort((a, b) => a.timeMs - b.timeMs);
  return arrivals.slice(-MAX_RELEASES).flatMap(({ usage, step, timeMs }) => {
    const earlier = service.counts.findLastIndex((count, i) => i < step && count > 0);
    const countOf = ({ counts }: Usage): number => counts[earlier < 0 ? step : earlier]!;
    const previous = versions
      .filter((other) => other !== usage)
      .reduce((a, b) => (countOf(b) > countOf(a) ? b : a));
    const release = { label, version: usage.version, previousVersion: previous.version, timeMs };
    return { release, settledMs: timeMs + rolloutSteps(usage, service, step, grid) * grid.stepMs };
  });
}

function arrivalsOf(version: Usage, service: Usage, grid: TimeGrid): { step: number; timeMs: number }[] {
  const minAbsenceMs = Math.max(MIN_ABSENCE_MS, 3 * service.intervalMs);
  const arrivals = [];
  let absenceMs = 0;
  let isFirst = true;
  for (const [step, count] of version.counts.entries()) {
    if (count === 0) {
      if (service.counts[step]! > 0) absenceMs += grid.stepMs;
      continue;
    }
    const isArrival = isFirst
      ? version.firstMs > service.firstMs + 2 * service.intervalMs
      : absenceMs >= minAbsenceMs;
    if (isArrival)
      arrivals.push({ step, timeMs: isFirst ? version.firstMs : grid.startMs + step * grid.stepMs });
    isFirst = false;
    absenceMs = 0;
  }
  return arrivals;
}

function rolloutSteps(version: Usage, service: Usage, first: number, { stepMs }: TimeGrid): number {
  const counts = version.counts.slice(first, first + 1 + Math.ceil(MAX_ROLLOUT_MS / stepMs));
  const shares = counts.map((count, i) => count / service.counts[first + i]!);
  // Average the share over ten steps before taking its peak, because the new version's share also
  // rises briefly while an old instance restarts.
  const peak = Math.max(...shares.map((_, i) => mean(between(shares, i - 9, i + 1)) || 0));
  return shares.findIndex((share) => share >= 0.9 * peak) + 1;
}
