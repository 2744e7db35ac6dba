import type { MessageInitShape } from "@bufbuild/protobuf";
import { type LabelNamesRequest, LabelNamesResponseSchema } from "@hearth/proto/types/v1";
import { writtenResponse } from "@hearth/rpc";

import { allowedRange, type QueryCall, type QueryFrontend } from "../../query-frontend.ts";
import { labelMatchers } from "../../request/selectors.ts";
import { fetchLabelNames } from "./label-queries.ts";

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
  return writtenResponse(LabelNamesResponseSchema, call, (format) =>
    frontend.merger.run("strings", { strings: names, onlyClassicNames, format }, call),
  );
}
