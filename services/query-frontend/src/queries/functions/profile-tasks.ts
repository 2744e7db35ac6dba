import { create, type JsonValue, toJson } from "@bufbuild/protobuf";
import type { AnalysisOptions } from "@hearth/analysis";
import { VERSION_LABELS } from "@hearth/analysis/usage";
import { InvalidArgumentError } from "@hearth/errors";
import { formatProfileType } from "@hearth/labels";
import { allowedMaxNodes } from "@hearth/limits";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import {
  AnalysisOptionsSchema,
  type AnalyzeProfileRequest,
  type ComparedSelection,
  ComparedSelectionSchema,
  type CompareProfilesRequest,
  type GetLabelTotalsRequest,
  type SampleFilter,
} from "@hearth/proto/hearth/v1";

import type { AnalysisTask } from "../../merge/analysis-task.ts";
import type { CellSelection } from "../cells/cells-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { filteredSelection } from "../../request/sample-filter.ts";
import {
  labelMatchers,
  type Matcher,
  parseProfileType,
  PROFILE_TYPE_LABEL,
  profileSelection,
} from "../../request/selectors.ts";
import type { RequestedTimes } from "../../request/time-range.ts";
import { fetchComparison } from "../cells/comparison-query.ts";
import { fetchFunctions } from "./functions-query.ts";
import { fetchOwnCodePrefixes } from "./own-code-prefixes.ts";
import { fetchUsage, halfOpenRange } from "../usage/usage-query.ts";

const DEFAULT_MAX_ROWS = 2000;
const DEFAULT_MAX_VALUES = 100;
const MAX_VALUES = 10_000;
/**
 * Limits the cost of a search. With a crafted search text, the work at every position of every
 * function name grows with the length of that text.
 */
const MAX_SEARCH_LENGTH = 1024;

/** Fetches the inputs of `AnalyzeProfile`. */
export async function fetchProfileTask(
  frontend: QueryFrontend,
  request: AnalyzeProfileRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  const asked = optionsOf(frontend, call, request.options);
  const sides = [selectionOf(frontend, request, call)];
  const options = { ...asked, prefixes: await fetchOwnCodePrefixes(frontend, call) };
  return { type: "profile", data: await fetchFunctions(frontend, { ...options, sides }, call), options };
}

/** Fetches the inputs of `CompareProfiles`. The query limits apply to each side separately. */
export async function fetchComparisonTask(
  frontend: QueryFrontend,
  request: CompareProfilesRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  if (!request.a || !request.b) {
    throw new InvalidArgumentError(
      'a comparison needs two sides: set "a" and "b", each with labelSelector, start and end',
    );
  }
  const { profileTypeId, filter } = request;
  const asked = optionsOf(frontend, call, request.options);
  const a = selectionOf(frontend, { ...request.a, profileTypeId, filter }, call);
  const b = selectionOf(frontend, { ...request.b, profileTypeId, filter }, call);
  const options = { ...asked, prefixes: await fetchOwnCodePrefixes(frontend, call) };
  const inputs = await fetchComparison(frontend, { profileTypeId, a, b, options }, call);
  const selections = { a: selectionJson(request.a), b: selectionJson(request.b) };
  const version = newVersionOf(a.matchers, b.matchers);
  return { type: "comparison", ...inputs, selections, options: { ...options, version } };
}

function selectionJson(selection: ComparedSelection): JsonValue {
  return toJson(ComparedSelectionSchema, selection);
}

/** Returns the version that side B selects, if side A selects another one. */
function newVersionOf(a: readonly Matcher[], b: readonly Matcher[]): string | undefined {
  const isVersion = ({ name = "", type }: Matcher): boolean =>
    type === MatchType.EQUAL && VERSION_LABELS.some((label) => label === name);
  const [before, after] = [a.find(isVersion)?.value, b.find(isVersion)?.value];
  return before !== undefined && before !== after ? after : undefined;
}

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
  const usage = await fetchUsage(frontend, query, call);
  return { type: "label-totals", profileTypeId, usage, maxValues: request.maxValues || DEFAULT_MAX_VALUES };
}

/** @throws {InvalidArgumentError} if the search text is too long. */
export function checkSearch(field: string, search: string): string {
  if (search.length <= MAX_SEARCH_LENGTH) return search;
  throw new InvalidArgumentError(
    `${field} is too long: length=${search.length} limit=${MAX_SEARCH_LENGTH} (not configurable); search for a part of the name`,
  );
}

export function selectionOf(
  frontend: QueryFrontend,
  request: RequestedTimes & {
    readonly profileTypeId: string;
    readonly labelSelector: string;
    readonly filter?: SampleFilter | undefined;
  },
  call: QueryCall,
): CellSelection {
  const { matchers } = profileSelection(request.profileTypeId, request.labelSelector || "{}");
  return { range: halfOpenRange(frontend, request, call), ...filteredSelection(matchers, request.filter) };
}

function optionsOf(
  frontend: QueryFrontend,
  call: QueryCall,
  options = create(AnalysisOptionsSchema),
): AnalysisOptions {
  checkSearch("options.search", options.search);
  return {
    ...options,
    maxNodes: allowedMaxNodes(BigInt(options.maxNodes), frontend.limitsFor(call.tenants)),
    maxRows: Math.max(0, options.maxRows || DEFAULT_MAX_ROWS),
  };
}
