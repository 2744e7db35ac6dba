/* Measures one service in one profile type, over the current and the previous period. */
import {
  compareText,
  coverageOf,
  isGauge as isGaugeType,
  type LabeledUsage,
  levelOf,
  levelsOf,
  mergeUsage,
  NO_PROFILES,
  type TimeGrid,
  type Usage,
} from "@hearth/analysis";
import { between, mean, present, sum } from "@hearth/analysis/statistics";
import { commonTypeId } from "@hearth/labels/known-types";

import { meanDuring } from "./anomalies/timeline.ts";
import type { ServiceAndType } from "./checks/check.ts";

export interface Periods {
  /**
   * The grid's last `periodSteps` steps are the current period, and the `periodSteps` steps before
   * them are the previous period. Any earlier steps serve only as history for evaluating changes.
   */
  readonly grid: TimeGrid;
  readonly periodSteps: number;
}

export interface ServiceUsage extends Usage, ServiceAndType {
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

/** 1 is the current period, and 2 is the previous period. */
type Period = 1 | 2;

const MAX_POINTS = 100;
const RECENT_MS = 15 * 60_000;

/** The previous period counts only if profiles cover this share of it. */
const MIN_PREVIOUS_COVERAGE = 0.25;

export function periodStartMs({ grid, periodSteps }: Periods, period: Period): number {
  return grid.startMs + (grid.stepCount - period * periodSteps) * grid.stepMs;
}

/**
 * A service may report the same resource under several types. We use the one that is current.
 *
 * @param options - its type is that of the usages that have no `__profile_type__` label.
 */
export function serviceUsageOf(
  serviceName: string,
  all: readonly LabeledUsage[],
  options: Periods & { readonly profileTypeId: string },
): ServiceUsage {
  // A live heap has two IDs. Its checks and findings use one of them, so that they exist once.
  const typeOf = ({ labels }: LabeledUsage): string =>
    commonTypeId(labels["__profile_type__"] ?? options.profileTypeId);
  const recentMs = Math.max(...all.map(({ lastMs }) => lastMs)) - RECENT_MS;
  const [profileTypeId] = all
    .filter(({ lastMs }) => lastMs >= recentMs)
    .map(typeOf)
    .sort(compareText) as [string];
  const usages = all.filter((usage) => typeOf(usage) === profileTypeId);
  return measureUsages({ serviceName, profileTypeId }, usages, options);
}

/** Measures some usages of one service and type together. */
export function measureUsages(
  { serviceName, profileTypeId }: ServiceAndType,
  usages: readonly LabeledUsage[],
  periods: Periods,
): ServiceUsage {
  const { grid, periodSteps } = periods;
  const isGauge = isGaugeType(profileTypeId);
  const usage = mergeUsage(usages, grid);
  const levels = levelsOf(usage, grid, isGauge);
  // A service that has just started has no complete step yet, so its usage level is computed from
  // the total of its profiles instead.
  const isActive = usage.lastMs + usage.intervalMs > periodStartMs(periods, 1);
  const level =
    mean(during(levels, 1, periods)) ||
    (isActive ? levelOf(usage.total, coverageOf(usage, grid), isGauge) : 0);
  const previous = present(during(levels, 2, periods));
  const previousLevel = previous.length >= MIN_PREVIOUS_COVERAGE * periodSteps ? mean(previous) : undefined;
  const periodMs = periodSteps * grid.stepMs;
  const total = sum(during(usage.sums, 1, periods));
  const activeMs = isGauge ? periodMs : Math.min(periodMs, Math.round((1000 * total) / level) || 0);
  return { ...usage, serviceName, profileTypeId, isGauge, usages, levels, level, activeMs, previousLevel };
}

function during(values: readonly number[], period: Period, { periodSteps }: Periods): number[] {
  const start = values.length - period * periodSteps;
  return between(values, start, start + periodSteps);
}

/** Returns the time that each of {@link pointsOf} stands for. */
export function pointLengthMs({ grid, periodSteps }: Periods): number {
  return grid.stepMs * Math.ceil(periodSteps / MAX_POINTS);
}

/** Returns the points of a small chart of one period, from levels that are given on any grid. */
export function pointsOf(
  { levels, grid }: { readonly levels: readonly number[]; readonly grid: TimeGrid },
  period: Period,
  periods: Periods,
): number[] {
  const [lengthMs, firstMs] = [pointLengthMs(periods), periodStartMs(periods, period)];
  const lastMs = firstMs + periods.periodSteps * periods.grid.stepMs;
  return Array.from({ length: Math.ceil((lastMs - firstMs) / lengthMs) }, (_, point) => {
    const startMs = firstMs + point * lengthMs;
    const level = meanDuring(levels, grid, { startMs, endMs: Math.min(lastMs, startMs + lengthMs) });
    // Four digits are enough for a chart, and halve the size of the response.
    return Number.isNaN(level) ? NO_PROFILES : Number(level.toPrecision(4));
  });
}
