import type { MessageInitShape } from "@bufbuild/protobuf";
import { isGauge } from "@hearth/analysis/usage";
import { type GetGroupTotalsRequest, GetGroupTotalsResponseSchema } from "@hearth/proto/hearth/v1";
import { writtenResponse } from "@hearth/rpc";

import { selectsIds } from "../../plan/query-scope.ts";
import { halfOpenRange } from "../usage/usage-query.ts";
import { SAMPLE_SECTIONS, TIME_SERIES_SECTIONS } from "../../plan/planned-blocks.ts";
import { prorationOf } from "../usage/proration.ts";
import { distinctGroupLabels } from "./time-series-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { filteredSelection } from "../../request/sample-filter.ts";
import { labelMatchers, HAS_STACK_TRACES, profileSelection } from "../../request/selectors.ts";

/** Returns what the chart of each group would show if the range were a single step. */
export async function getGroupTotals(
  frontend: QueryFrontend,
  request: GetGroupTotalsRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof GetGroupTotalsResponseSchema>> {
  const { matchers, selector } = filteredSelection(
    [
      ...labelMatchers(request.labelSelectors, "parsing label selector"),
      ...profileSelection(request.profileTypeId, "{}").matchers,
    ],
    request.filter,
  );
  const groupBy = distinctGroupLabels(request.groupBy);
  const range = halfOpenRange(frontend, request, call);
  if (!range) return {};
  // Sampling at ingestion strips some profiles of their stack traces, and keeps their totals.
  const { includeStrippedProfiles } = frontend.limitsFor(call.tenants);
  // Except in a lookup by ID, a profile counts by the share of its duration within the range.
  const proration = selectsIds(selector) ? undefined : prorationOf(range);
  const aggregation = proration && isGauge(request.profileTypeId) ? "allInstances" : "sum";
  const step = { originMs: range.endMs, stepMs: range.endMs + 1 - range.startMs, aggregation } as const;
  const reports = await frontend.executor.run(
    {
      tenants: call.tenants,
      range,
      proration,
      matchers: includeStrippedProfiles ? matchers : [...matchers, HAS_STACK_TRACES],
      sections: selector ? SAMPLE_SECTIONS : TIME_SERIES_SECTIONS,
    },
    {
      case: "timeSeries",
      value: {
        originMs: BigInt(step.originMs),
        stepMs: BigInt(step.stepMs),
        groupBy,
        sumsOnly: true,
        ...(selector && { selector }),
      },
    },
    call,
  );
  const parts = {
    reports: reports.flatMap(({ report }) => (report.case === "timeSeries" ? [report.value] : [])),
    step,
    groupBy: request.groupBy,
    maxGroups: request.maxGroups,
    isProvisional: call.warnings.lacksNewestProfiles,
  };
  return writtenResponse(GetGroupTotalsResponseSchema, call, (format) =>
    frontend.merger.run("groupTotals", { ...parts, format }, call),
  );
}
