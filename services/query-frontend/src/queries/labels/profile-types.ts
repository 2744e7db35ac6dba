import { fromBinary, type MessageInitShape } from "@bufbuild/protobuf";
import {
  type ProfileTypesRequest,
  type ProfileTypesResponseSchema,
  SeriesResponseSchema,
} from "@hearth/proto/querier/v1";

import { compareBytes, profileTypeOrNone } from "@hearth/labels";
import { listDatasetLabels } from "./label-queries.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { PROFILE_TYPE_LABEL } from "../../request/selectors.ts";
import { lastHour, queriedRange } from "../../request/time-range.ts";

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
