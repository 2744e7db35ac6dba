/* Joins the anomalies of one service in one profile type with the verdicts of its checks. */
import { HOUR_MS } from "@hearth/runtime/time-units";

import { withVerdicts } from "./anomalies/incidents.ts";
import type { PlacedAnomaly } from "./anomalies/places.ts";
import type { ServiceAnomalies } from "./anomalies/service-anomalies.ts";
import type { TotalChanges } from "./anomalies/totals.ts";
import type { ChangeEvent } from "./changes/change-report.ts";
import { findVersions } from "./changes/releases.ts";
import { measureUsages, type Periods, periodStartMs, pointsOf, type ServiceUsage } from "./service-usage.ts";
import { isAbout, matcher, matchersOf, type Workload, workloadsOf } from "./changes/workloads.ts";
import type { CheckedKind } from "./checked-types.ts";
import { CheckPlanner } from "./checks/check-planner.ts";
import type { CheckRecord } from "./checks/check.ts";
import { detectWorkloadChanges, type WorkloadChanges } from "./checks/detect-changes.ts";
import type { DriftOptions } from "./checks/drift.ts";
import type { ScanIntervals } from "./checks/scans.ts";
import { MIN_SIDE_MS } from "./thresholds.ts";
import { isCodeChange, isRegression } from "./verdicts.ts";
import { literalPattern } from "@hearth/labels/literal-pattern";

export interface ExaminationOptions extends Periods, ScanIntervals, DriftOptions {
  /** The end of the requested period, which lies within the grid's last step. */
  readonly endMs: number;
  /** It is earlier than `endMs` if the period reaches into the future. The default is `endMs`. */
  readonly nowMs?: number;
  /** The request's matchers that narrow down a service's series, such as `region="eu"`. */
  readonly matchers: readonly string[];
  readonly includePoints: boolean;
}

export interface ExaminedService extends ServiceUsage, Pick<CheckedKind, "checks"> {
  readonly anomalies: ServiceAnomalies;
  /** How all services move together. Without it, small rises and falls are not looked for. */
  readonly trend: readonly number[] | undefined;
  /** Whether small rises and falls are listed, besides anomalies and regressions. */
  readonly listsSteps: boolean;
}

const NO_CHANGES: WorkloadChanges = { events: [], releases: [], latestRolloutMs: 0, regressions: [] };

/** @param records - the stored checks and regressions of the service in this type. */
export function examineService(
  service: ExaminedService,
  options: ExaminationOptions,
  records: readonly CheckRecord[],
) {
  const workloads = workloadsOf(service.usages);
  const results = workloads.map((workload) => {
    const own = workloads.length > 1 ? measureUsages(service, workload.usages, options) : service;
    const known = records.filter((record) => isAbout(workload, record));
    return examineWorkload({ ...service, ...own }, workload, options, known);
  });
  // A workload that has stopped keeps its regressions, just as a service does.
  const ofStopped = records
    .filter((record) => record.type === "regression" || record.type === "lineage")
    .filter((record) => !workloads.some((workload) => isAbout(workload, record)));
  return {
    events: results.flatMap(({ events }) => events),
    releases: results
      .flatMap(({ releases }) => releases)
      .filter(({ timeMs }) => timeMs >= periodStartMs(options, 2))
      .sort((a, b) => a.timeMs - b.timeMs),
    hasRecurringSpikes: results.some(({ hasRecurringSpikes }) => hasRecurringSpikes),
    versionLabel: results.find(({ versionLabel }) => versionLabel)?.versionLabel ?? "",
    due: results.flatMap(({ due }) => due),
    latestRolloutMs: Math.max(...results.map(({ latestRolloutMs }) => latestRolloutMs)),
    regressions: [...results.flatMap(({ regressions }) => regressions), ...ofStopped],
  };
}

function examineWorkload(
  service: ExaminedService,
  workload: Workload,
  options: ExaminationOptions,
  records: readonly CheckRecord[],
) {
  const { grid, endMs } = options;
  const { serviceName, profileTypeId, levels, isGauge, checks, anomalies } = service;
  const versions = findVersions(service.usages, service, grid);
  const subject = { profileTypeId, workload, usage: service };
  const total = anomalies.inTotal(subject, versions.rollouts, service.trend);
  const matchers = [...options.matchers, ...matchersOf(workload)];
  const history = { serviceName, profileTypeId, usage: service, levels, isGauge, checks, grid, endMs };
  const planner = new CheckPlanner({ ...history, ...versions, matchers, workload: workload.id }, records);
  const result =
    checks === "never"
      ? NO_CHANGES
      : detectWorkloadChanges(
          planner,
          total.steps.map((step) => forCheck(step, grid.stepMs)),
          options,
        );

  // Lasting changes from the previous period are included, because they explain why the two periods
  // differ. An anomaly is included if it reaches into the current one.
  const checked = result.events.filter(
    (event) => event.after.startMs > periodStartMs(options, 2) && isWorthListing(event, total, service),
  );
  const isCurrent = ({ endMs: untilMs = Infinity }: ChangeEvent): boolean =>
    untilMs > periodStartMs(options, 1);
  const stopMs = anomalies.stopOf(subject, Math.min(endMs, options.nowMs ?? endMs));
  // A regression is about the code, so it outlasts a pause of its service.
  const endsWithSender = ({ isAnomaly, isOver, finding }: ChangeEvent): boolean =>
    isAnomaly === true && !isOver && !isRegression(finding);
  const events = anomalies
    .locate(subject, withVerdicts(total.anomalies.filter(isCurrent), checked, grid.stepMs))
    .map((event) => (stopMs && endsWithSender(event) ? { ...event, isOver: true, endMs: stopMs } : event))
    .filter((event) => isCurrent(event) || (!event.place && event.endMs !== stopMs));
  return {
    ...result,
    events: events.map((event) => withSelection(event, workload, anomalies, options)),
    regressions: result.regressions.map((each) => ({
      ...each,
      ...(workload.id && { program: workload.id }),
    })),
    hasRecurringSpikes: total.routinesMs.some((timeMs) => timeMs >= periodStartMs(options, 1)),
    versionLabel: versions.label,
    due: planner.due,
  };
}

/**
 * Leaves out the time steps on both sides of a change, either of which may have both levels. It also
 * keeps only the first hour after it, so that a later release is not taken for its cause.
 */
function forCheck(step: ChangeEvent, stepMs: number): ChangeEvent {
  const { before, after } = step;
  const startMs = after.startMs + stepMs;
  return {
    ...step,
    before: { ...before, endMs: before.endMs - stepMs },
    after: { ...after, startMs, endMs: Math.max(startMs + stepMs, Math.min(after.endMs, startMs + HOUR_MS)) },
  };
}

function isWorthListing(event: ChangeEvent, total: TotalChanges, { listsSteps }: ExaminedService): boolean {
  const { type, timeMs, release, coincidingRelease, finding } = event;
  const isNear = (other: ChangeEvent): boolean => Math.abs(other.timeMs - timeMs) <= MIN_SIDE_MS;
  // A spike raises the mean of the time after its start, which a scan takes for a lasting change.
  const isOnlySpike =
    total.anomalies.some((each) => each.type === "spike" && each.isOver && isNear(each)) &&
    !total.steps.some(isNear);
  if (type === "step" && !release && !finding?.drift && isOnlySpike) return false;
  if (isRegression(finding)) return true;
  // The end of an incident is no entry of its own, unless a rollback or a fix has ended it.
  if (total.returnsMs.has(timeMs) && !coincidingRelease && !isCodeChange(finding)) return false;
  return listsSteps || total.anomalies.some(isNear);
}

/** Adds what a client needs to draw an event's place, and to select its profiles. */
function withSelection(
  event: ChangeEvent | PlacedAnomaly,
  workload: Workload,
  { placesGrid: grid }: ServiceAnomalies,
  options: ExaminationOptions,
): ChangeEvent {
  const name = workload.id?.name;
  const inWorkload = name ? { workload: name, matchers: matchersOf(workload) } : {};
  if (!("levels" in event)) return { ...event, ...inWorkload };
  const { levels, place, ...rest } = event;
  const { label, values } = place;
  const selected =
    values.length > 1 ? matcher(label, "=~", literalPattern(values)) : matcher(label, "=", values[0]!);
  return {
    ...rest,
    ...inWorkload,
    place: { ...place, points: options.includePoints ? pointsOf({ levels, grid }, 1, options) : [] },
    matchers: [...matchersOf(workload), selected],
  };
}
