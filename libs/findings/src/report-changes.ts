import {
  type LabeledUsage,
  levelOf,
  mergeUsage,
  type TimeGrid,
  type Usage,
  compareText,
  coverageOf,
  levelsOf,
  NO_PROFILES,
  isGauge as isGaugeType,
} from "@hearth/analysis";
import { between, mean, median, present, sum } from "@hearth/analysis/statistics";
import { VERSION_LABELS } from "@hearth/labels/identity";
import { commonTypeId } from "@hearth/labels/known-types";

import { type ChangeEvent, type ChangeReport, type ServiceChanges } from "./changes/change-report.ts";
import { fleetTrend, MIN_FLEET_SIZE, type Timeline, timelineOf, without } from "./changes/timeline.ts";
import { findLastingChanges } from "./changes/lasting-changes.ts";
import { isAbout, matchersOf, type Workload, workloadsOf } from "./changes/workloads.ts";
import { findVersions, type Rollout } from "./changes/releases.ts";
import { CHECKED_KINDS, type CheckedKind, CPU_TIME, HEAP, kindOf } from "./checked-types.ts";
import { CheckPlanner } from "./checks/check-planner.ts";
import type { CheckRecord, DueCheck, ReleaseHistory, Regression, ServiceAndType } from "./checks/check.ts";
import type { DriftOptions } from "./checks/drift.ts";
import { detectWorkloadChanges } from "./checks/detect-changes.ts";
import { mergeByCause } from "./checks/list-findings.ts";
import type { ScanIntervals } from "./checks/scans.ts";
import { classifySpikes, findSpikes, spikeEvents } from "./changes/spikes.ts";
import { notability } from "./ranking.ts";
import { MIN_SIDE_MS } from "./thresholds.ts";
import { isRegression } from "./verdicts.ts";

export interface ChangeOptions extends ScanIntervals, DriftOptions {
  /**
   * The grid's last `periodSteps` steps are the current period, and the `periodSteps` steps before
   * them are the previous period. Any earlier steps serve only as history for evaluating changes.
   */
  readonly grid: TimeGrid;
  readonly periodSteps: number;
  /** The end of the requested period, which lies within the grid's last step. */
  readonly endMs: number;
  /** The type of the usages that have no `__profile_type__` label. */
  readonly profileTypeId: string;
  /** The request's matchers that narrow down a service's series, such as `region="eu"`. */
  readonly matchers: readonly string[];
  /** The only service to report, or an empty string for all services. */
  readonly serviceName: string;
  /** The maximum number of services to report, or 0 for no limit. */
  readonly maxServices: number;
  readonly includePoints: boolean;
  /** Whether heaps are listed like CPU time. Otherwise, they are listed only with a regression. */
  readonly listsHeaps?: boolean;
  /** Gives a service's level as other UI pages show it. The default is its mean while it ran. */
  readonly displayedLevelOf?: ((subject: ServiceAndType) => number) | undefined;
}

export interface DetectedChanges {
  readonly report: ChangeReport;
  /** The checks (reads of samples) that are missing or out of date, the most urgent one first. */
  readonly due: readonly DueCheck[];
  /** Each examined service's regressions and release history, to replace its stored ones. */
  readonly regressions: readonly (ServiceAndType & {
    readonly records: readonly (Regression | ReleaseHistory)[];
  })[];
  /** When a release of any examined service last took over more of the work, or 0. */
  readonly latestReleaseMs: number;
}

/** Returns what is stored about a service. */
export type KnownChecks = (subject: ServiceAndType) => readonly CheckRecord[];

interface Service extends Usage, ServiceAndType {
  readonly isGauge: boolean;
  readonly usages: readonly LabeledUsage[];
  /** The usage level in each step: the value per second, or for a gauge the mean per instance. */
  readonly levels: readonly number[];
  /** The mean level in the current period. */
  readonly level: number;
  /** For how much of the current period the service ran. For a gauge, it is the whole period. */
  readonly activeMs: number;
  readonly previousLevel: number | undefined;
}

const MAX_POINTS = 100;
const RECENT_MS = 15 * 60_000;

/** The previous period counts only if profiles cover this share of it. */
const MIN_PREVIOUS_COVERAGE = 0.25;

/**
 * Finds the lasting changes, spikes and releases of all services, and plans their checks. If the
 * usages have a `__profile_type__` label, each kind of profile, such as CPU time or the heap, is
 * examined separately. A fleet is all services that have profiles of one kind.
 *
 * @param usages - grouped by `service_name`, and by version and workload (a part of a service with
 *   its own releases, such as one namespace). Groups may repeat.
 */
export function reportChanges(
  usages: readonly LabeledUsage[],
  options: ChangeOptions,
  known: KnownChecks,
): DetectedChanges {
  const { grid, periodSteps } = options;
  const isGauge = isGaugeType(options.profileTypeId);
  const byKind = Map.groupBy(usages, ({ labels }) => kindOf(labels["__profile_type__"] ?? ""));
  const fleets = Array.from(byKind, ([kind, own]) => ({ kind, ...detectInFleet(own, kind, options, known) }));
  const isMain = (kind: CheckedKind | undefined): boolean => kind === undefined || kind === CPU_TIME;
  const ratio = fleets.find(({ kind }) => isMain(kind))?.ratio;
  const results = fleets.flatMap((fleet) => fleet.results);
  const orderOf = ({ profileTypeId }: ServiceAndType): number =>
    isMain(kindOf(profileTypeId)) ? -1 : CHECKED_KINDS.indexOf(kindOf(profileTypeId)!);
  const isNotable = notability(results.filter(({ kind }) => isMain(kind)).map(({ changes }) => changes));
  const leadOf = (service: ServiceChanges): ChangeEvent | undefined =>
    isNotable(service) || isRegression(service.events[0]?.finding) ? service.events[0] : undefined;
  const services = withOneFindingPerCause(results.map(({ changes }) => changes))
    .flatMap((changes, i) => {
      const { kind } = results[i]!;
      if (isMain(kind) || (kind === HEAP && options.listsHeaps)) return changes;
      const events = changes.events.filter(({ finding }) => isRegression(finding));
      return events.length > 0 ? { ...changes, events } : [];
    })
    .sort(
      (a, b) =>
        byImportance(leadOf(a), leadOf(b), orderOf(a) - orderOf(b)) ||
        b.level - a.level ||
        compareText(a.serviceName, b.serviceName),
    );
  const due = results
    .flatMap((result) => result.due)
    .sort((a, b) => a.priority - b.priority || b.check.timeMs - a.check.timeMs);
  const report = {
    services: services.slice(0, options.maxServices || Infinity),
    ...(ratio !== undefined && { fleetChange: ratio - 1 }),
    isGauge,
    startMs: periodStartMs(options, 1),
    stepMs: grid.stepMs * Math.ceil(periodSteps / MAX_POINTS),
    pendingChecks: due.length,
  };
  const regressions = results.map(({ changes: { serviceName, profileTypeId }, regressions: records }) => ({
    serviceName,
    profileTypeId,
    records,
  }));
  const latestReleaseMs = results.reduce(
    (latest, { latestRolloutMs }) => Math.max(latest, latestRolloutMs),
    0,
  );
  return { report, due, regressions, latestReleaseMs };
}

function withOneFindingPerCause(services: readonly ServiceChanges[]): ServiceChanges[] {
  const merged = mergeByCause(
    services.flatMap(({ serviceName, profileTypeId, events }) =>
      events.flatMap(({ finding, ...event }) =>
        finding && isRegression(finding) ? { ...event, serviceName, profileTypeId, finding } : [],
      ),
    ),
  );
  const displayed = (event: ChangeEvent): ChangeEvent | [] => {
    if (!isRegression(event.finding)) return event;
    const finding = merged.get(event.finding!);
    return finding ? { ...event, finding } : [];
  };
  return services.map((changes) => ({ ...changes, events: changes.events.flatMap(displayed) }));
}

/** A live heap has two IDs. Its checks and findings use one of them, so that they exist once. */
function typeOf({ labels }: LabeledUsage, { profileTypeId }: ChangeOptions): string {
  return commonTypeId(labels["__profile_type__"] ?? profileTypeId);
}

/** @param kind - undefined for a type that the request has named, which is examined in full. */
function detectInFleet(
  usages: readonly LabeledUsage[],
  kind: CheckedKind | undefined,
  options: ChangeOptions,
  known: KnownChecks,
) {
  const byName = Map.groupBy(usages, ({ labels }) => labels["service_name"] ?? "");
  const fleet = Array.from(byName, ([name, own]) => serviceOf(name, own, options));
  const betweenReleases = kind?.betweenReleases ?? "all";
  const trend =
    betweenReleases === "all"
      ? fleetTrend(
          fleet.map(({ levels }) => levels),
          options.grid.stepCount,
        )
      : undefined;
  const ratios = fleet.flatMap(({ level, previousLevel }) =>
    level > 0 && previousLevel ? level / previousLevel : [],
  );
  const ratio = ratios.length >= MIN_FLEET_SIZE ? median(ratios) : undefined;
  const results = fleet
    .filter(({ lastMs }) => lastMs >= periodStartMs(options, 2))
    .filter(({ serviceName }) => options.serviceName === "" || serviceName === options.serviceName)
    .map((service) => {
      const { due, regressions, latestRolloutMs, ...history } = historyOf(
        { ...service, betweenReleases },
        trend,
        options,
        known(service),
      );
      const changes: ServiceChanges = {
        serviceName: service.serviceName,
        profileTypeId: service.profileTypeId,
        level: options.displayedLevelOf?.(service) ?? service.level,
        activeMs: service.activeMs,
        ...periodChanges(service, ratio ?? 1),
        ...history,
        points: pointsOf(service, 1, options),
        previousPoints: pointsOf(service, 2, options),
        intervalMs: service.intervalMs,
        ...(options.matchers.length > 0 && { selectedVersions: versionsOf(service) }),
      };
      return { kind, changes, due, regressions, latestRolloutMs };
    });
  return { results, ratio };
}

function versionsOf({ usages }: Service): string[] {
  return [...new Set(usages.flatMap(({ labels }) => VERSION_LABELS.flatMap((name) => labels[name] ?? [])))];
}

/** 1 is the current period, and 2 is the previous period. */
type Period = 1 | 2;

function periodStartMs({ grid, periodSteps }: ChangeOptions, period: Period): number {
  return grid.startMs + (grid.stepCount - period * periodSteps) * grid.stepMs;
}

function during(values: readonly number[], period: Period, { periodSteps }: ChangeOptions): number[] {
  const start = values.length - period * periodSteps;
  return between(values, start, start + periodSteps);
}

/** A service may report the same resource under several types. We use the one that is current. */
function serviceOf(serviceName: string, all: readonly LabeledUsage[], options: ChangeOptions): Service {
  const recentMs = Math.max(...all.map(({ lastMs }) => lastMs)) - RECENT_MS;
  const [profileTypeId] = all
    .filter(({ lastMs }) => lastMs >= recentMs)
    .map((usage) => typeOf(usage, options))
    .sort(compareText) as [string];
  const usages = all.filter((usage) => typeOf(usage, options) === profileTypeId);
  const subject = { serviceName, profileTypeId, isGauge: isGaugeType(profileTypeId) };
  return { ...subject, ...measure(usages, subject, options) };
}

function measure(
  usages: readonly LabeledUsage[],
  { isGauge }: Pick<Service, "isGauge">,
  options: ChangeOptions,
): Omit<Service, keyof ServiceAndType | "isGauge"> {
  const { grid, periodSteps } = options;
  const usage = mergeUsage(usages, grid);
  const levels = levelsOf(usage, grid, isGauge);
  // A service that has just started has no complete step yet, so its usage level is computed from
  // the total of its profiles instead.
  const isActive = usage.lastMs + usage.intervalMs > periodStartMs(options, 1);
  const level =
    mean(during(levels, 1, options)) ||
    (isActive ? levelOf(usage.total, coverageOf(usage, grid), isGauge) : 0);
  const previous = present(during(levels, 2, options));
  const previousLevel = previous.length >= MIN_PREVIOUS_COVERAGE * periodSteps ? mean(previous) : undefined;
  const periodMs = periodSteps * grid.stepMs;
  const total = sum(during(usage.sums, 1, options));
  const activeMs = isGauge ? periodMs : Math.min(periodMs, Math.round((1000 * total) / level) || 0);
  return { ...usage, usages, levels, level, activeMs, previousLevel };
}

function periodChanges(
  { level, previousLevel }: Service,
  fleetRatio: number,
): Pick<ServiceChanges, "previousLevel" | "periodChange" | "changeAgainstFleet"> {
  if (!previousLevel) return {};
  const ratio = level / previousLevel;
  return { previousLevel, periodChange: ratio - 1, changeAgainstFleet: ratio / fleetRatio - 1 };
}

type CheckedService = Service & Pick<CheckedKind, "betweenReleases">;

/** @param trend - how all services move together. Without it, we look for no steps or spikes. */
function historyOf(
  service: CheckedService,
  trend: readonly number[] | undefined,
  options: ChangeOptions,
  records: readonly CheckRecord[],
) {
  const workloads = workloadsOf(service.usages);
  const results = workloads.map((workload) => {
    const own =
      workloads.length > 1 ? { ...service, ...measure(workload.usages, service, options) } : service;
    const known = records.filter((record) => isAbout(workload, record));
    return detectInWorkload({ ...own, workload }, trend, options, known);
  });
  // A spike has no finding that could name a workload, so we look at the whole service.
  const totals =
    results.length > 1
      ? trend && movesOfTotals(timelineOf(service, trend, options.grid), [], options)
      : results[0]!.totals;
  // Lasting changes from the previous period are included, because they explain why the two periods
  // differ. Spikes are included only from the current period.
  const events = [
    ...results
      .flatMap((result) => result.events)
      .filter((event) => event.after.startMs > periodStartMs(options, 2) && !isOnlySpike(event, totals)),
    ...(totals?.spikes ?? []).filter(({ after }) => after.endMs > periodStartMs(options, 1)),
  ];
  // A workload that has stopped keeps its regressions, just as a service does.
  const ofStopped = records
    .filter((record) => record.type === "regression" || record.type === "lineage")
    .filter((record) => !workloads.some((workload) => isAbout(workload, record)));
  return {
    events: events.sort((a, b) => byImportance(a, b)),
    releases: results
      .flatMap((result) => result.releases)
      .filter(({ timeMs }) => timeMs >= periodStartMs(options, 2))
      .sort((a, b) => a.timeMs - b.timeMs),
    hasRecurringSpikes: totals?.hasRecurringSpikes ?? false,
    versionLabel: results.find(({ versionLabel }) => versionLabel)?.versionLabel ?? "",
    due: results.flatMap((result) => result.due),
    latestRolloutMs: Math.max(...results.map((result) => result.latestRolloutMs)),
    regressions: [...results.flatMap((result) => result.regressions), ...ofStopped],
  };
}

function detectInWorkload(
  service: CheckedService & { readonly workload: Workload },
  trend: readonly number[] | undefined,
  options: ChangeOptions,
  records: readonly CheckRecord[],
) {
  const { grid, endMs } = options;
  const { serviceName, profileTypeId, levels, isGauge, betweenReleases, workload } = service;
  const versions = findVersions(service.usages, service, grid);
  const totals = trend && movesOfTotals(timelineOf(service, trend, grid), versions.rollouts, options);
  const planner = new CheckPlanner(
    {
      serviceName,
      profileTypeId,
      usage: service,
      levels,
      isGauge,
      betweenReleases,
      ...versions,
      grid,
      endMs,
      matchers: [...options.matchers, ...matchersOf(workload)],
      workload: workload.id,
    },
    records,
  );
  const result = detectWorkloadChanges(planner, totals?.steps ?? [], options);
  const regressions = result.regressions.map((each) => ({
    ...each,
    ...(workload.id && { program: workload.id }),
  }));
  return { ...result, regressions, totals, versionLabel: versions.label, due: planner.due };
}

/** Finds the steps (lasting changes) and spikes in the total usage, without reading samples. */
function movesOfTotals(line: Timeline, rollouts: readonly Rollout[], { grid, periodSteps }: ChangeOptions) {
  const spikes = findSpikes(line);
  const { recurring, single } = classifySpikes(line, spikes);
  return {
    steps: findLastingChanges(without(line, spikes), rollouts),
    spikes: spikeEvents(line, single),
    hasRecurringSpikes: recurring.some(({ start }) => line.steps[start]! >= grid.stepCount - periodSteps),
  };
}

/** A spike raises the mean of the time after its start, which a scan takes for a lasting change. */
function isOnlySpike(event: ChangeEvent, totals: ReturnType<typeof movesOfTotals> | undefined): boolean {
  if (event.type !== "step" || event.release || event.finding?.drift || !totals) return false;
  const isNear = ({ timeMs }: ChangeEvent): boolean => Math.abs(timeMs - event.timeMs) <= MIN_SIDE_MS;
  return totals.spikes.some(isNear) && !totals.steps.some(isNear);
}

/**
 * Orders regressions first, then other rises, then falls, and then the events that are over in the
 * same order. Within each group, the largest absolute change in level comes first.
 *
 * @param kindOrder - orders levels that have different units, and so cannot be compared.
 */
function byImportance(a: ChangeEvent | undefined, b: ChangeEvent | undefined, kindOrder = 0): number {
  if (!a || !b) return Number(!a) - Number(!b) || kindOrder;
  const rank = ({ finding, totalChange }: ChangeEvent): number =>
    isRegression(finding) ? 0 : totalChange > 0 ? 1 : 2;
  const size = ({ before, after, finding }: ChangeEvent): number =>
    finding && isRegression(finding)
      ? finding.change * (before.level || after.level)
      : Math.abs(after.level - before.level);
  return Number(a.isOver) - Number(b.isOver) || rank(a) - rank(b) || kindOrder || size(b) - size(a);
}

function pointsOf({ levels }: Service, period: Period, options: ChangeOptions): number[] {
  if (!options.includePoints) return [];
  const steps = during(levels, period, options);
  const width = Math.ceil(options.periodSteps / MAX_POINTS);
  return Array.from({ length: Math.ceil(steps.length / width) }, (_, point) => {
    const level = mean(steps.slice(point * width, (point + 1) * width));
    // Four digits are enough for a chart, and halve the size of the response.
    return Number.isNaN(level) ? NO_PROFILES : Number(level.toPrecision(4));
  });
}
