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
import { between, mean, median, present } from "@hearth/analysis/statistics";

import { type ChangeEvent, type ChangeReport, type ServiceChanges } from "./changes/change-report.ts";
import { fleetTrend, MIN_FLEET_SIZE } from "./changes/fleet-trend.ts";
import { findLastingChanges } from "./changes/lasting-changes.ts";
import { findVersions } from "./changes/releases.ts";
import { CheckBook } from "./checks/check-book.ts";
import type { CheckRecord, DueCheck, Regression, Subject } from "./checks/check.ts";
import { reviewService } from "./checks/review-service.ts";
import type { ScanIntervals } from "./checks/scans.ts";
import { classifySpikes, findSpikes, spikeEvents } from "./changes/spikes.ts";
import { timelineOf, without } from "./changes/timeline.ts";
import { isRegression } from "./verdicts.ts";

export interface ChangeOptions extends ScanIntervals {
  /**
   * The grid's last `periodSteps` steps are the current period, and the `periodSteps` steps before
   * them are the previous period. Any earlier steps serve only as history for judging changes.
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
}

export interface ChangeReview {
  readonly report: ChangeReport;
  /** The checks that the report lacks or that are out of date, the most urgent one first. */
  readonly due: readonly DueCheck[];
  /** The regressions of each reviewed service, which replace its known ones. */
  readonly regressions: readonly (Subject & { readonly records: readonly Regression[] })[];
}

/** Returns what is kept about a service. */
export type KnownChecks = (subject: Subject) => readonly CheckRecord[];

interface Service extends Usage, Subject {
  readonly isGauge: boolean;
  readonly parts: readonly LabeledUsage[];
  readonly levels: readonly number[];
  readonly level: number;
  readonly previousLevel: number | undefined;
}

const MAX_POINTS = 100;
const RECENT_MS = 15 * 60_000;

/** The previous period counts only if profiles cover this share of it. */
const MIN_PREVIOUS_COVERAGE = 0.25;

/**
 * Finds the lasting changes, spikes and releases of all services, and plans their checks. If the
 * usages include both CPU time and heaps, each kind is a fleet of its own.
 *
 * @param usages - grouped by `service_name` and the version labels. Groups may repeat.
 */
export function reportChanges(
  usages: readonly LabeledUsage[],
  options: ChangeOptions,
  known: KnownChecks,
): ChangeReview {
  const { grid, periodSteps } = options;
  const isGauge = isGaugeType(options.profileTypeId);
  const byKind = Map.groupBy(usages, (usage) => isGaugeType(typeOf(usage, options)));
  const main = reviewFleet(byKind.get(isGauge) ?? [], options, known);
  const other = reviewFleet(byKind.get(!isGauge) ?? [], options, known);
  const reviews = [...main.reviews, ...other.reviews];
  const kindOf = ({ profileTypeId }: Subject): number => Number(isGaugeType(profileTypeId));
  const services = reviews
    .map(({ changes }) => changes)
    .sort(
      (a, b) =>
        byImportance(a.events[0], b.events[0], kindOf(a) - kindOf(b)) ||
        b.level - a.level ||
        compareText(a.serviceName, b.serviceName),
    );
  const due = reviews
    .flatMap((review) => review.due)
    .sort((a, b) => a.priority - b.priority || b.check.timeMs - a.check.timeMs);
  const report = {
    services: services.slice(0, options.maxServices || Infinity),
    ...(main.ratio !== undefined && { fleetChange: main.ratio - 1 }),
    isGauge,
    startMs: periodStartMs(options, 1),
    stepMs: grid.stepMs * Math.ceil(periodSteps / MAX_POINTS),
    pendingChecks: due.length,
  };
  const regressions = reviews.map(({ changes: { serviceName, profileTypeId }, regressions: records }) => ({
    serviceName,
    profileTypeId,
    records,
  }));
  return { report, due, regressions };
}

function typeOf({ labels }: LabeledUsage, { profileTypeId }: ChangeOptions): string {
  return labels["__profile_type__"] ?? profileTypeId;
}

function reviewFleet(usages: readonly LabeledUsage[], options: ChangeOptions, known: KnownChecks) {
  const byName = Map.groupBy(usages, ({ labels }) => labels["service_name"] ?? "");
  const fleet = Array.from(byName, ([name, parts]) => serviceOf(name, parts, options));
  const trend = fleetTrend(
    fleet.map(({ levels }) => levels),
    options.grid.stepCount,
  );
  const ratios = fleet.flatMap(({ level, previousLevel }) =>
    level > 0 && previousLevel ? level / previousLevel : [],
  );
  const ratio = ratios.length >= MIN_FLEET_SIZE ? median(ratios) : undefined;
  const reviews = fleet
    .filter(({ lastMs }) => lastMs >= periodStartMs(options, 2))
    .filter(({ serviceName }) => options.serviceName === "" || serviceName === options.serviceName)
    .map((service) => {
      const { due, regressions, ...history } = historyOf(service, trend, options, known(service));
      const changes: ServiceChanges = {
        serviceName: service.serviceName,
        profileTypeId: service.profileTypeId,
        level: service.level,
        ...periodChanges(service, ratio ?? 1),
        ...history,
        points: pointsOf(service, 1, options),
        previousPoints: pointsOf(service, 2, options),
        intervalMs: service.intervalMs,
      };
      return { changes, due, regressions };
    });
  return { reviews, ratio };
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
  const { grid, periodSteps } = options;
  const recentMs = Math.max(...all.map(({ lastMs }) => lastMs)) - RECENT_MS;
  const [profileTypeId] = all
    .filter(({ lastMs }) => lastMs >= recentMs)
    .map((part) => typeOf(part, options))
    .sort(compareText) as [string];
  const parts = all.filter((part) => typeOf(part, options) === profileTypeId);
  const isGauge = isGaugeType(profileTypeId);
  const usage = mergeUsage(parts, grid);
  const levels = levelsOf(usage, grid, isGauge);
  // A service that has just started has no complete step yet, so its level is computed from the
  // total of its profiles instead.
  const isActive = usage.lastMs + usage.intervalMs > periodStartMs(options, 1);
  const level =
    mean(during(levels, 1, options)) ||
    (isActive ? levelOf(usage.total, coverageOf(usage, grid), isGauge) : 0);
  const previous = present(during(levels, 2, options));
  const previousLevel = previous.length >= MIN_PREVIOUS_COVERAGE * periodSteps ? mean(previous) : undefined;
  return { ...usage, serviceName, profileTypeId, isGauge, parts, levels, level, previousLevel };
}

function periodChanges(
  { level, previousLevel }: Service,
  fleetRatio: number,
): Pick<ServiceChanges, "previousLevel" | "periodChange" | "changeAgainstFleet"> {
  if (!previousLevel) return {};
  const ratio = level / previousLevel;
  return { previousLevel, periodChange: ratio - 1, changeAgainstFleet: ratio / fleetRatio - 1 };
}

function historyOf(
  service: Service,
  trend: readonly number[],
  options: ChangeOptions,
  records: readonly CheckRecord[],
) {
  const { grid, endMs, matchers } = options;
  const { serviceName, profileTypeId, levels, isGauge } = service;
  const line = timelineOf(service, trend, grid);
  const versions = findVersions(service.parts, service, grid);
  const spikes = findSpikes(line);
  const { recurring, single } = classifySpikes(line, spikes);
  const book = new CheckBook(
    { serviceName, profileTypeId, usage: service, levels, isGauge, ...versions, grid, endMs, matchers },
    records,
  );
  const totals = findLastingChanges(without(line, spikes), versions.rollouts);
  const review = reviewService(book, totals, options);
  // Lasting changes from the previous period are included, because they explain why the two periods
  // differ. Spikes are included only from the current period.
  const events = [
    ...review.events.filter(({ after }) => after.startMs > periodStartMs(options, 2)),
    ...spikeEvents(line, single).filter(({ after }) => after.endMs > periodStartMs(options, 1)),
  ];
  const firstStep = grid.stepCount - options.periodSteps;
  return {
    events: events.sort((a, b) => byImportance(a, b)),
    releases: review.releases.filter(({ timeMs }) => timeMs >= periodStartMs(options, 2)),
    hasRecurringSpikes: recurring.some(({ start }) => line.steps[start]! >= firstStep),
    versionLabel: versions.label,
    due: book.due,
    regressions: review.regressions,
  };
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
