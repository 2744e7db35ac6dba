import { isGauge, MAX_CHART_STEPS, type TimeGrid } from "@hearth/analysis/usage";
import { PROGRAM_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import type { ScanIntervals } from "@hearth/findings";
import { CHECKED_TYPES } from "@hearth/findings/checked-types";
import { formatProfileType, isClassicLabelName } from "@hearth/labels";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { ListChangesRequest } from "@hearth/proto/hearth/v1";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { gridOver, halfOpenRange, type UsageQuery } from "../queries/usage/usage-query.ts";
import type { ReviewTask } from "../merge/findings/findings-task.ts";
import type { MergeCall } from "../merge/merger.ts";
import { withTimeWeights } from "../queries/usage/weighting.ts";
import type { QueryFrontend } from "../query-frontend.ts";
import {
  labelMatchers,
  type Matcher,
  parseProfileType,
  PROFILE_TYPE_LABEL,
  SERVICE_NAME_LABEL,
} from "../request/selectors.ts";

export interface ChangesRequest extends Partial<Omit<ListChangesRequest, "$typeName" | "$unknown">> {
  /** Without a profile type, whether a heap is listed even if it has no regression. */
  readonly listsHeaps?: boolean;
}

export interface ReviewPlan {
  readonly query: UsageQuery;
  readonly options: Omit<ReviewTask["options"], keyof ScanIntervals>;
}

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const DEFAULT_PERIOD_MS = 180 * MINUTE_MS;
const MAX_PERIOD_STEPS = 360;
const STEP_MINUTES = [1, 2, 4, 10, 30];

const OPERATORS: Readonly<Partial<Record<MatchType, string>>> = {
  [MatchType.EQUAL]: "=",
  [MatchType.NOT_EQUAL]: "!=",
  [MatchType.REGEX]: "=~",
  [MatchType.NOT_REGEX]: "!~",
};

/**
 * Plans the query for the totals, which cover the requested period and the history before it. The
 * query length limit applies to the period and to the history separately. For a short period, we
 * fetch as much data as for the default period, so that zooming in does not alter the reported
 * changes.
 *
 * `shownQuery` measures the mean usage of exactly the requested period, as all UI pages do.
 */
export function planReview(
  frontend: QueryFrontend,
  request: ChangesRequest,
  call: MergeCall,
): ReviewPlan & { readonly shownQuery: UsageQuery } {
  const { maxQueryLengthMs, maxQueryLookbackMs } = frontend.limitsFor(call.tenants);
  const nowMs = Math.floor(frontend.clock.nowMs());
  const chosenType = request.profileTypeId && formatProfileType(parseProfileType(request.profileTypeId));
  const selected = labelMatchers([request.labelSelector || "{}"], "parsing label selector");
  const types = chosenType
    ? { type: MatchType.EQUAL, value: chosenType }
    : { type: MatchType.REGEX, value: CHECKED_TYPES };
  const defaultPeriodMs = Math.min(DEFAULT_PERIOD_MS, maxQueryLengthMs || Infinity);
  const end = request.end || BigInt(nowMs);
  const period = halfOpenRange(
    frontend,
    { start: request.start || end - BigInt(defaultPeriodMs), end },
    call,
  );
  const { grid, periodSteps } = planGrid(period ?? { startMs: nowMs, endMs: nowMs }, defaultPeriodMs);
  const oldestMs = maxQueryLookbackMs > 0 ? nowMs - maxQueryLookbackMs : -Number.MAX_SAFE_INTEGER;
  const { serviceName = "", includePoints = false, maxServices = 0, listsHeaps = false } = request;
  const matchers = [...selected, { name: PROFILE_TYPE_LABEL, ...types }];
  const typeLabels = chosenType ? [] : [PROFILE_TYPE_LABEL];
  return {
    shownQuery: withTimeWeights(frontend, {
      range: request.skipLevels ? undefined : period,
      matchers,
      // A gauge's mean is taken over the steps of a chart. A rate needs only one total.
      grid: gridOver(period, listsHeaps || isGauge(chosenType ?? "") ? MAX_CHART_STEPS : 1),
      groupBy: [SERVICE_NAME_LABEL, ...typeLabels],
    }),
    query: {
      range: period && { ...period, startMs: Math.max(grid.startMs, oldestMs) },
      matchers,
      grid,
      groupBy: [SERVICE_NAME_LABEL, ...PROGRAM_LABELS, ...VERSION_LABELS, ...typeLabels],
    },
    options: {
      periodSteps,
      endMs: (period?.endMs ?? nowMs) + 1,
      profileTypeId: chosenType || CPU,
      matchers: selected.filter(narrowsService).map(formatMatcher).sort(),
      serviceName,
      includePoints,
      maxServices,
      listsHeaps,
      oldestMs,
    },
  };
}

/** Restricts a plan to one service, whose totals are then evaluated without those of the fleet. */
export function narrowToService({ query, options }: ReviewPlan, serviceName: string): ReviewPlan {
  const matcher = { name: SERVICE_NAME_LABEL, type: MatchType.EQUAL, value: serviceName };
  return {
    query: { ...query, matchers: [...query.matchers, matcher] },
    options: { ...options, serviceName },
  };
}

function narrowsService({ name }: Matcher): boolean {
  return name !== SERVICE_NAME_LABEL && name !== PROFILE_TYPE_LABEL;
}

function formatMatcher({ name = "", type = MatchType.EQUAL, value = "" }: Matcher): string {
  return `${isClassicLabelName(name) ? name : JSON.stringify(name)}${OPERATORS[type]}${JSON.stringify(value)}`;
}

/**
 * Chooses the time steps. They start at multiples of the step length, so that an event's reported
 * values stay the same when the query is repeated later.
 */
function planGrid(
  { startMs, endMs }: { startMs: number; endMs: number },
  minPeriodMs: number,
): { grid: TimeGrid; periodSteps: number } {
  const lengthMs = endMs + 1 - startMs;
  const minMinutes = lengthMs / MAX_PERIOD_STEPS / MINUTE_MS;
  const stepMs =
    MINUTE_MS * (STEP_MINUTES.find((minutes) => minutes >= minMinutes) ?? 60 * Math.ceil(minMinutes / 60));
  const periodSteps = Math.ceil(lengthMs / stepMs);
  const stepCount = 2 * Math.max(periodSteps, Math.ceil(minPeriodMs / stepMs));
  return {
    grid: { startMs: (Math.floor(endMs / stepMs) + 1 - stepCount) * stepMs, stepMs, stepCount },
    periodSteps,
  };
}
