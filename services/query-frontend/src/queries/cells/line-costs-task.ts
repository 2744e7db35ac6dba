import { SOURCE_LABELS, VERSION_LABELS } from "@hearth/analysis/usage";
import { InvalidArgumentError } from "@hearth/errors";
import type { GetLineCostsRequest } from "@hearth/proto/hearth/v1";

import { fetchCells } from "./cells-query.ts";
import type { AnalysisTask } from "../../merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { selectionOf } from "../functions/profile-tasks.ts";
import { fetchUsage, oneStep } from "../usage/usage-query.ts";

/** Fetches the inputs of `GetLineCosts`. The usage tells which version is the newest. */
export async function fetchLineCostsTask(
  frontend: QueryFrontend,
  request: GetLineCostsRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  const { functionName } = request;
  if (functionName === "") throw new InvalidArgumentError("function_name is required");
  const selection = selectionOf(frontend, request, call);
  const { range, matchers } = selection;
  const groupBy = [...VERSION_LABELS, ...Object.values(SOURCE_LABELS)];
  const [cells, usage] = await Promise.all([
    fetchCells(frontend, selection, { groupBy, sumsOnly: true }, call),
    fetchUsage(frontend, { range, matchers, grid: oneStep(range), groupBy: VERSION_LABELS }, call),
  ]);
  return { type: "line-costs", cells, usage, functionName };
}
