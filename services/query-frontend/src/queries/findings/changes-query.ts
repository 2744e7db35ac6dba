import { isGauge, MAX_CHART_STEPS, type TimeGrid } from "@hearth/analysis/usage";
import { WORKLOAD_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import type { ScanIntervals } from "@hearth/findings";
import { CHECKED_TYPES } from "@hearth/findings/checked-types";
import type { ChangesQuery, ChangesRequest, ServiceTotals } from "@hearth/findings/service-contract";
import { formatProfileType, isClassicLabelName } from "@hearth/labels";
import { commonTypeId } from "@hearth/labels/known-types";
import { literalPattern } from "@hearth/labels/literal-pattern";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { Encoding } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { fetchOverlaps } from "../../execute/overlaps.ts";
import { LABEL_SECTIONS } from "../../plan/planned-blocks.ts";
import type { QueryRange } from "../../request/time-range.ts";
import { SourcePreference } from "../../query-context.ts";
import { fetchSeries } from "../labels/label-queries.ts";
import { fetchUsage, gridOver, halfOpenRange, type UsageQuery } from "../usage/usage-query.ts";
import type { DetectionTask } from "../../merge/findings/findings-responses.ts";
import { fetchRateDuration, withProration } from "../usage/proration.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import {
  labelMatchers,
  type Matcher,
  parseProfileType,
  PROFILE_TYPE_LABEL,
  SERVICE_NAME_LABEL,
} from "../../request/selectors.ts";

/** The queries behind `ListChanges`, which detects changes in the usage of services. */
interface Plan {
  readonly query: UsageQuery;
  /** Measures the mean usage of exactly the requested period, as all UI pages do. */
  readonly displayedQuery: UsageQuery;
  readonly options: Omit<DetectionTask["options"], keyof ScanIntervals>;
}

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const DEFAULT_PERIOD_MS = 180 * MINUTE_MS;
const MAX_PERIOD_STEPS = 360;
const STEP_MINUTES = [1, 2, 4, 10, 30];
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
 */
export function planChanges(frontend: QueryFrontend, request: ChangesRequest, call: QueryCall): ChangesQuery {
  const { maxQueryLengthMs, maxQueryLookbackMs } = frontend.limitsFor(call.tenants);
  const nowMs = Math.floor(frontend.clock.nowMs());
  const chosenType =
    request.profileTypeId && commonTypeId(formatProfileType(parseProfileType(request.profileTypeId)));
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
  return new PlannedChanges(frontend, call, {
    displayedQuery: withProration(frontend, {
      range: request.skipLevels ? undefined : period,
      matchers,
      // A gauge's time-weighted mean is taken over the steps of a chart. A rate needs only one
      // total. See docs/concepts/charts.md#gauges.
      grid: gridOver(period, listsHeaps || isGauge(chosenType ?? "") ? MAX_CHART_STEPS : 1),
      groupBy: [SERVICE_NAME_LABEL, ...typeLabels],
    }),
    query: {
      range: period && { ...period, startMs: Math.max(grid.startMs, oldestMs) },
      matchers,
      grid,
      groupBy: [SERVICE_NAME_LABEL, ...WORKLOAD_LABELS, ...VERSION_LABELS, ...typeLabels],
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
  });
}

class PlannedChanges implements ChangesQuery {
  readonly range: QueryRange | undefined;
  readonly matchers: readonly string[];
  readonly #frontend: QueryFrontend;
  readonly #call: QueryCall;
  readonly #plan: Plan;

  constructor(frontend: QueryFrontend, call: QueryCall, plan: Plan) {
    this.range = plan.query.range;
    this.matchers = plan.options.matchers;
    this.#frontend = frontend;
    this.#call = call;
    this.#plan = plan;
  }

  forService(serviceName: string): ChangesQuery {
    const { query, options } = this.#plan;
    const matcher = { name: SERVICE_NAME_LABEL, type: MatchType.EQUAL, value: serviceName };
    return new PlannedChanges(this.#frontend, this.#call, {
      ...this.#plan,
      query: { ...query, matchers: [...query.matchers, matcher] },
      options: { ...options, serviceName },
    });
  }

  async fetchTotals(format?: Encoding): Promise<ServiceTotals> {
    const [frontend, call, { query, options }] = [this.#frontend, this.#call, this.#plan];
    const totals = format
      ? await this.#fetchForResponse()
      : { usage: await fetchUsage(frontend, query, call) };
    return {
      isEmpty: totals.usage.reports.length === 0,
      detectChanges: (known, scans) =>
        frontend.merger.detectChanges(
          { ...totals, ...known, options: { ...options, ...scans }, format },
          call,
        ),
    };
  }

  async fetchLastSeen(recentMs: number): Promise<Map<string, number>> {
    const [{ executor, merger }, call, { range, matchers }] = [this.#frontend, this.#call, this.#plan.query];
    const lastSeenMs = new Map<string, number>();
    if (!range) return lastSeenMs;
    const scope = { tenants: call.tenants, range, matchers, sections: LABEL_SECTIONS };
    const { leaves, hasEbpf } = await executor.plan(scope, call);
    for (const { meta } of new Set(leaves.flatMap(({ blocks }) => blocks))) {
      for (const { name, maxTimeMs } of meta.datasets) {
        const serviceName = meta.stringTable[name] ?? "";
        lastSeenMs.set(serviceName, Math.max(lastSeenMs.get(serviceName) ?? 0, Number(maxTimeMs)));
      }
    }
    if (!hasEbpf) return lastSeenMs;
    const overlaps = await fetchOverlaps({ ...scope, range: tailOf(range, recentMs) }, call, {
      merger,
      read: (own, query) => executor.run(own, query, { ...call, sources: undefined }),
    });
    // eBPF may profile a pod under one service name, and an SDK or the scraper under another. If
    // that replaces nearly all of a service's eBPF profiles, we drop it, or it would alert twice.
    for (const { serviceName, preferredService, isWhole } of overlaps)
      if (isWhole && preferredService !== serviceName) lastSeenMs.delete(serviceName);
    return lastSeenMs;
  }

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
    return this.#frontend.merger.versions(await fetchSeries(this.#frontend, query, this.#call), this.#call);
  }

  async #fetchForResponse(): Promise<Pick<DetectionTask, "usage" | "displayed" | "replaced">> {
    const [frontend, call, { query, displayedQuery, options }] = [this.#frontend, this.#call, this.#plan];
    frontend.merger.warmUpAnalysis();
    const sources = new SourcePreference(options.serviceName, { searchesOnce: true });
    const [usage, { divisorMs }] = await Promise.all([
      fetchUsage(frontend, query, { ...call, sources }),
      fetchRateDuration(frontend, displayedQuery.range, call),
    ]);
    const displayed = { ...(await fetchUsage(frontend, displayedQuery, { ...call, sources })), divisorMs };
    return { usage, displayed, replaced: sources.replaced };
  }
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
