import { create, fromBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { compareBytes, isClassicLabelName, profileTypeOrNone } from "@hearth/labels";
import { commonHeapId } from "@hearth/labels/known-types";
import {
  type ProfileTypesRequest,
  ProfileTypesRequestSchema,
  type ProfileTypesResponseSchema,
  type SeriesRequest,
  SeriesResponseSchema,
} from "@hearth/proto/querier/v1";
import {
  type LabelNamesRequest,
  LabelNamesResponseSchema,
  type LabelValuesRequest,
  LabelValuesRequestSchema,
  LabelValuesResponseSchema,
} from "@hearth/proto/types/v1";
import { preEncodedResponse } from "@hearth/rpc";
import type { Encoding } from "@hearth/runtime";

import { allowedRange, type QueryCall, type QueryFrontend } from "../../query-frontend.ts";
import type { QueryParameters } from "../../request/query-parameters.ts";
import {
  labelMatchers,
  type Matcher,
  PROFILE_TYPE_LABEL,
  SERVICE_NAME_LABEL,
} from "../../request/selectors.ts";
import { lastHour, queriedRange, type QueryRange } from "../../request/time-range.ts";
import {
  fetchLabelNames,
  fetchLabelValues,
  fetchSeries,
  listDatasetLabels,
  offeredHeapIds,
} from "./label-queries.ts";

/**
 * Returns the label names of the matching series, including private labels that start with `__`.
 * Names that require UTF-8 support are left out unless the client has opted in to them.
 */
export async function labelNames(
  frontend: QueryFrontend,
  request: LabelNamesRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof LabelNamesResponseSchema>> {
  const range = allowedRange(frontend, request, call);
  if (!range) return {};
  const matchers = labelMatchers(request.matchers, "parsing label selector: failed to parse label selector");
  const names = await fetchLabelNames(frontend, { range, matchers }, call);
  const onlyClassicNames = !call.acceptsUtf8LabelNames;
  return preEncodedResponse(LabelNamesResponseSchema, call, (format) =>
    frontend.merger.run("strings", { strings: names, onlyClassicNames, format }, call),
  );
}

/**
 * Returns the values that a label has in the matching series. The result is empty if the query's
 * entire time range is older than the tenant's lookback limit.
 */
export async function labelValues(
  frontend: QueryFrontend,
  request: LabelValuesRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof LabelValuesResponseSchema>> {
  const range = allowedRange(frontend, request, call);
  if (!range) return {};
  if (request.name === "")
    throw new InvalidArgumentError('name is required: the name of a label, such as "service_name"');
  const matchers = labelMatchers(request.matchers, "parsing label selector: failed to parse label selector");
  const values = await fetchLabelValues(frontend, { range, matchers, name: request.name }, call);
  const heapIds = (request.name === PROFILE_TYPE_LABEL ? offeredHeapIds(matchers) : []).filter((id) =>
    values.some((value) => commonHeapId(value) === id),
  );
  return preEncodedResponse(LabelValuesResponseSchema, call, (format) =>
    frontend.merger.run(
      "strings",
      { strings: values.concat(heapIds), onlyClassicNames: false, format },
      call,
    ),
  );
}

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
    return preEncodedResponse(SeriesResponseSchema, call, (format) =>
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
    // Whole label sets stand for series, and each series is listed once.
    heapIds: visible.includes(PROFILE_TYPE_LABEL) ? offeredHeapIds(matchers) : [],
  };
  const merge = (format: Encoding): Promise<Uint8Array> =>
    frontend.merger.run("labelSets", { reports, options, format }, call);
  return preEncodedResponse(SeriesResponseSchema, call, merge);
}

/**
 * Lists the profile types in the requested time range, which defaults to the last hour. The list
 * comes from the metadata of every dataset that overlaps the range, so it can include a type whose
 * profiles all lie outside the range.
 */
export async function profileTypes(
  frontend: QueryFrontend,
  request: ProfileTypesRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof ProfileTypesResponseSchema>> {
  const nowMs = frontend.clock.nowMs();
  const times = request.start === 0n && request.end === 0n ? lastHour(nowMs) : request;
  const range = queriedRange(times, frontend.limitsFor(call.tenants), nowMs, call.warnings);
  if (!range) return {};
  const labelNames = [PROFILE_TYPE_LABEL];
  const response = await listDatasetLabels(frontend, { range, labelNames }, "binary", call);
  const { labelsSet } = fromBinary(SeriesResponseSchema, response);
  const ids = new Set(labelsSet.flatMap(({ labels }) => labels.map(({ value }) => value)));
  return {
    profileTypes: [...ids].sort(compareBytes).flatMap((id) => {
      const type = profileTypeOrNone(id);
      return type ? [{ ...type, ID: id }] : [];
    }),
  };
}

/**
 * Handles `GET /pyroscope/label-values`, which lists the values that a label has had, by default in
 * the last hour. For the label `__name__`, it lists the profile type IDs instead.
 */
export async function listLabelValues(
  frontend: QueryFrontend,
  parameters: QueryParameters,
  call: QueryCall,
): Promise<readonly string[] | null> {
  const name = parameters.get("label");
  if (name === "")
    throw new InvalidArgumentError("the label parameter is required, for example ?label=service_name");
  const times = parameters.times(frontend.clock.nowMs());
  if (name === "__name__") {
    const response = await profileTypes(frontend, create(ProfileTypesRequestSchema, times), call);
    return orNull(response.profileTypes?.map(({ ID = "" }) => ID));
  }
  return orNull(
    (await labelValues(frontend, create(LabelValuesRequestSchema, { name, ...times }), call)).names,
  );
}

function orNull(values: readonly string[] = []): readonly string[] | null {
  return values.length === 0 ? null : values;
}
