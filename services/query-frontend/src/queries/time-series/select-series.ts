import type { MessageInitShape } from "@bufbuild/protobuf";
import { formatProfileType } from "@hearth/labels";
import { INSTANCE_LABELS } from "@hearth/labels/identity";
import { isGauge } from "@hearth/labels/known-types";
import { type SelectSeriesRequest, SelectSeriesResponseSchema } from "@hearth/proto/querier/v1";
import { ExemplarType, TimeSeriesAggregationType } from "@hearth/proto/types/v1";
import { writtenResponse } from "@hearth/rpc";
import type { Encoding } from "@hearth/runtime";

import { fetchTimeSeries, type TimeSeriesQuery } from "./time-series-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { frameFilter } from "../../request/frame-filter.ts";
import { queriedStepMs, wholeSteps } from "../../request/query-step.ts";
import { callSite } from "../../request/sample-selector.ts";
import { profileSelection } from "../../request/selectors.ts";
import { queriedRange } from "../../request/time-range.ts";

/**
 * Returns time series in which each point stands for one step. To get a rate per second, the client
 * must divide by the step. `docs/concepts/charts.md` explains what the points mean.
 */
export async function selectSeries(
  frontend: QueryFrontend,
  request: SelectSeriesRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof SelectSeriesResponseSchema>> {
  const limits = frontend.limitsFor(call.tenants);
  const range = queriedRange(request, limits, frontend.clock.nowMs(), call.warnings);
  if (!range) return {};
  const { matchers, profileType } = profileSelection(request.profileTypeID, request.labelSelector);
  const stepMs = queriedStepMs(request.step);
  const series = await fetchTimeSeries(
    frontend,
    {
      range: wholeSteps(range, stepMs),
      matchers,
      stepMs,
      groupBy: request.groupBy,
      ...(request.aggregation === undefined
        ? defaultMethod(formatProfileType(profileType), limits.seriesAsPyroscope, call)
        : { aggregation: request.aggregation === TimeSeriesAggregationType.AVERAGE ? "average" : "sum" }),
      callSite: callSite(request.stackTraceSelector),
      frameFilter: frameFilter(request.stackTraceSelector),
      exemplars: exemplarKind(request.exemplarType),
      limit: Math.max(0, Number(request.limit ?? 0n)),
      // An instance that was busy for a few minutes can have the smallest total of all.
      ranksByPeak:
        Boolean(call.wantsOwnCharts) && request.groupBy.some((name) => INSTANCE_LABELS.includes(name)),
      maxReported: 0,
    },
    call,
  );
  const merge = (format: Encoding): Promise<Uint8Array> =>
    frontend.merger.run("timeSeries", { ...series, format }, call);
  return writtenResponse(SelectSeriesResponseSchema, call, merge);
}

/** Chooses how to combine profiles if the client names no aggregation, as Grafana does. */
function defaultMethod(
  typeId: string,
  seriesAsPyroscope: boolean,
  { wantsOwnCharts }: QueryCall,
): Pick<TimeSeriesQuery, "aggregation" | "spreads"> {
  if (seriesAsPyroscope && !wantsOwnCharts) return { aggregation: "sum" };
  const ofGauges = wantsOwnCharts ? "perInstance" : "allInstances";
  return { aggregation: isGauge(typeId) ? ofGauges : "sum", spreads: true };
}

function exemplarKind(type: ExemplarType): TimeSeriesQuery["exemplars"] {
  if (type === ExemplarType.INDIVIDUAL) return "profile";
  return type === ExemplarType.SPAN && "span";
}
