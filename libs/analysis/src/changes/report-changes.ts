import { type LabeledUsage, levelOf, mergeUsage, type TimeGrid, type Usage } from "../usage/usage.ts";

import { compareText } from "../compare-text.ts";
import { between, mean, median, present } from "../statistics.ts";
import { coverageOf, levelsOf } from "../usage/coverage.ts";
import { type ChangeEvent, type ChangeReport, NO_PROFILES, type ServiceChanges } from "./change-report.ts";
import { fleetTrend, MIN_FLEET_SIZE } from "./fleet-trend.ts";
import { findLastingChanges } from "./lasting-changes.ts";
import { findRollouts } from "./releases.ts";
import { classifySpikes, findSpikes, spikeEvents } from "./spikes.ts";
import { timelineOf, without } from "./timeline.ts";

export interface ChangeOptions {
  /**
   * The grid's last `periodSteps` steps are the current period, and the `periodSteps` steps before
   * them are the previous period. Any earlier steps serve only as history for judging changes.
   */
  readonly grid: TimeGrid;
  readonly periodSteps: number;
  readonly isGauge: boolean;
  /** The only service to report, or an empty string for all services. */
  readonly serviceName: string;
  /** The maximum number of services to report, or 0 for no limit. */
  readonly maxServices: number;
  readonly includePoints: boolean;
}

interface Service extends Usage {
  readonly name: string;
  readonly parts: readonly LabeledUsage[];
  readonly levels: readonly number[];
  readonly level: number;
  readonly previousLevel: number | undefined;
}

const MAX_POINTS = 100;

/** The previous period counts only if profiles cover this share of it. */
const MIN_PREVIOUS_COVERAGE = 0.25;

/**
 * Finds the lasting changes, spikes and releases of all services.
 *
 * @param usages - grouped by `service_name` and the version labels. Groups may repeat.
 */
export function reportChanges(usages: readonly LabeledUsage[], options: ChangeOptions): ChangeReport {
  const { grid, periodSteps, isGauge, serviceName } = options;
  const byName = Map.groupBy(usages, ({ labels }) => labels["service_name"] ?? "");
  const fleet = Array.from(byName, ([name, parts]) => serviceOf(name, parts, options));
  const trend = fleetTrend(
    fleet.map(({ levels }) => levels),
    grid.stepCount,
  );
  const ratios = fleet.flatMap(({ level, previousLevel }) =>
    level > 0 && previousLevel ? level / previousLevel : [],
  );
  const fleetRatio = ratios.length >= MIN_FLEET_SIZE ? median(ratios) : undefined;
  const services = fleet
    .filter(
      ({ name, lastMs }) =>
        lastMs >= periodStartMs(options, 2) && (serviceName === "" || name === serviceName),
    )
    .map((service) => ({
      serviceName: service.name,
      level: service.level,
      ...periodChanges(service, fleetRatio ?? 1),
      ...historyOf(service, trend, options),
      points: pointsOf(service, 1, options),
      previousPoints: pointsOf(service, 2, options),
      intervalMs: service.intervalMs,
    }))
    .sort(
      (a, b) =>
        byImportance(a.events[0], b.events[0]) ||
        b.level - a.level ||
        compareText(a.serviceName, b.serviceName),
    );
  return {
    services: services.slice(0, options.maxServices || Infinity),
    ...(fleetRatio !== undefined && { fleetChange: fleetRatio - 1 }),
    isGauge,
    startMs: periodStartMs(options, 1),
    stepMs: grid.stepMs * Math.ceil(periodSteps / MAX_POINTS),
  };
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

function serviceOf(name: string, parts: readonly LabeledUsage[], options: ChangeOptions): Service {
  const { grid, isGauge, periodSteps } = options;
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
  return { ...usage, name, parts, levels, level, previousLevel };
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
): Pick<ServiceChanges, "events" | "releases" | "hasRecurringSpikes"> {
  const line = timelineOf(service, trend, options.grid);
  const rollouts = findRollouts(service.parts, service, options.grid);
  const spikes = findSpikes(line);
  const { recurring, single } = classifySpikes(line, spikes);
  // Lasting changes from the previous period are included, because they explain why the two periods
  // differ. Spikes are included only from the current period.
  const events = [
    ...findLastingChanges(without(line, spikes), rollouts).filter(
      ({ after }) => after.startMs > periodStartMs(options, 2),
    ),
    ...spikeEvents(line, single).filter(({ after }) => after.endMs > periodStartMs(options, 1)),
  ];
  const releases = rollouts
    .map(({ release }) => release)
    .filter(({ timeMs }) => timeMs >= periodStartMs(options, 2));
  const firstStep = options.grid.stepCount - options.periodSteps;
  const hasRecurringSpikes = recurring.some(({ start }) => line.steps[start]! >= firstStep);
  return { events: events.sort(byImportance), releases, hasRecurringSpikes };
}

/**
 * Orders ongoing rises first, then ongoing falls, then rises and falls that are over. Within each
 * group, the largest absolute change in level comes first.
 */
function byImportance(a: ChangeEvent | undefined, b: ChangeEvent | undefined): number {
  if (!a || !b) return Number(!a) - Number(!b);
  const size = ({ before, after }: ChangeEvent): number => Math.abs(after.level - before.level);
  return (
    Number(a.isOver) - Number(b.isOver) ||
    Math.sign(b.totalChange) - Math.sign(a.totalChange) ||
    size(b) - size(a)
  );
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
