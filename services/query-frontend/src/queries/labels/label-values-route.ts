import { create } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { ProfileTypesRequestSchema } from "@hearth/proto/querier/v1";
import { LabelValuesRequestSchema } from "@hearth/proto/types/v1";

import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { labelValues } from "./label-values.ts";
import { profileTypes } from "./profile-types.ts";
import type { QueryParameters } from "../../request/query-parameters.ts";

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
