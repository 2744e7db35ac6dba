import type { MessageInitShape } from "@bufbuild/protobuf";
import { allowedProfileMaxNodes } from "@hearth/limits";
import { ProfileSchema } from "@hearth/proto/google/v1";
import type { SelectMergeProfileRequest } from "@hearth/proto/querier/v1";
import { writtenResponse } from "@hearth/rpc";

import { fetchPprof } from "./pprof-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { sampleSelector } from "../../request/sample-selector.ts";
import { profileSelection } from "../../request/selectors.ts";
import { queriedRange } from "../../request/time-range.ts";

/**
 * Merges all matching profiles into one pprof profile. The response has no wrapper message, so
 * clients can save the body directly as a pprof file.
 */
export async function selectMergeProfile(
  frontend: QueryFrontend,
  request: SelectMergeProfileRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof ProfileSchema>> {
  const limits = frontend.limitsFor(call.tenants);
  const range = queriedRange(request, limits, frontend.clock.nowMs(), call.warnings);
  if (!range) return {};
  const query = {
    range,
    ...profileSelection(request.profileTypeID, request.labelSelector),
    maxNodes: allowedProfileMaxNodes(request.maxNodes, limits),
    selector: sampleSelector(request),
    goPgo: request.stackTraceSelector?.goPgo,
  };
  return writtenResponse(ProfileSchema, call, (format) => fetchPprof(frontend, query, format, call));
}
