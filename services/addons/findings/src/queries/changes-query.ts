import {
  gridOver,
  type Matcher,
  PROFILE_TYPE_LABEL,
  type QueryRange,
  SERVICE_NAME_LABEL,
  type UsageQuery,
} from "@hearth/analysis/queries";
import { isGauge, MAX_CHART_STEPS, type TimeGrid } from "@hearth/analysis/usage";
import { ENDPOINT_LABELS, INSTANCE_LABELS, WORKLOAD_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import type { ScanIntervals } from "@hearth/findings";
import { ANOMALY_TYPES, CHECKED_TYPES } from "@hearth/findings/checked-types";
import { formatProfileType, isClassicLabelName, parseProfileType } from "@hearth/labels";
import { commonTypeId } from "@hearth/labels/known-types";
import { literalPattern } from "@hearth/labels/literal-pattern";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { Encoding } from "@hearth/runtime";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import type { FindingsCall } from "../findings-call.ts";
import type { DetectionResult, DetectionTask, KnownResults } from "../tasks/findings-responses.ts";
import { FINDINGS_TASKS, runTask } from "../tasks/run-task.ts";

/** See `hearth.v1.ListChangesRequest`. */
export interface ChangesRequest {
  readonly profileTypeId?: string;
  readonly labelSelector?: string;
  readonly serviceName?: string;
  readonly start?: bigint;
  readonly end?: bigint;
  readonly maxServices?: number;
  readonly includePoints?: boolean;
  readonly skipChecks?: boolean;
  readonly skipLevels?: boolean;
  readonly skipPlaces?: boolean;
  /** Without a profile type, whether a heap is listed even if it has no events. */
  readonly listsHeaps?: boolean;
}

export interface ServiceTotals {
  readonly isEmpty: boolean;
  /** Finds the changes in the totals, joins them with known results, and lists the due checks. */
  detectChanges(known: KnownResults, scans: ScanIntervals): Promise<DetectionResult>;
}

/** The queries behind `ListChanges`, which detects changes in the usage of services. */
interface Plan {
  readonly query: UsageQuery;
  /** Measures the mean usage of exactly the requested period, as all UI pages do. */
  readonly displayedQuery: UsageQuery;
  /** These read the totals of instances and of endpoints. */
  readonly placeQueries: readonly [instances: UsageQuery, endpoints: UsageQuery];
  readonly options: Omit<DetectionTask["options"], keyof ScanIntervals>;
}

type Totals = Pick<DetectionTask, "usage" | "displayed" | "instances" | "endpoints" | "replaced">;

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const DEFAULT_PERIOD_MS = 180 * MINUTE_MS;
const MAX_PERIOD_STEPS = 360;
const STEP_MINUTES = [1, 2, 4, 10, 30];
/** Beyond this period, the instances and endpoints of a whole fleet are judged by the hour. */
const MAX_FINE_PERIOD_MS = 6 * HOUR_MS;
/** They need this many steps before the period, for the level that an anomaly departs from. */
const PLACE_HISTORY_STEPS = { fine: 60, hourly: 12 };
/** If a pattern of service names would be longer than this, we read all services instead. */
const MAX_PATTERN_LENGTH = 2000;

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
 * @param purpose - whether the result is shown, or only serves to run the checks that are due.
 * @throws {InvalidArgumentError} if the request is malformed, or exceeds a limit.
 */
export function planChanges(
  request: ChangesRequest,
  call: FindingsCall,
  purpose: "list" | "check",
): ChangesQuery {
  const { maxQueryLengthMs, maxQueryLookbackMs } = call.limits;
  const nowMs = Math.floor(call.clock.nowMs());
  const chosenType =
    request.profileTypeId && commonTypeId(formatProfileType(parseProfileType(request.profileTypeId)));
  const selected = call.parseMatchers(request.labelSelector || "{}");
  const types = chosenType
    ? { type: MatchType.EQUAL, value: chosenType }
    : { type: MatchType.REGEX, value: purpose === "list" ? ANOMALY_TYPES : CHECKED_TYPES };
  const defaultPeriodMs = Math.min(DEFAULT_PERIOD_MS, maxQueryLengthMs || Infinity);
  const end = request.end || BigInt(nowMs);
  const period = call.parseRange({ start: request.start || end - BigInt(defaultPeriodMs), end });
  const { grid, periodSteps } = planGrid(period ?? { startMs: nowMs, endMs: nowMs }, defaultPeriodMs);
  const oldestMs = maxQueryLookbackMs > 0 ? nowMs - maxQueryLookbackMs : -Number.MAX_SAFE_INTEGER;
  const { serviceName = "", includePoints = false, maxServices = 0, listsHeaps = false } = request;
  const matchers = [...selected, { name: PROFILE_TYPE_LABEL, ...types }];
  const typeLabels = chosenType ? [] : [PROFILE_TYPE_LABEL];
  const fineSteps = Math.max(periodSteps, Math.ceil(defaultPeriodMs / grid.stepMs));
  const placesGrid = planPlacesGrid(grid, fineSteps, serviceName !== "");
  const byPlace = (labels: readonly string[]): UsageQuery => ({
    range: request.skipPlaces
      ? undefined
      : period && { ...period, startMs: Math.max(placesGrid.startMs, oldestMs) },
    matchers: serviceName ? [...matchers, serviceMatcher(serviceName)] : matchers,
    grid: placesGrid,
    groupBy: [SERVICE_NAME_LABEL, ...WORKLOAD_LABELS, ...labels, ...typeLabels],
    withoutIdle: true,
  });
  return new ChangesQuery(call, {
    placeQueries: [byPlace(INSTANCE_LABELS), { ...byPlace(ENDPOINT_LABELS), onlyEndpoints: true }],
    displayedQuery: call.withProration({
      range: request.skipLevels ? undefined : period,
      matchers,
      // A gauge's time-weighted mean is taken over the steps of a chart. A rate needs only one
      // total. See docs/concepts/charts.md#gauges.
      grid: gridOver(period, listsHeaps || isGauge(chosenType ?? "") ? MAX_CHART_STEPS : 1),
      groupBy: [SERVICE_NAME_LABEL, ...typeLabels],
      withoutIdle: true,
    }),
    query: {
      range: period && { ...period, startMs: Math.max(grid.startMs, oldestMs) },
      matchers,
      grid,
      groupBy: [SERVICE_NAME_LABEL, ...WORKLOAD_LABELS, ...VERSION_LABELS, ...typeLabels],
      withoutIdle: true,
    },
    options: {
      periodSteps,
      endMs: (period?.endMs ?? nowMs) + 1,
      nowMs,
      profileTypeId: chosenType || CPU,
      matchers: selected.filter(narrowsService).map(formatMatcher).sort(),
      serviceName,
      includePoints,
      maxServices,
      listsHeaps,
      oldestMs,
    },
  });
}

/** Reads the totals of the profiles that a request selects, but none of their samples. */
export class ChangesQuery {
  /** Undefined if there is nothing to read. */
  readonly range: QueryRange | undefined;
  /** The matchers that narrow down a service's series, such as `region="eu"`. */
  readonly matchers: readonly string[];
  readonly #call: FindingsCall;
  readonly #plan: Plan;

  constructor(call: FindingsCall, plan: Plan) {
    this.range = plan.query.range;
    this.matchers = plan.options.matchers;
    this.#call = call;
    this.#plan = plan;
  }

  /** Restricts the query to one service, which is then evaluated without the other services. */
  forService(serviceName: string): ChangesQuery {
    const { query, options } = this.#plan;
    return new ChangesQuery(this.#call, {
      ...this.#plan,
      query: { ...query, matchers: [...query.matchers, serviceMatcher(serviceName)] },
      options: { ...options, serviceName },
    });
  }

  /** @param format - the encoding of a `ListChanges` response, if one is needed. */
  async fetchTotals(format?: Encoding): Promise<ServiceTotals> {
    const [call, { query, options }] = [this.#call, this.#plan];
    const totals: Totals = format ? await this.#fetchForResponse() : { usage: await call.fetchUsage(query) };
    return {
      isEmpty: totals.usage.reports.length === 0,
      detectChanges: (known, scans) => {
        const task = { ...totals, ...known, options: { ...options, ...scans }, format };
        const input = { task, maxBytes: call.limits.maxResponseBytes };
        // A call may use the totals again.
        const { usage, instances, endpoints } = task;
        const buffers = [usage, instances, endpoints].flatMap((each) => each?.reports ?? []);
        return runTask(call, "detect", input, buffers, { copiesBuffers: true });
      },
    };
  }

  /** See {@link FindingsCall.fetchLastSeen}. */
  async fetchLastSeen(recentMs: number): Promise<Map<string, number>> {
    const { range, matchers } = this.#plan.query;
    return range ? this.#call.fetchLastSeen({ range, matchers, recent: tailOf(range, recentMs) }) : new Map();
  }

  /** Returns a hash of the versions that each service, or each named one, ran in `recentMs`. */
  async fetchVersions(recentMs: number, serviceNames?: readonly string[]): Promise<Map<string, string>> {
    const { range, matchers } = this.#plan.query;
    if (!range) return new Map();
    const value = serviceNames && literalPattern(serviceNames);
    const isListed = value !== undefined && value.length <= MAX_PATTERN_LENGTH;
    const query = {
      range: tailOf(range, recentMs),
      matchers: isListed
        ? [...matchers, { name: SERVICE_NAME_LABEL, type: MatchType.REGEX, value }]
        : matchers,
      labelNames: [SERVICE_NAME_LABEL, ...WORKLOAD_LABELS, ...VERSION_LABELS],
    };
    const reports = await this.#call.fetchSeries(query);
    return runTask(this.#call, "versions", reports, reports);
  }

  async #fetchForResponse(): Promise<Totals> {
    const { query, displayedQuery, placeQueries, options } = this.#plan;
    this.#call.warmUp(FINDINGS_TASKS);
    const { call, replaced } = this.#call.preferringSdks(options.serviceName);
    const [usage, { divisorMs }] = await Promise.all([
      call.fetchUsage(query),
      this.#call.fetchRateDuration(displayedQuery.range),
    ]);
    const [displayed, instances, endpoints] = await Promise.all([
      call.fetchUsage(displayedQuery),
      call.fetchUsage(placeQueries[0]),
      call.fetchUsage(placeQueries[1]),
    ]);
    return { usage, displayed: { ...displayed, divisorMs }, instances, endpoints, replaced };
  }
}

function serviceMatcher(value: string): Matcher {
  return { name: SERVICE_NAME_LABEL, type: MatchType.EQUAL, value };
}

function tailOf({ startMs, endMs }: QueryRange, lengthMs: number): QueryRange {
  return { startMs: Math.max(startMs, endMs - lengthMs), endMs };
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

/** Chooses the time steps for instances and endpoints, which are far more numerous than services. */
function planPlacesGrid(grid: TimeGrid, periodSteps: number, isOneService: boolean): TimeGrid {
  const periodMs = periodSteps * grid.stepMs;
  const isFine = isOneService || periodMs <= MAX_FINE_PERIOD_MS || grid.stepMs >= HOUR_MS;
  const stepMs = isFine ? grid.stepMs : HOUR_MS;
  const endMs = Math.ceil((grid.startMs + grid.stepCount * grid.stepMs) / stepMs) * stepMs;
  const wantedCount = Math.ceil(periodMs / stepMs) + PLACE_HISTORY_STEPS[isFine ? "fine" : "hourly"];
  // The search for duplicate eBPF profiles covers only the grid of the totals.
  const stepCount = Math.min(wantedCount, Math.floor((endMs - grid.startMs) / stepMs));
  return { startMs: endMs - stepCount * stepMs, stepMs, stepCount };
}
