import { gridOver, selectsIds, type UsageQuery, type UsageReports } from "@hearth/analysis/queries";
import { MAX_CHART_STEPS, type TimeGrid } from "@hearth/analysis/usage";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import type { MergeCall } from "../../merge/merger.ts";
import { sectionsFor, SAMPLE_SECTIONS } from "../../plan/planned-blocks.ts";
import type { AllowedDownsampling } from "../../plan/query-scope.ts";
import { allowedRange, type QueryFrontend } from "../../query-frontend.ts";
import { HAS_STACK_TRACES } from "../../request/selectors.ts";
import type { QueryRange, RequestedTimes } from "../../request/time-range.ts";

/**
 * Limits the leaves (backend calls) of a query by instance. Each one reports all time steps of
 * hundreds of instances, which can take 4 MB.
 */
const MAX_INSTANCE_LEAVES = 3;

/** Like {@link allowedRange}, but excludes the end, so that adjacent periods share no profile. */
export function halfOpenRange(
  frontend: QueryFrontend,
  times: RequestedTimes,
  call: MergeCall,
): QueryRange | undefined {
  const range = allowedRange(frontend, times, call);
  if (!range || range.startMs === range.endMs) return undefined;
  return { startMs: range.startMs, endMs: range.endMs - 1 };
}

/**
 * Fetches the usage, which is the totals of profiles over time. It costs as little as a time series
 * query.
 */
export async function fetchUsage(
  frontend: QueryFrontend,
  query: UsageQuery,
  call: MergeCall,
): Promise<UsageReports> {
  const {
    range,
    grid = gridOver(range),
    groupBy = [],
    talliedType = "",
    proration,
    wholeSums = false,
    byInstance = false,
  } = query;
  const selector = query.withoutIdle ? { ...query.selector, withoutIdle: true } : query.selector;
  if (!range) return { reports: [], grid };
  // To save space, ingestion can strip a share of the profiles of their stack traces, and keep only
  // their totals.
  const { includeStrippedProfiles } = frontend.limitsFor(call.tenants);
  const matchers = includeStrippedProfiles ? query.matchers : [...query.matchers, HAS_STACK_TRACES];
  const reports = await frontend.executor.run(
    {
      tenants: call.tenants,
      range,
      matchers,
      sections: sectionsFor(selector),
      proration,
      wholeSums,
      ...(query.onlyEndpoints && { onlyEndpoints: true }),
      ...(byInstance && { maxLeaves: MAX_INSTANCE_LEAVES }),
      allowedDownsampling: allowedDownsamplingOf(query, grid),
    },
    {
      case: "usage",
      value: { ...grid, groupBy: [...groupBy], talliedType, selector, byInstance },
    },
    call,
  );
  const encoded = reports.flatMap(({ report }) => (report.case === "usage" ? [report.value] : []));
  return { reports: encoded, grid, gaugeUnitMs: proration?.gaugeUnitMs };
}

/** Says which downsampled data the query may read, or returns undefined if none can. */
function allowedDownsamplingOf(
  { selector, byInstance, countsValues, talliedType, proration, grid: given }: UsageQuery,
  { stepMs, stepCount }: TimeGrid,
): AllowedDownsampling | undefined {
  if (countsValues || byInstance || selectsIds(selector) || sectionsFor(selector) === SAMPLE_SECTIONS)
    return undefined;
  // The mean of a chart needs as much detail as the chart.
  if (proration && stepCount > 1 && stepCount * stepMs < MAX_CHART_STEPS * MINUTE_MS) return undefined;
  // The default steps serve to find pauses. Sums of hours hide short ones, and are a last resort.
  if (!given && stepMs < HOUR_MS) return { reads: "totals", minutes: !talliedType, hours: true };
  return { reads: "totals", minutes: !talliedType, hours: stepMs >= HOUR_MS, exactShare: 1 / 16 };
}
