import { InvalidArgumentError } from "@hearth/errors";
import type { Spread_Kind } from "@hearth/proto/hearth/query/v1";
import type { StackFrameFilter } from "@hearth/proto/types/v1";
import { HOUR_MS } from "@hearth/block";

import { TIME_SERIES_SECTIONS, SAMPLE_SECTIONS } from "../../plan/planned-blocks.ts";
import type { TimeSeriesInput } from "../../merge/time-series/series-answer.ts";
import type { Aggregation } from "../../merge/time-series/time-series.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { checkPointCount } from "../../request/query-step.ts";
import { type Matcher, NOT_STRIPPED } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";
import { spreadScope } from "./spread.ts";
import { type Tolerance, sampleTolerance } from "../../plan/query-scope.ts";

/**
 * The maximum number of `group_by` labels. We limit them because each label has to be looked up in
 * every series.
 */
const MAX_GROUP_LABELS = 1000;
const MAX_UINT32 = 2 ** 32 - 1;

export interface TimeSeriesQuery {
  readonly range: QueryRange;
  readonly matchers: readonly Matcher[];
  readonly stepMs: number;
  readonly groupBy: readonly string[];
  readonly aggregation: Aggregation;
  /** If set, each profile is divided among the steps of the time that it stands for. */
  readonly spreadKind?: Spread_Kind;
  /**
   * A stack prefix, given as function names starting from the root. Only stacks that begin with
   * this prefix are counted. An empty list matches all stacks.
   */
  readonly callSite: readonly string[];
  readonly frameFilter?: StackFrameFilter | undefined;
  readonly exemplars: "profile" | "span" | false;
  /** The maximum number of series to return, or 0 for no limit. */
  readonly limit: number;
  /**
   * The maximum number of series that each backend reports, or 0 for no limit. Backends keep the
   * series with the largest totals.
   */
  readonly maxReported: number;
}

/**
 * Fetches time series from the backends. Point `k` has the timestamp `start + k * step` and covers
 * the step that ends at that time. We therefore start reading one step before the requested range,
 * and the last point's timestamp may be later than the end of the range.
 */
export async function fetchTimeSeries(
  frontend: QueryFrontend,
  query: TimeSeriesQuery,
  call: QueryCall,
): Promise<TimeSeriesInput> {
  const { range, matchers, stepMs, callSite, frameFilter, exemplars, aggregation, limit, maxReported } =
    query;
  const groupBy = distinctGroupLabels(query.groupBy);
  checkPointCount(range, stepMs, frontend.settings.maxPointsPerSeries);
  const { includeStrippedProfiles } = frontend.limitsFor(call.tenants);
  const readsSamples = callSite.length > 0 || frameFilter !== undefined || exemplars === "span";
  const spread =
    query.spreadKind === undefined
      ? undefined
      : { kind: query.spreadKind, startMs: range.startMs - stepMs + 1, endMs: range.endMs + 1 };
  const reports = await frontend.executor.run(
    {
      tenants: call.tenants,
      range: { startMs: range.startMs - stepMs, endMs: range.endMs },
      ...(spread && spreadScope(spread)),
      matchers: includeStrippedProfiles ? matchers : [...matchers, NOT_STRIPPED],
      tolerance: toleranceOf(query, call),
      sections: readsSamples ? SAMPLE_SECTIONS : TIME_SERIES_SECTIONS,
    },
    (leafCount) => ({
      case: "timeSeries",
      value: {
        originMs: BigInt(range.startMs),
        stepMs: BigInt(stepMs),
        groupBy,
        callSite: [...callSite],
        frameFilter,
        exemplars: exemplars !== false,
        spanExemplars: exemplars === "span",
        // Only a backend that sees all profiles can tell which series have the largest sums.
        maxSeries:
          leafCount === 1 && aggregation === "sum" && limit > 0 ? Math.min(limit, MAX_UINT32) : maxReported,
        sumsOnly: aggregation === "sum",
        spread,
      },
    }),
    call,
  );
  return {
    reports: reports.flatMap(({ report }) => (report.case === "timeSeries" ? [report.value] : [])),
    options: { originMs: range.startMs, stepMs, aggregation, limit, groupBy },
  };
}

/**
 * Enforces the limit on `group_by` labels and removes duplicate names, which would otherwise appear
 * twice in every series in the response.
 */
export function distinctGroupLabels(names: readonly string[]): string[] {
  if (names.length <= MAX_GROUP_LABELS) return [...new Set(names)];
  throw new InvalidArgumentError(
    `group_by has ${names.length} labels, and the limit is ${MAX_GROUP_LABELS}; group by fewer labels`,
  );
}

function toleranceOf(
  { range, stepMs, exemplars, callSite, frameFilter, aggregation, limit }: TimeSeriesQuery,
  { wantsOwnCharts }: QueryCall,
): Tolerance | undefined {
  if (exemplars) return undefined;
  // A step ends at a full hour in Grafana, and a millisecond before it in our own charts.
  const hours = stepMs % HOUR_MS === 0 && (range.startMs + 1) % HOUR_MS <= 1;
  const steps = { startMs: range.startMs + 1 - stepMs, endMs: range.endMs + 1, stepMs };
  // A mean counts only the profiles that have a selected sample, and a copy cannot tell which do.
  const isMean = aggregation === "average" || aggregation === "perInstance";
  if (callSite.length > 0 || frameFilter)
    return isMean ? undefined : sampleTolerance(undefined, { hours, steps, maxSeries: limit });
  // A sum cannot tell exactly how much of its last profile reaches into the next step.
  return wantsOwnCharts && hours ? { reads: "totals", hours } : undefined;
}
