import { create } from "@bufbuild/protobuf";
import type { AnalysisOptions } from "@hearth/analysis";
import { InvalidArgumentError } from "@hearth/errors";
import { formatProfileType } from "@hearth/labels";
import {
  AnalysisOptionsSchema,
  type AnalyzeProfileRequest,
  type CompareProfilesRequest,
  type GetLabelTotalsRequest,
  type SampleFilter,
} from "@hearth/proto/hearth/v1";
import { allowedMaxNodes } from "@hearth/tenant-config/limits";

import type { AnalysisTask, ComparedParts } from "../merge/analysis-task.ts";
import { fetchTrees } from "../fetch/tree-query.ts";
import type { QueryCall, QueryFrontend } from "../query-frontend.ts";
import { type FilteredSelection, filteredSelection, profilesOf } from "../request/sample-filter.ts";
import {
  labelMatchers,
  NOT_STRIPPED,
  parseProfileType,
  PROFILE_TYPE_LABEL,
  profileSelection,
} from "../request/selectors.ts";
import type { RequestedTimes, QueryRange } from "../request/time-range.ts";
import { fetchOwnCodePrefixes } from "./own-code-prefixes.ts";
import { fetchUsage, halfOpenRange } from "./usage-query.ts";

const DEFAULT_MAX_ROWS = 2000;
const DEFAULT_MAX_VALUES = 100;
const MAX_VALUES = 10_000;
/**
 * Limits the cost of a search. With a crafted search text, the work at every position of every
 * function name grows with the length of that text.
 */
const MAX_SEARCH_LENGTH = 1024;

interface Selection extends FilteredSelection {
  readonly range: QueryRange | undefined;
}

/** Fetches the inputs of `AnalyzeProfile`. */
export async function fetchProfileTask(
  frontend: QueryFrontend,
  request: AnalyzeProfileRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  const options = optionsOf(frontend, call, request.options);
  const [trees, prefixes] = await Promise.all([
    fetchWholeTrees(frontend, selectionOf(frontend, request, call), call),
    fetchOwnCodePrefixes(frontend, call),
  ]);
  return { type: "profile", trees, options: { ...options, prefixes } };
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
  const options = optionsOf(frontend, call, request.options);
  const selectionA = selectionOf(frontend, { ...request.a, profileTypeId, filter }, call);
  const selectionB = selectionOf(frontend, { ...request.b, profileTypeId, filter }, call);
  const [a, b, prefixes] = await Promise.all([
    fetchSide(frontend, selectionA, call),
    fetchSide(frontend, selectionB, call),
    fetchOwnCodePrefixes(frontend, call),
  ]);
  return { type: "comparison", profileTypeId, a, b, options: { ...options, prefixes } };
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

function selectionOf(
  frontend: QueryFrontend,
  request: RequestedTimes & {
    readonly profileTypeId: string;
    readonly labelSelector: string;
    readonly filter?: SampleFilter | undefined;
  },
  call: QueryCall,
): Selection {
  const { matchers } = profileSelection(request.profileTypeId, request.labelSelector || "{}");
  return { range: halfOpenRange(frontend, request, call), ...filteredSelection(matchers, request.filter) };
}

function optionsOf(
  frontend: QueryFrontend,
  call: QueryCall,
  options = create(AnalysisOptionsSchema),
): AnalysisOptions {
  if (options.search.length > MAX_SEARCH_LENGTH) {
    throw new InvalidArgumentError(
      `options.search is too long: length=${options.search.length} limit=${MAX_SEARCH_LENGTH} (not configurable); search for a part of the name`,
    );
  }
  return {
    ...options,
    maxNodes: allowedMaxNodes(BigInt(options.maxNodes), frontend.limitsFor(call.tenants)),
    maxRows: Math.max(0, options.maxRows || DEFAULT_MAX_ROWS),
  };
}

/** Fetches trees with a node limit of 0, because truncated trees would give wrong totals. */
async function fetchWholeTrees(
  frontend: QueryFrontend,
  { range, matchers, selector }: Selection,
  call: QueryCall,
): Promise<Uint8Array[]> {
  return range ? fetchTrees(frontend, { range, matchers, selector: selector ?? {}, maxNodes: 0 }, call) : [];
}

/**
 * Fetches the trees and the usage for one side of a comparison. The usage needs the rows of
 * individual profiles, so combining both in one query would stop the trees from using rollups.
 */
async function fetchSide(
  frontend: QueryFrontend,
  selection: Selection,
  call: QueryCall,
): Promise<ComparedParts> {
  const [trees, usage] = await Promise.all([
    fetchWholeTrees(frontend, selection, call),
    fetchUsage(
      frontend,
      {
        ...selection,
        matchers: [...selection.matchers, NOT_STRIPPED],
        selector: profilesOf(selection.selector),
      },
      call,
    ),
  ]);
  return { trees, usage };
}
