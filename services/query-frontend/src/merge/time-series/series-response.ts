import { create, type JsonValue, toBinary, toJson } from "@bufbuild/protobuf";
import { LARGEST } from "@hearth/columns";
import { WireWriter } from "@hearth/columns/protobuf";
import { type EncodedResponse, encodeJsonList, encodeMessage } from "@hearth/formats/output/message";
import { writeLabels } from "@hearth/labels/sets";
import { GetGroupTotalsResponseSchema, GroupTotalSchema } from "@hearth/proto/hearth/v1";
import { SelectSeriesResponseSchema } from "@hearth/proto/querier/v1";
import { type Exemplar, ExemplarSchema, PointSchema, SeriesSchema } from "@hearth/proto/types/v1";
import type { Encoding, ResponseLimit } from "@hearth/runtime";

import {
  type MergedExemplar,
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
 * Merges time series into an encoded `querier.v1.SelectSeriesResponse`. We write the points
 * ourselves, because generated code would need an object and a BigInt for each.
 */
export function encodeSeriesResponse(
  { reports, options, format }: TimeSeriesInput & { readonly format: Encoding },
  limit: ResponseLimit,
): EncodedResponse {
  const { series, isClamped } = mergeTimeSeries(reports, options, limit);
  if (format === "json") return { bytes: encodeJsonList("series", jsonOf(series, limit), limit), isClamped };
  const writer = new WireWriter(1024, limit.check);
  for (const one of series) writeSeries(writer, one);
  return { bytes: writer.finish(), isClamped };
}

function writeSeries(writer: WireWriter, { labels, timesMs, values, exemplars }: MergedSeries): void {
  const start = writer.begin(SelectSeriesResponseSchema.field.series.number);
  writeLabels(writer, labels);
  for (let point = 0; point < timesMs.length; point++) {
    const timeMs = timesMs[point]!;
    const pointStart = writer.begin(SeriesSchema.field.points.number);
    writer.double(PointSchema.field.value.number, values[point]!);
    writer.wide(PointSchema.field.timestamp.number, timeMs >>> 0, Math.floor(timeMs / 2 ** 32) >>> 0);
    const exemplar = exemplars.get(timeMs);
    if (exemplar)
      writer.bytes(PointSchema.field.exemplars.number, toBinary(ExemplarSchema, wireExemplar(exemplar)));
    writer.end(pointStart);
  }
  writer.end(start);
}

function* jsonOf(series: Iterable<MergedSeries>, limit: ResponseLimit): Generator<string> {
  for (const { labels, timesMs, values, exemplars } of series) {
    limit.checkValue([labels, [...exemplars.values()]], "json");
    const head = toJson(SeriesSchema, create(SeriesSchema, { labels: [...labels] })) as object;
    const points = timesMs.map((timeMs, point) => jsonPoint(timeMs, values[point]!, exemplars.get(timeMs)));
    yield JSON.stringify(points.length > 0 ? { ...head, points } : head);
  }
}

function jsonPoint(timeMs: number, value: number, exemplar: MergedExemplar | undefined): JsonValue {
  if (!exemplar && value > 0 && value < Infinity && timeMs > 0) return { value, timestamp: String(timeMs) };
  // Protobuf's JSON omits zeros, and has special forms for infinite values.
  const exemplars = exemplar ? [wireExemplar(exemplar)] : [];
  return toJson(PointSchema, create(PointSchema, { value, timestamp: BigInt(timeMs), exemplars }));
}

export function wireExemplar(exemplar: MergedExemplar): Exemplar {
  const { timeMs, profileId, spanId, traceId, value, labels } = exemplar;
  return create(ExemplarSchema, {
    timestamp: BigInt(timeMs),
    profileId: profileId.length > 0 ? uuid(profileId) : "",
    spanId: Buffer.from(spanId).toString("hex"),
    traceId: Buffer.from(traceId).toString("hex"),
    // Clamp the value when converting it back to an integer. As a double, the largest int64 rounds
    // up to 2^63, which would overflow an int64.
    value: value < Number(LARGEST) ? BigInt(Math.round(value)) : LARGEST,
    labels: [...labels],
  });
}

export function uuid(bytes: Uint8Array): string {
  const hex = Buffer.from(bytes).toString("hex");
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");
}

/** The response is kept small, because the ruler decodes it on the main thread. */
const MAX_RESPONSE_BYTES = 512 * 1024;
/** Each group and each label value counts this much on top of its text. */
const ENTRY_BYTES = 16;

export interface GroupTotalsInput {
  /** Every series in these reports has a single point. */
  readonly reports: EncodedTimeSeries;
  readonly step: Pick<TimeSeriesOptions, "originMs" | "stepMs" | "aggregation">;
  readonly groupBy: readonly string[];
  /** The maximum number of groups, or 0 for no limit. */
  readonly maxGroups: number;
  readonly isProvisional: boolean;
  readonly format: Encoding;
}

/** Merges time series into an encoded `hearth.v1.GetGroupTotalsResponse`. */
export function encodeGroupTotalsResponse(
  { reports, step, groupBy, maxGroups, isProvisional, format }: GroupTotalsInput,
  limit: ResponseLimit,
): EncodedResponse {
  const maxCount = maxGroups || MAX_RESPONSE_BYTES / ENTRY_BYTES;
  const options = { ...step, limit: maxCount + 1, groupBy };
  const { series, isClamped } = mergeTimeSeries(reports, options, limit);
  const response = create(GetGroupTotalsResponseSchema, { isProvisional });
  let sizeBytes = 0;
  for (const { labels, values: totals } of series) {
    const values = new Map(labels.map(({ name, value }) => [name, value]));
    const labelValues = groupBy.map((name) => values.get(name) ?? "");
    sizeBytes += labelValues.reduce(
      (sum, value) => sum + ENTRY_BYTES + Buffer.byteLength(value),
      ENTRY_BYTES,
    );
    response.isTruncated = response.groups.length === maxCount || sizeBytes > MAX_RESPONSE_BYTES;
    if (response.isTruncated) break;
    response.groups.push(create(GroupTotalSchema, { labelValues, total: totals[0] ?? 0 }));
  }
  return { bytes: encodeMessage(GetGroupTotalsResponseSchema, response, format, limit), isClamped };
}
