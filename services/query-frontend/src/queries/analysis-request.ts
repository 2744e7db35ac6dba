/* What the methods of `AnalysisService` have in common: fields of requests, and how they run. */
import { create, type DescMessage, type MessageShape } from "@bufbuild/protobuf";
import type { AnalysisOptions } from "@hearth/analysis";
import type { RequestedSelection, SampleSelection } from "@hearth/analysis/queries";
import { InvalidArgumentError } from "@hearth/errors";
import { allowedMaxNodes } from "@hearth/limits";
import { AnalysisOptionsSchema } from "@hearth/proto/hearth/v1";
import { preEncodedResponse } from "@hearth/rpc";

import type { AnalysisTask } from "../merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "../query-frontend.ts";
import { filteredSelection } from "../request/sample-filter.ts";
import { profileSelection } from "../request/selectors.ts";
import { halfOpenRange } from "./usage/usage-query.ts";

const DEFAULT_MAX_ROWS = 2000;
/**
 * Limits the cost of a search. With a crafted search text, the work at every position of every
 * function name grows with the length of that text.
 */
const MAX_SEARCH_LENGTH = 1024;

/** @throws {InvalidArgumentError} if the search text is too long. */
export function checkSearch(field: string, search: string): string {
  if (search.length <= MAX_SEARCH_LENGTH) return search;
  throw new InvalidArgumentError(
    `${field} is too long: length=${search.length} limit=${MAX_SEARCH_LENGTH} (not configurable); search for a part of the name`,
  );
}

export function selectionOf(
  frontend: QueryFrontend,
  request: RequestedSelection,
  call: QueryCall,
): SampleSelection {
  const { matchers } = profileSelection(request.profileTypeId, request.labelSelector || "{}");
  return { range: halfOpenRange(frontend, request, call), ...filteredSelection(matchers, request.filter) };
}

export function optionsOf(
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

/** Returns a query that fetches the input of an analysis, and analyzes it in a worker thread. */
export function analysisQuery<Input extends DescMessage, Output extends DescMessage>(
  { output }: { readonly input: Input; readonly output: Output },
  fetchTask: (
    frontend: QueryFrontend,
    request: MessageShape<Input>,
    call: QueryCall,
  ) => Promise<AnalysisTask>,
): (frontend: QueryFrontend, request: MessageShape<Input>, call: QueryCall) => Promise<MessageShape<Output>> {
  return async (frontend, request, call) => {
    frontend.merger.warmUpAnalysis();
    const task = { ...(await fetchTask(frontend, request, call)), estimate: call.clientQuery?.estimate };
    return preEncodedResponse(output, call, (format) => frontend.merger.analysis(task, format, call));
  };
}
