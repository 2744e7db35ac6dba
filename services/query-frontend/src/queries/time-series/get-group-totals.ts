import type { MessageInitShape } from "@bufbuild/protobuf";
import { type GetGroupTotalsRequest, GetGroupTotalsResponseSchema } from "@hearth/proto/hearth/v1";
import { writtenAnswer } from "@hearth/rpc";

import { halfOpenRange } from "../usage/usage-query.ts";
import { UNREGISTERED_WARNING } from "../../answer-warnings.ts";
import { SAMPLE_SECTIONS, TIME_SERIES_SECTIONS } from "../../plan/planned-blocks.ts";
import { distinctGroupLabels } from "./time-series-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { filteredSelection } from "../../request/sample-filter.ts";
import { labelMatchers, NOT_STRIPPED, profileSelection } from "../../request/selectors.ts";

/** Sums the samples of each group of profiles, as a time series query with a single point. */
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
  const { includeStrippedProfiles } = frontend.limitsFor(call.tenants);
  const reports = await frontend.executor.run(
    {
      tenants: call.tenants,
      range,
      matchers: includeStrippedProfiles ? matchers : [...matchers, NOT_STRIPPED],
      sections: selector ? SAMPLE_SECTIONS : TIME_SERIES_SECTIONS,
    },
    {
      case: "timeSeries",
      // The first bucket has no lower bound, so it holds the whole range.
      value: {
        originMs: BigInt(range.endMs + 1),
        stepMs: 1n,
        groupBy,
        sumsOnly: true,
        ...(selector && { selector }),
      },
    },
    call,
  );
  const parts = {
    reports: reports.flatMap(({ report }) => (report.case === "timeSeries" ? [report.value] : [])),
    groupBy: request.groupBy,
    maxGroups: request.maxGroups,
    isProvisional: call.warnings.has(UNREGISTERED_WARNING),
  };
  return writtenAnswer(GetGroupTotalsResponseSchema, call, (format) =>
    frontend.merger.run("groupTotals", { ...parts, format }, call),
  );
}
