import { create } from "@bufbuild/protobuf";
import { ResourceExhaustedError } from "@hearth/errors";
import { type EncodedResponse, encodeMessage } from "@hearth/formats/output/message";
import { SelectHeatmapResponseSchema } from "@hearth/proto/querier/v1";
import type { ResponseLimit, Encoding } from "@hearth/runtime";

import { type EncodedTimeSeries, wireExemplar } from "./series-response.ts";
import { type MergedSeries, mergeTimeSeries, type TimeSeriesOptions } from "./time-series.ts";

const ROW_COUNT = 20;
/**
 * The maximum number of time slots (heatmap columns) in all series together. Every slot repeats the
 * bounds of all rows, so this many slots take about 30 MB as JSON.
 */
const MAX_SLOTS = 100_000;

export interface HeatmapOptions extends Omit<TimeSeriesOptions, "aggregation"> {
  readonly lowerBounds: number[];
}

interface HeatmapInput {
  readonly reports: EncodedTimeSeries;
  readonly options: HeatmapOptions;
  readonly format: Encoding;
}

/** Divides a range of values into rows of equal height, and returns their lower bounds. */
export function rowBounds({ min, max }: { min: number; max: number }): number[] {
  const height = (max - min) / ROW_COUNT;
  return Array.from({ length: ROW_COUNT }, (_, row) => min + Math.trunc(row * height));
}

/** Merges the backends' cells into an encoded `querier.v1.SelectHeatmapResponse`. */
export function encodeHeatmapResponse(
  { reports, options, format }: HeatmapInput,
  limit: ResponseLimit,
): EncodedResponse {
  // The backends report cells as time series points, so we can merge them the same way. With an
  // origin of 0 and a step of 1, each point's timestamp is its cell number:
  // `slot * ROW_COUNT + row`.
  const merged = mergeTimeSeries(reports, { ...options, aggregation: "sum", originMs: 0, stepMs: 1 }, limit);
  let slotCount = 0;
  const series = Array.from(merged.series, (one) => {
    const slots = Map.groupBy(one.timesMs.keys(), (point) => Math.floor(one.timesMs[point]! / ROW_COUNT));
    slotCount += slots.size;
    if (slotCount > MAX_SLOTS) {
      throw new ResourceExhaustedError(
        `the heatmap has too many time slots: limit=${MAX_SLOTS}; use a larger step or limit the number of series`,
      );
    }
    return {
      labels: [...one.labels],
      slots: Array.from(slots, ([slot, points]) => wireSlot(slot, points, one, options)),
    };
  });
  const schema = SelectHeatmapResponseSchema;
  return { bytes: encodeMessage(schema, create(schema, { series }), format, limit), isClamped: false };
}

function wireSlot(
  slot: number,
  points: readonly number[],
  { timesMs: cells, values, exemplars }: MergedSeries,
  options: HeatmapOptions,
) {
  const counts = options.lowerBounds.map(() => 0);
  for (const point of points) counts[cells[point]! % ROW_COUNT] = values[point]!;
  return {
    timestamp: BigInt(options.originMs + slot * options.stepMs),
    yMin: options.lowerBounds,
    counts,
    exemplars: points.flatMap((point) => exemplars.get(cells[point]!) ?? []).map(wireExemplar),
  };
}
