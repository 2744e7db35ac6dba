import { InvalidArgumentError } from "@hearth/errors";

import { TIME_SERIES_SECTIONS, TREE_SECTIONS } from "../execute/planned-blocks.ts";
import type { TimeSeriesParts } from "../merge/series-answer.ts";
import type { Aggregation } from "../merge/time-series.ts";
import type { QueryCall, QueryFrontend } from "../query-frontend.ts";
import { checkPointCount } from "../request/query-step.ts";
import { type Matcher, NOT_STRIPPED } from "../request/selectors.ts";
import type { TimeRange } from "../request/time-range.ts";

/** Each label is looked up in every series. */
const MAX_GROUP_LABELS = 1000;

export interface TimeSeriesQuery {
  readonly range: TimeRange;
  readonly matchers: readonly Matcher[];
  readonly stepMs: number;
  readonly groupBy: readonly string[];
  readonly aggregation: Aggregation;
  /** Function names, root first. Only stacks that start with them count; empty for all stacks. */
  readonly callSite: readonly string[];
  readonly exemplars: boolean;
  /** Maximum number of series to return; 0 returns all. */
  readonly limit: number;
  /** Maximum number of series that each backend reports, largest first; 0 reports all. */
  readonly maxReported: number;
}

/**
 * Fetches time series. Each point has the time `start + k * step` and covers the step before it. So
 * reading starts one step before the range, and the last point may lie after its end.
 */
export async function fetchTimeSeries(
  frontend: QueryFrontend,
  query: TimeSeriesQuery,
  call: QueryCall,
): Promise<TimeSeriesParts> {
  const { range, matchers, stepMs, callSite, exemplars, aggregation, limit, maxReported } = query;
  const groupBy = distinctGroupLabels(query.groupBy);
  checkPointCount(range, stepMs, frontend.settings.maxPointsPerSeries);
  const { includeStrippedProfiles } = frontend.limitsFor(call.tenants);
  const reports = await frontend.executor.run(
    {
      tenants: call.tenants,
      range: { startMs: range.startMs - stepMs, endMs: range.endMs },
      matchers: includeStrippedProfiles ? matchers : [...matchers, NOT_STRIPPED],
      sections: callSite.length > 0 ? TREE_SECTIONS : TIME_SERIES_SECTIONS,
    },
    {
      case: "timeSeries",
      value: {
        originMs: BigInt(range.startMs),
        stepMs: BigInt(stepMs),
        groupBy,
        callSite: [...callSite],
        exemplars,
        maxSeries: maxReported,
      },
    },
    call,
  );
  return {
    reports: reports.flatMap(({ report }) => (report.case === "timeSeries" ? [report.value] : [])),
    options: { originMs: range.startMs, stepMs, aggregation, limit, groupBy },
  };
}

/** A repeated name would repeat its value in every series of the response. */
function distinctGroupLabels(names: readonly string[]): string[] {
  if (names.length <= MAX_GROUP_LABELS) return [...new Set(names)];
  throw new InvalidArgumentError(
    `group_by has ${names.length} labels, and the limit is ${MAX_GROUP_LABELS}; group by fewer labels`,
  );
}
