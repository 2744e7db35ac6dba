import type { MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { type LabelValuesRequest, LabelValuesResponseSchema } from "@hearth/proto/types/v1";
import { writtenResponse } from "@hearth/rpc";

import { allowedRange, type QueryCall, type QueryFrontend } from "../../query-frontend.ts";
import { labelMatchers } from "../../request/selectors.ts";
import { fetchLabelValues } from "./label-queries.ts";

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
  return writtenResponse(LabelValuesResponseSchema, call, (format) =>
    frontend.merger.run("strings", { strings: values, onlyClassicNames: false, format }, call),
  );
}
