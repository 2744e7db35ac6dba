import { isGauge } from "@hearth/analysis/usage";
import { InvalidArgumentError } from "@hearth/errors";
import { formatProfileType } from "@hearth/labels";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { GetLabelTotalsRequest } from "@hearth/proto/hearth/v1";

import type { AnalysisTask } from "../../merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { filteredSelection } from "../../request/sample-filter.ts";
import { labelMatchers, parseProfileType, PROFILE_TYPE_LABEL } from "../../request/selectors.ts";
import { fetchDivisor, weighted } from "./weighting.ts";
import { fetchUsage, halfOpenRange } from "./usage-query.ts";

const DEFAULT_MAX_VALUES = 100;
const MAX_VALUES = 10_000;

/** Fetches the inputs of `GetLabelTotals`. */
export async function fetchLabelTotalsTask(
  frontend: QueryFrontend,
  request: GetLabelTotalsRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  if (request.maxValues > MAX_VALUES) {
    throw new InvalidArgumentError(`max_values must be at most ${MAX_VALUES}: got ${request.maxValues}`);
  }
  const profileTypeId = request.profileTypeId && formatProfileType(parseProfileType(request.profileTypeId));
  const query = {
    range: halfOpenRange(frontend, request, call),
    ...filteredSelection(labelMatchers([request.labelSelector || "{}"], "parsing label selector")),
    groupBy: [PROFILE_TYPE_LABEL],
    talliedType: profileTypeId,
  };
  const ofType = { name: PROFILE_TYPE_LABEL, type: MatchType.EQUAL, value: profileTypeId };
  const [usage, course, divisor] = await Promise.all([
    fetchUsage(frontend, weighted(frontend, query), call),
    // Only sums by hour have all labels, but the mean of a gauge's chart needs those by minute.
    isGauge(profileTypeId)
      ? fetchUsage(
          frontend,
          weighted(frontend, { ...query, matchers: [...query.matchers, ofType], talliedType: "" }),
          call,
        )
      : undefined,
    fetchDivisor(frontend, query.range, call),
  ]);
  return {
    type: "label-totals",
    profileTypeId,
    usage,
    course,
    ...divisor,
    maxValues: request.maxValues || DEFAULT_MAX_VALUES,
    omitsEbpf: Boolean(call.sources?.replaced.size),
  };
}
