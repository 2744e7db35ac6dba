import type { MessageInitShape } from "@bufbuild/protobuf";
import { type SelectSeriesRequest, SelectSeriesResponseSchema } from "@hearth/proto/querier/v1";
import { ExemplarType, TimeSeriesAggregationType } from "@hearth/proto/types/v1";
import { writtenAnswer } from "@hearth/rpc";
import type { Encoding } from "@hearth/runtime";

import { fetchTimeSeries, type TimeSeriesQuery } from "./time-series-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { frameFilter } from "../../request/frame-filter.ts";
import { queriedStepMs, wholeSteps } from "../../request/query-step.ts";
import { callSite } from "../../request/sample-selector.ts";
import { profileSelection } from "../../request/selectors.ts";
import { queriedRange } from "../../request/time-range.ts";

/**
 * Returns time series in which each point is the sum or the average of the profiles in one step.
 * The values are not rates. To get a rate, the client must divide by the step duration.
 */
export async function selectSeries(
  frontend: QueryFrontend,
  request: SelectSeriesRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof SelectSeriesResponseSchema>> {
  const range = queriedRange(request, frontend.limitsFor(call.tenants), frontend.clock.nowMs());
  if (!range) return {};
  const { matchers } = profileSelection(request.profileTypeID, request.labelSelector);
  const stepMs = queriedStepMs(request.step);
  const series = await fetchTimeSeries(
    frontend,
    {
      range: wholeSteps(range, stepMs),
      matchers,
      stepMs,
      groupBy: request.groupBy,
      aggregation: request.aggregation === TimeSeriesAggregationType.AVERAGE ? "average" : "sum",
      callSite: callSite(request.stackTraceSelector),
      frameFilter: frameFilter(request.stackTraceSelector),
      exemplars: exemplarKind(request.exemplarType),
      limit: Math.max(0, Number(request.limit ?? 0n)),
      maxReported: 0,
    },
    call,
  );
  const merge = (format: Encoding): Promise<Uint8Array> =>
    frontend.merger.run("timeSeries", { ...series, format }, call);
  return writtenAnswer(SelectSeriesResponseSchema, call, merge);
}

function exemplarKind(type: ExemplarType): TimeSeriesQuery["exemplars"] {
  if (type === ExemplarType.INDIVIDUAL) return "profile";
  return type === ExemplarType.SPAN && "span";
}
