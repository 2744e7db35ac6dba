import type { TimeGrid, Usage } from "@hearth/analysis";
import { between, present } from "@hearth/analysis/statistics";

import { matcher, type WorkloadId } from "../changes/workloads.ts";
import type { VersionPeriod, Versions } from "../changes/releases.ts";
import type { CheckedKind } from "../checked-types.ts";
import { longestPauseMs, sumOver, type TimeSpan } from "../sides/profiled-time.ts";
import type { Side, ServiceAndType } from "./check.ts";

/** The totals of one workload, such as a service in one namespace, in one profile type. */
export interface ServiceHistory extends ServiceAndType, Versions {
  readonly usage: Usage;
  /** The usage level (value per second, or a gauge's mean per instance) by time step, or NaN. */
  readonly levels: readonly number[];
  readonly grid: TimeGrid;
  /** The end of the request's time range. No check may look further. */
  readonly endMs: number;
  readonly isGauge: boolean;
  readonly checks: CheckedKind["checks"];
  /** The matchers that narrow down the service's series, such as `region="eu"`. */
  readonly matchers: readonly string[];
  readonly workload?: WorkloadId | undefined;
}

/** Returns one side of a comparison: the profiles in `span` of one version, or of all versions. */
export function sideOf(history: ServiceHistory, version: string | undefined, span: TimeSpan): Side {
  const { serviceName, label, matchers } = history;
  const all = [
    matcher("service_name", "=", serviceName),
    ...matchers,
    ...(label === "" || version === undefined ? [] : [matcher(label, "=", version)]),
  ];
  const [start, end] = [Math.floor(span.start), Math.ceil(Math.min(span.end, history.endMs))];
  const usage = usageOf(history, version);
  const profileCount = usage ? Math.round(countIn(history, usage, { start, end })) : 0;
  return {
    labelSelector: `{${all.join(",")}}`,
    start,
    end,
    ...(version !== undefined && { version }),
    profileCount,
  };
}

/** Returns the usage of one version or of all, or undefined if the version has no profiles. */
export function usageOf({ periods, usage }: ServiceHistory, version: string | undefined): Usage | undefined {
  return version === undefined ? usage : periods.find((period) => period.version === version)?.usage;
}

/** Returns when a version's period began, or 0 if that may have been before the grid's start. */
export function earliestMs(history: ServiceHistory, { startMs, usage }: VersionPeriod): number {
  const { grid } = history;
  // The grid may begin in a pause between two runs of a scheduled job.
  const pauseMs = startMs <= history.usage.firstMs ? longestPauseMs(history, history.usage) : 0;
  return startMs < grid.startMs + grid.stepMs + 2 * usage.intervalMs + pauseMs ? 0 : startMs;
}

/** Returns the known usage levels within a span, which covers at least one step. */
export function levelsIn({ grid, levels }: ServiceHistory, { start, end }: TimeSpan): number[] {
  const stepAt = (timeMs: number): number => Math.round((timeMs - grid.startMs) / grid.stepMs);
  return present(between(levels, stepAt(start), Math.max(stepAt(end), stepAt(start) + 1)));
}

/** Estimates the number of profiles in a span. */
export function countIn({ grid }: ServiceHistory, { counts }: Usage, span: TimeSpan): number {
  return sumOver(grid, span, (step) => counts[step]!);
}

/** Returns a number of profiles that the span certainly has, however coarse the grid is. */
export function leastCountIn(history: ServiceHistory, usage: Usage, { start, end }: TimeSpan): number {
  const { startMs, stepMs } = history.grid;
  // The count of a profile is spread over the steps that its interval covers, so the first steps
  // may hold parts of profiles from before the span.
  const first = Math.ceil((start + usage.intervalMs - startMs) / stepMs);
  const last = Math.floor((end - startMs) / stepMs);
  return countIn(history, usage, { start: startMs + first * stepMs, end: startMs + last * stepMs });
}

/**
 * Returns for how much of a span each of `usages` has profiles. Time before the grid counts in
 * full.
 */
export function recordedMs({ grid }: ServiceHistory, usages: readonly Usage[], span: TimeSpan): number {
  const inGrid = sumOver(grid, span, (step) =>
    usages.every(({ counts }) => counts[step]! > 0) ? grid.stepMs : 0,
  );
  return Math.round(inGrid + Math.max(0, Math.min(span.end, grid.startMs) - span.start));
}
