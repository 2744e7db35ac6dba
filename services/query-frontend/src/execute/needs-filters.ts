import type { MessageInitShape } from "@bufbuild/protobuf";
import type { QuerySchema } from "@hearth/proto/hearth/query/v1";

/**
 * Tells whether a query has a field that older backends ignore, so that their answer would be
 * wrong. See `InvokeResponse.knows_filters`. Such backends refuse newer kinds of query themselves.
 */
export function needsFilters({ query }: MessageInitShape<typeof QuerySchema>): boolean {
  if (query?.case === "timeSeries") return Boolean(query.value.selector ?? query.value.functions?.length);
  if (query?.case === "usage") return query.value.selector !== undefined;
  if (query?.case !== "tree" && query?.case !== "pprof") return false;
  const { withFunctions = [], withoutFunctions = [] } = query.value.selector ?? {};
  return withFunctions.length + withoutFunctions.length > 0;
}
