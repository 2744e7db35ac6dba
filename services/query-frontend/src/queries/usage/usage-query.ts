import type { TimeGrid } from "@hearth/analysis/usage";

import { sectionsFor } from "../../execute/planned-blocks.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import type { SampleSelector } from "../../request/sample-filter.ts";
import { type Matcher, NOT_STRIPPED } from "../../request/selectors.ts";
import { queriedRange, type RequestedTimes, type QueryRange } from "../../request/time-range.ts";
import type { UsageParts } from "./answer/decode-usage.ts";

export interface UsageQuery {
  /** Undefined if there is nothing to read. */
  readonly range: QueryRange | undefined;
  readonly matchers: readonly Matcher[];
  /** The time steps. The default steps are short enough to reveal periods without profiles. */
  readonly grid?: TimeGrid;
  readonly groupBy?: readonly string[];
  readonly talliedType?: string;
  /** See `UsageQuery` in `query.proto`. */
  readonly measuresHolds?: boolean;
  /** If set, only the selected samples are measured, in the profiles that have any. */
  readonly selector?: Partial<SampleSelector> | undefined;
}

const DEFAULT_STEP_COUNT = 720;

/** Like {@link queriedRange}, but excludes the end, so that adjacent periods share no profile. */
export function halfOpenRange(
  frontend: QueryFrontend,
  times: RequestedTimes,
  call: MergeCall,
): QueryRange | undefined {
  const range = queriedRange(times, frontend.limitsFor(call.tenants), frontend.clock.nowMs());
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
): Promise<UsageParts> {
  const {
    range,
    grid = gridOver(range),
    groupBy = [],
    talliedType = "",
    selector,
    measuresHolds = false,
  } = query;
  if (!range) return { reports: [], grid };
  const { includeStrippedProfiles } = frontend.limitsFor(call.tenants);
  const matchers = includeStrippedProfiles ? query.matchers : [...query.matchers, NOT_STRIPPED];
  const reports = await frontend.executor.run(
    { tenants: call.tenants, range, matchers, sections: sectionsFor(selector), keepsRows: measuresHolds },
    { case: "usage", value: { ...grid, groupBy: [...groupBy], talliedType, selector, measuresHolds } },
    call,
  );
  return { reports: reports.flatMap(({ report }) => (report.case === "usage" ? [report.value] : [])), grid };
}

/** Returns a grid with a single step, for callers that need only totals, times and intervals. */
export function oneStep({ startMs, endMs }: QueryRange = { startMs: 0, endMs: 0 }): TimeGrid {
  return { startMs, stepMs: endMs + 1 - startMs, stepCount: 1 };
}

function gridOver({ startMs, endMs }: QueryRange = { startMs: 0, endMs: 0 }): TimeGrid {
  return { startMs, stepMs: (endMs + 1 - startMs) / DEFAULT_STEP_COUNT, stepCount: DEFAULT_STEP_COUNT };
}
