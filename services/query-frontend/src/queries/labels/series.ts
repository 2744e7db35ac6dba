import type { MessageInitShape } from "@bufbuild/protobuf";
import { compareBytes, isClassicLabelName } from "@hearth/labels";
import { type SeriesRequest, SeriesResponseSchema } from "@hearth/proto/querier/v1";
import { writtenResponse } from "@hearth/rpc";
import type { Encoding } from "@hearth/runtime";

import { allowedRange, type QueryCall, type QueryFrontend } from "../../query-frontend.ts";
import {
  labelMatchers,
  type Matcher,
  PROFILE_TYPE_LABEL,
  SERVICE_NAME_LABEL,
} from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";
import { fetchSeries, listDatasetLabels } from "./label-queries.ts";

/**
 * Returns the distinct label sets of the matching series. Every client starts by listing the
 * services and their profile types, so we serve that particular request from metadata alone. All
 * other requests have to read the series from the blocks.
 */
export async function series(
  frontend: QueryFrontend,
  request: SeriesRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof SeriesResponseSchema>> {
  const range = allowedRange(frontend, request, call);
  if (!range) return {};
  const matchers = labelMatchers(request.matchers, "failed to parse label selector");
  const { labelNames } = request;
  const names = labelNames.toSorted(compareBytes).join();
  if (matchers.length === 0 && (names === SERVICE_LIST || names === SERVICE_LIST_WITH_TYPE_LABELS)) {
    const withTypeLabels = names === SERVICE_LIST_WITH_TYPE_LABELS;
    const list = { range, labelNames: [PROFILE_TYPE_LABEL, SERVICE_NAME_LABEL], withTypeLabels };
    return writtenResponse(SeriesResponseSchema, call, (format) =>
      listDatasetLabels(frontend, list, format, call),
    );
  }
  return fromSeries(frontend, { range, matchers, labelNames }, call);
}

interface SeriesLabels {
  readonly range: QueryRange;
  readonly labelNames: readonly string[];
}

/**
 * A request can be served from metadata alone if it asks for one of these two lists of label
 * names. Each list is sorted and joined, so that checking a request takes only a string comparison.
 */
const SERVICE_LIST = [PROFILE_TYPE_LABEL, SERVICE_NAME_LABEL].join();
const SERVICE_LIST_WITH_TYPE_LABELS = [
  "__name__",
  PROFILE_TYPE_LABEL,
  "__type__",
  "pyroscope_app",
  SERVICE_NAME_LABEL,
].join();

async function fromSeries(
  frontend: QueryFrontend,
  { range, matchers, labelNames }: SeriesLabels & { readonly matchers: readonly Matcher[] },
  call: QueryCall,
): Promise<MessageInitShape<typeof SeriesResponseSchema>> {
  const visible = call.acceptsUtf8LabelNames ? labelNames : labelNames.filter(isClassicLabelName);
  // Return early if all of the requested names were filtered out, because `fetchSeries` treats an
  // empty list as a request for every label.
  if (labelNames.length > 0 && visible.length === 0) return {};
  const reports = await fetchSeries(frontend, { range, matchers, labelNames: visible }, call);
  const options = {
    onlyClassicNames: !call.acceptsUtf8LabelNames,
    // If we filtered out any of the requested label names, drop the series that end up with no
    // labels.
    onlyLabelled: visible.length < labelNames.length,
    withTypeLabels: false,
  };
  const merge = (format: Encoding): Promise<Uint8Array> =>
    frontend.merger.run("labelSets", { reports, options, format }, call);
  return writtenResponse(SeriesResponseSchema, call, merge);
}
