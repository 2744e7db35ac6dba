import type { Estimate } from "@hearth/analysis/estimate";
import { defaultSelector, type FunctionData } from "@hearth/analysis/queries";
import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote, formatProfileType } from "@hearth/labels";
import { CPU_TIME_PATTERN } from "@hearth/labels/known-types";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { ListTopFunctionsRequest } from "@hearth/proto/hearth/v1";

import { joinEstimates } from "../../estimates.ts";
import type { AnalysisTask } from "../../merge/analysis-task.ts";
import { type QueryScope, withMargins } from "../../plan/query-scope.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import {
  labelMatchers,
  type Matcher,
  PROFILE_TYPE_LABEL,
  profileSelection,
} from "../../request/selectors.ts";
import { fetchLabelValues } from "../labels/label-queries.ts";
import { fetchRateDuration, withProration } from "../usage/proration.ts";
import { fetchFunctions } from "./functions-query.ts";
import { fetchOwnCodePrefixes } from "./own-code-prefixes.ts";
import { checkSearch } from "../analysis-request.ts";
import { halfOpenRange } from "../usage/usage-query.ts";

/** The ID under which the sum of all types of CPU time is reported. */
const CPU_TIME = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
/**
 * Analyzing each service takes four times as long as a flame graph, so this query gets only these
 * shares of the usual time budget for reading exact results and estimates.
 */
const DOWNSAMPLING = { exactShare: 1 / 4, share: 1 / 16 };
const MEASURES = ["own", "self", "total", "library"] as const;
const DEFAULT_MAX_FUNCTIONS = 100;
const MAX_FUNCTIONS = 10_000;

/** Fetches the inputs of `ListTopFunctions`. */
export async function fetchTopFunctionsTask(
  frontend: QueryFrontend,
  request: ListTopFunctionsRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  const listed = listOptionsOf(request);
  const { profileTypeId, matchers } = typeSelectionOf(request);
  const range = halfOpenRange(frontend, request, call);
  const [types, { divisorMs }, prefixes] = await Promise.all([
    request.profileTypeId || !range
      ? [profileTypeId]
      : fetchTypes(frontend, { range: withMargins(range), matchers }, call),
    fetchRateDuration(frontend, range, call),
    fetchOwnCodePrefixes(frontend, call),
  ]);
  const byType = new Map<string, FunctionData>();
  const estimates: Estimate[] = [];
  for (const value of new Set(types.toSorted())) {
    const ofType = [...matchers, { name: PROFILE_TYPE_LABEL, value, type: MatchType.EQUAL }];
    const selector = request.includeIdle ? undefined : defaultSelector(ofType);
    const sides = [withProration(frontend, { range, matchers: ofType, selector })];
    byType.set(
      value,
      await fetchFunctions(
        frontend,
        {
          sides,
          prefixes,
          byService: true,
          forRanking: true,
          allowedDownsampling: DOWNSAMPLING,
          omitGraph: true,
        },
        call,
      ),
    );
    const estimate = call.clientQuery?.takeEstimate();
    if (estimate) estimates.push(estimate);
  }
  // The list adds up the types, so a tiny one must not decide its margin of error.
  call.clientQuery?.noteEstimate(joinEstimates(estimates));
  const {
    pricePerCoreHour: perCoreHour,
    pricePerGbHour: perGbHour,
    priceCurrency: currency,
  } = frontend.settings;
  const prices = { perCoreHour, perGbHour, currency };
  return {
    type: "top-functions",
    byType,
    prefixes,
    omitsEbpf: Boolean(call.sources?.replaced.size),
    options: { ...listed, profileTypeId, divisorMs, prices },
  };
}

/** The metastore knows the types of the matching services, unless a deletion concerns them. */
async function fetchTypes(
  frontend: QueryFrontend,
  scope: Pick<QueryScope, "range" | "matchers">,
  call: QueryCall,
): Promise<string[]> {
  const name = PROFILE_TYPE_LABEL;
  const sets = await frontend.executor.datasetLabels(
    { ...scope, tenants: call.tenants, sections: [] },
    [name],
    call,
  );
  return sets?.map(({ labels }) => labels[0]!.value) ?? fetchLabelValues(frontend, { ...scope, name }, call);
}

function listOptionsOf(request: ListTopFunctionsRequest) {
  const measure = MEASURES.find((known) => known === (request.measure || "own"));
  if (!measure) {
    throw new InvalidArgumentError(
      `measure must be "own", "self", "total" or "library": got ${briefQuote(request.measure)}`,
    );
  }
  if (request.maxFunctions > MAX_FUNCTIONS) {
    throw new InvalidArgumentError(
      `max_functions must be at most ${MAX_FUNCTIONS}: got ${request.maxFunctions}`,
    );
  }
  const search = checkSearch("search", request.search);
  const { functionNames } = request;
  return { measure, search, functionNames, maxFunctions: request.maxFunctions || DEFAULT_MAX_FUNCTIONS };
}

function typeSelectionOf(request: ListTopFunctionsRequest): {
  profileTypeId: string;
  matchers: readonly Matcher[];
} {
  const selector = request.labelSelector || "{}";
  if (request.profileTypeId !== "") {
    const { profileType, matchers } = profileSelection(request.profileTypeId, selector);
    return { profileTypeId: formatProfileType(profileType), matchers };
  }
  const anyCpuTime = { name: PROFILE_TYPE_LABEL, value: CPU_TIME_PATTERN, type: MatchType.REGEX };
  return {
    profileTypeId: CPU_TIME,
    matchers: [...labelMatchers([selector], "parsing label selector"), anyCpuTime],
  };
}
