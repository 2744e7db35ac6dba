import { create, type MessageInitShape, toJson } from "@bufbuild/protobuf";
import { LARGEST } from "@hearth/columns";
import { WireWriter } from "@hearth/columns/protobuf";
import { type EncodedAnswer, encodeJsonList, encodeMessage } from "@hearth/formats/output/message";
import { SelectSeriesResponseSchema } from "@hearth/proto/querier/v1";
import { type ExemplarSchema, SeriesSchema } from "@hearth/proto/types/v1";
import type { ResponseLimit, Encoding } from "@hearth/runtime";

import {
  type MergedExemplar,
  type MergedPoint,
  type MergedSeries,
  mergeTimeSeries,
  type TimeSeriesOptions,
} from "./time-series.ts";

/** Time series as reported by backends, encoded as `TimeSeriesReport`. */
export type EncodedTimeSeries = readonly Uint8Array[];

/** The time series reported by the backends, together with the options for merging them. */
export interface TimeSeriesInput {
  readonly reports: EncodedTimeSeries;
  readonly options: TimeSeriesOptions;
}

/**
 * Merges time series into an encoded `querier.v1.SelectSeriesResponse`. The series are encoded one
 * at a time, because their objects take many times as much memory as their bytes.
 */
export function encodeSeriesAnswer(
  { reports, options, format }: TimeSeriesInput & { readonly format: Encoding },
  limit: ResponseLimit,
): EncodedAnswer {
  const { series, isCut } = mergeTimeSeries(reports, options, limit);
  if (format === "json") return { bytes: encodeJsonList("series", jsonOf(series, limit), limit), isCut };
  const writer = new WireWriter(1024, limit.check);
  for (const one of series) {
    const bytes = encodeMessage(SeriesSchema, create(SeriesSchema, wireSeries(one)), format, limit);
    writer.bytes(SelectSeriesResponseSchema.field.series.number, bytes);
  }
  return { bytes: writer.finish(), isCut };
}

function* jsonOf(series: Iterable<MergedSeries>, limit: ResponseLimit): Generator<string> {
  for (const one of series) {
    // The generated code is slow for the thousands of points in a chart.
    const isPlain = one.points.length > 0 && one.points.every(isPlainPoint);
    const message = create(SeriesSchema, wireSeries(isPlain ? { ...one, points: [] } : one));
    limit.checkValue(message, "json");
    const points =
      isPlain && one.points.map(({ value, timestampMs }) => ({ value, timestamp: String(timestampMs) }));
    yield JSON.stringify({ ...(toJson(SeriesSchema, message) as object), ...(points && { points }) });
  }
}

/** JSON omits zeros, and has special forms for infinite values. */
function isPlainPoint({ value, timestampMs, annotations, exemplars }: MergedPoint): boolean {
  return value > 0 && value < Infinity && timestampMs > 0 && annotations.length + exemplars.length === 0;
}

function wireSeries({ labels, points }: MergedSeries): MessageInitShape<typeof SeriesSchema> {
  return {
    labels: [...labels],
    points: points.map(({ timestampMs, value, annotations, exemplars }) => ({
      timestamp: BigInt(timestampMs),
      value,
      annotations: [...annotations],
      exemplars: exemplars.map(wireExemplar),
    })),
  };
}

export function wireExemplar(exemplar: MergedExemplar): MessageInitShape<typeof ExemplarSchema> {
  const { timeMs, profileId, spanId, traceId, value, labels } = exemplar;
  return {
    timestamp: BigInt(timeMs),
    profileId: profileId.length > 0 ? uuid(profileId) : "",
    spanId: Buffer.from(spanId).toString("hex"),
    traceId: Buffer.from(traceId).toString("hex"),
    // Clamp the value when converting it back to an integer. As a double, the largest int64 rounds
    // up to 2^63, which would overflow an int64.
    value: value < Number(LARGEST) ? BigInt(Math.round(value)) : LARGEST,
    labels: [...labels],
  };
}

export function uuid(bytes: Uint8Array): string {
  const hex = Buffer.from(bytes).toString("hex");
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");
}
