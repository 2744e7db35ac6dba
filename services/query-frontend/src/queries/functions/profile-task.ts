import type { AnalyzeProfileRequest } from "@hearth/proto/hearth/v1";

import type { AnalysisTask } from "../../merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { optionsOf, selectionOf } from "../analysis-request.ts";
import { fetchProratedSelection } from "../usage/proration.ts";
import { fetchFunctions } from "./functions-query.ts";
import { fetchOwnCodePrefixes } from "./own-code-prefixes.ts";

/** Fetches the inputs of `AnalyzeProfile`. */
export async function fetchProfileTask(
  frontend: QueryFrontend,
  request: AnalyzeProfileRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  const asked = optionsOf(frontend, call, request.options);
  const sides = [
    await fetchProratedSelection(frontend, selectionOf(frontend, request, call), request.profileTypeId, call),
  ];
  const options = { ...asked, prefixes: await fetchOwnCodePrefixes(frontend, call) };
  return { type: "profile", data: await fetchFunctions(frontend, { ...options, sides }, call), options };
}
