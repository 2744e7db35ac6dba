import { create, fromBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { LARGEST } from "@hearth/columns";
import { TimeSeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import { SelectSeriesResponseSchema } from "@hearth/proto/querier/v1";
import type { ExemplarSchema, SeriesSchema } from "@hearth/proto/types/v1";
import { type EncodedAnswer, encodeMessage } from "@hearth/render/message";
import type { ResponseLimit, Encoding } from "@hearth/runtime";

import {
  type MergedExemplar,
  type MergedSeries,
  mergeTimeSeries,
  type TimeSeriesOptions,
} from "./time-series.ts";

/** Time series as reported by backends, encoded as `TimeSeriesReport`. */
export type EncodedTimeSeries = readonly Uint8Array[];

/** The time series reported by the backends, together with the options for merging them. */
export interface TimeSeriesParts {
  readonly reports: EncodedTimeSeries;
  readonly options: TimeSeriesOptions;
}

/**
 * Decodes and merges the backends' time series reports.
 *
 * @returns the series, sorted by descending total, and an `isCut` flag. The flag is true if any
 *   point may include a value that was clamped to prevent overflow.
 */
export function mergeReports(
  reports: EncodedTimeSeries,
  options: TimeSeriesOptions,
  limit: ResponseLimit,
): { series: MergedSeries[]; isCut: boolean } {
  const parts = reports.flatMap((report) => fromBinary(TimeSeriesReportSchema, report).series);
  // A profile total that overflows is clamped to 2^63 - 1, which rounds to 2^63 as a double. Any
  // sum that large may therefore include a clamped total.
  const isCut = parts.some(({ sum }) => sum.some((value) => value >= 2 ** 63));
  return { series: mergeTimeSeries(parts, options, limit), isCut };
}

/** Merges time series into an encoded `querier.v1.SelectSeriesResponse`. */
export function encodeSeriesAnswer(
  { reports, options, format }: TimeSeriesParts & { readonly format: Encoding },
  limit: ResponseLimit,
): EncodedAnswer {
  const { series, isCut } = mergeReports(reports, options, limit);
  const answer = create(SelectSeriesResponseSchema, { series: series.map(wireSeries) });
  return { bytes: encodeMessage(SelectSeriesResponseSchema, answer, format, limit), isCut };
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
