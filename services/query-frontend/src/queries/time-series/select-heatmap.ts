import type { MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import type { Report } from "@hearth/proto/hearth/query/v1";
import {
  HeatmapQueryType,
  type SelectHeatmapRequest,
  SelectHeatmapResponseSchema,
} from "@hearth/proto/querier/v1";
import { ExemplarType } from "@hearth/proto/types/v1";
import { preEncodedResponse } from "@hearth/rpc";

import { rowBounds } from "../../merge/time-series/heatmap-response.ts";
import { TIME_SERIES_SECTIONS, SAMPLE_SECTIONS } from "../../plan/planned-blocks.ts";
import { allowedRange, type QueryCall, type QueryFrontend } from "../../query-frontend.ts";
import { checkPointCount, queriedStepMs } from "../../request/time-range.ts";
import { HAS_STACK_TRACES, profileSelection } from "../../request/selectors.ts";
import { distinctGroupLabels } from "./time-series-query.ts";

/**
 * Counts profiles or spans by time and value. The backends first report the range of the values,
 * which determines the heatmap's rows. A second query then fills the cells.
 */
export async function selectHeatmap(
  frontend: QueryFrontend,
  request: SelectHeatmapRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof SelectHeatmapResponseSchema>> {
  checkShape(request);
  const range = allowedRange(frontend, request, call);
  if (!range) return {};
  const { matchers } = profileSelection(request.profileTypeID, request.labelSelector);
  checkTypes(request);
  const stepMs = queriedStepMs(request.step);
  checkPointCount(range, stepMs, frontend.settings.maxPointsPerSeries);
  const groupBy = distinctGroupLabels(request.groupBy);
  const spans = request.queryType === HeatmapQueryType.SPAN;
  const exemplars = request.exemplarType === (spans ? ExemplarType.SPAN : ExemplarType.INDIVIDUAL);
  const scope = {
    tenants: call.tenants,
    // The first time bucket ends at the start of the range, so it needs the step before that.
    range: { startMs: range.startMs - stepMs, endMs: range.endMs },
    matchers: [...matchers, HAS_STACK_TRACES],
    sections: spans ? SAMPLE_SECTIONS : TIME_SERIES_SECTIONS,
  };
  const query = { originMs: BigInt(range.startMs), stepMs: BigInt(stepMs), groupBy, spans, exemplars };
  const run = (lowerBounds: number[]): Promise<Report[]> =>
    frontend.executor.run(scope, { case: "heatmap", value: { ...query, lowerBounds } }, call);

  const values = valueRange(await run([]));
  if (values.min > values.max) return {};
  const lowerBounds = rowBounds(values);
  const reports = await run(lowerBounds);
  const cells = reports.flatMap(({ report }) => (report.case === "timeSeries" ? [report.value] : []));
  const options = {
    originMs: range.startMs,
    stepMs,
    groupBy,
    lowerBounds,
    limit: Number(request.limit ?? 0n),
  };
  return preEncodedResponse(SelectHeatmapResponseSchema, call, (format) =>
    frontend.merger.run("heatmap", { reports: cells, options, format }, call),
  );
}

function valueRange(reports: readonly Report[]): { min: number; max: number } {
  const ranges = reports.flatMap(({ report }) => (report.case === "valueRange" ? [report.value] : []));
  return { min: Math.min(...ranges.map(({ min }) => min)), max: Math.max(...ranges.map(({ max }) => max)) };
}

/**
 * Validates the request's step, limit and time range.
 *
 * @throws {InvalidArgumentError} if any of them is invalid.
 */
function checkShape({ step, limit = 0n, start, end }: SelectHeatmapRequest): void {
  if (!Number.isFinite(step) || step < 0.001) {
    throw new InvalidArgumentError(`step must be >= 1ms, got ${step.toFixed(6)}`);
  }
  if (limit < 0n) throw new InvalidArgumentError(`limit must be non-negative, got ${limit}`);
  // Skip this check if the start or end time is missing, because `queriedRange` reports that error.
  const isGiven = start !== 0n && end !== 0n;
  if (isGiven && start >= end) {
    throw new InvalidArgumentError(`start time must be before end time, got start=${start} end=${end}`);
  }
}

/**
 * Validates the request's query type and exemplar type.
 *
 * @throws {InvalidArgumentError} if the query type is missing or does not support the exemplar
 *   type.
 */
function checkTypes({ queryType, exemplarType }: SelectHeatmapRequest): void {
  if (queryType !== HeatmapQueryType.INDIVIDUAL && queryType !== HeatmapQueryType.SPAN) {
    throw new InvalidArgumentError(
      "valid heatmap query type must be specified: HEATMAP_QUERY_TYPE_INDIVIDUAL or HEATMAP_QUERY_TYPE_SPAN",
    );
  }
  if (exemplarType === ExemplarType.INDIVIDUAL && queryType !== HeatmapQueryType.INDIVIDUAL) {
    throw new InvalidArgumentError("individual exemplars only available for individual query type");
  }
  if (exemplarType === ExemplarType.SPAN && queryType !== HeatmapQueryType.SPAN) {
    throw new InvalidArgumentError("span exemplars only available for span query type");
  }
}
