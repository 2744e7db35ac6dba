/*
 * An outlier is an instance that uses far more CPU time or memory than its peers. The stored sums
 * by minute, which serve the list of services, don't tell instances apart. We therefore need the
 * totals of single profiles, and read only as far back as the query's time budget allows.
 */
import type { TimeGrid } from "@hearth/analysis/usage";
import { CPU_TIME, HEAP } from "@hearth/findings/checked-types";
import { INSTANCE_LABELS, WORKLOAD_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { ListOutliersRequest } from "@hearth/proto/hearth/v1";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { AnalysisTask } from "../../merge/analysis-task.ts";
import { TIME_SERIES_SECTIONS } from "../../plan/planned-blocks.ts";
import { fetchTimeSeries } from "../time-series/time-series-query.ts";
import { halfOpenRange, oneStep } from "../usage/usage-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import {
  labelMatchers,
  type Matcher,
  PROFILE_TYPE_LABEL,
  SERVICE_NAME_LABEL,
} from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";

const GROUP_BY = [
  SERVICE_NAME_LABEL,
  PROFILE_TYPE_LABEL,
  ...WORKLOAD_LABELS,
  ...VERSION_LABELS,
  ...INSTANCE_LABELS,
];
const MAX_STEPS = 360;
/**
 * It takes this long to see what is usual for an instance, even if the range is shorter or the
 * budget smaller.
 */
const MIN_LENGTH_MS = 30 * MINUTE_MS;
/**
 * The UI's start page has many other queries, so a search in all services gets less of the budget.
 */
const BUDGET_SHARE = { service: 1 / 2, fleet: 1 / 8 };

/** Fetches the inputs of `ListOutliers`. */
export async function fetchOutliersTask(
  frontend: QueryFrontend,
  request: ListOutliersRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  // Matchers that pick one instance are left out of the reads, because its peers are needed too.
  const { picked = [], peers = [] } = Object.groupBy(
    labelMatchers([request.labelSelector || "{}"], "parsing label selector"),
    ({ name = "", type }) =>
      type === MatchType.EQUAL && INSTANCE_LABELS.includes(name) ? "picked" : "peers",
  );
  const range = halfOpenRange(frontend, request, call);
  if (!range) return { type: "outliers", reports: [], grid: oneStep(range), fromMs: 0, picked };
  const matchersOf = (value: string) => [
    ...peers,
    { name: PROFILE_TYPE_LABEL, type: MatchType.REGEX, value },
  ];
  const grid = await planGrid(frontend, range, matchersOf(`${CPU_TIME.pattern}|${HEAP.pattern}`), call);
  const { startMs, stepMs, stepCount } = grid;
  const query = {
    // A step is identified by its last millisecond.
    range: { startMs: startMs + stepMs - 1, endMs: startMs + stepCount * stepMs - 1 },
    stepMs,
    groupBy: GROUP_BY,
    callSite: [],
    exemplars: false,
    limit: 0,
    maxReported: 0,
  } as const;
  // The second read finds the rows that the first has decoded in the backend's cache.
  const cpu = await fetchTimeSeries(
    frontend,
    { ...query, matchers: matchersOf(CPU_TIME.pattern), aggregation: "sum", spreads: true },
    call,
  );
  const heap = await fetchTimeSeries(
    frontend,
    { ...query, matchers: matchersOf(HEAP.pattern), aggregation: "average" },
    call,
  );
  const reports = [...cpu.reports, ...heap.reports];
  return { type: "outliers", reports, grid, fromMs: range.startMs, picked };
}

async function planGrid(
  frontend: QueryFrontend,
  range: QueryRange,
  matchers: readonly Matcher[],
  call: QueryCall,
): Promise<TimeGrid> {
  const { tenants, clientQuery } = call;
  const { timeBudgetMs, maxQueryLookbackMs } = frontend.limitsFor(tenants);
  const scope = { tenants, range, matchers, sections: TIME_SERIES_SECTIONS };
  const share = BUDGET_SHARE[matchers.some(({ name }) => name === SERVICE_NAME_LABEL) ? "service" : "fleet"];
  const affordableMs = clientQuery?.wantsExact
    ? range.startMs
    : await frontend.executor.affordableStart(scope, share * timeBudgetMs, call);
  const endMs = range.endMs + 1;
  const oldestMs = maxQueryLookbackMs > 0 ? frontend.clock.nowMs() - maxQueryLookbackMs : 0;
  const leastMs = Math.max(oldestMs, endMs - MIN_LENGTH_MS);
  const fromMs = Math.min(affordableMs, leastMs);
  const stepMs = MINUTE_MS * Math.ceil((endMs - fromMs) / MAX_STEPS / MINUTE_MS);
  const startMs = Math.floor(fromMs / stepMs) * stepMs;
  return { startMs, stepMs, stepCount: Math.ceil((endMs - startMs) / stepMs) };
}
