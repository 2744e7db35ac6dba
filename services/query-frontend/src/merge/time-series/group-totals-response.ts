import { create } from "@bufbuild/protobuf";
import { type EncodedResponse, encodeMessage } from "@hearth/formats/output/message";
import { GetGroupTotalsResponseSchema, GroupTotalSchema } from "@hearth/proto/hearth/v1";
import type { Encoding, ResponseLimit } from "@hearth/runtime";

import type { EncodedTimeSeries } from "./series-response.ts";
import { mergeTimeSeries, type TimeSeriesOptions } from "./time-series.ts";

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
