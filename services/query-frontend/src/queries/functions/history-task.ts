import type { HistoryTimes } from "@hearth/analysis";
import { mergeUsage, stepFor } from "@hearth/analysis/usage";
import { InvalidArgumentError } from "@hearth/errors";
import type { GetFunctionHistoryRequest } from "@hearth/proto/hearth/v1";

import { PPROF_SECTIONS } from "../../execute/planned-blocks.ts";
import { fetchCells } from "../cells/cells-query.ts";
import type { AnalysisTask } from "../../merge/analysis-task.ts";
import { decodeUsage } from "../usage/decode-usage.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { checkPointCount } from "../../request/query-step.ts";
import {
  type FilteredSelection,
  filteredSelection,
  functionNames,
  profilesOf,
} from "../../request/sample-filter.ts";
import { NOT_STRIPPED, profileSelection } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";
import { fetchOwnCodePrefixes } from "./own-code-prefixes.ts";
import { fetchUsage, halfOpenRange } from "../usage/usage-query.ts";

const DEFAULT_TOP_FUNCTIONS = 7;
const MAX_TOP_FUNCTIONS = 100;

interface Selection extends FilteredSelection {
  readonly range: QueryRange | undefined;
}

/** Fetches the inputs of `GetFunctionHistory`. */
export async function fetchHistoryTask(
  frontend: QueryFrontend,
  request: GetFunctionHistoryRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  const { profileTypeId, maxFunctions } = request;
  const names = functionNames("function_names", request.functionNames);
  if (maxFunctions > MAX_TOP_FUNCTIONS)
    throw new InvalidArgumentError(`max_functions must be at most ${MAX_TOP_FUNCTIONS}: got ${maxFunctions}`);
  const stepMs = Number(request.stepMs);
  if (stepMs < 0 || !Number.isSafeInteger(stepMs))
    throw new InvalidArgumentError(`step_ms must be between 0 and 2^53 - 1: got ${request.stepMs}`);
  const { matchers } = profileSelection(profileTypeId, request.labelSelector || "{}");
  const selection = {
    range: halfOpenRange(frontend, request, call),
    ...filteredSelection(matchers, request.filter),
  };
  const times = await fetchTimes(frontend, selection, stepMs, call);
  if (names.length > 0) {
    const reports = await fetchFunctionSums(frontend, selection, { names, times }, call);
    return { type: "history", profileTypeId, times, names, reports };
  }
  const [cells, prefixes] = await Promise.all([
    fetchCells(frontend, selection, { stepMs: times.grid.stepMs }, call),
    fetchOwnCodePrefixes(frontend, call),
  ]);
  const count = maxFunctions || DEFAULT_TOP_FUNCTIONS;
  return { type: "top-history", profileTypeId, times, count, prefixes, cells };
}

/** Measures when profiles were recorded, and lays out steps like those of the UI's chart. */
async function fetchTimes(
  frontend: QueryFrontend,
  { range, matchers, selector }: Selection,
  wantedStepMs: number,
  call: QueryCall,
): Promise<HistoryTimes> {
  const [startMs, endMs] = range ? [range.startMs, range.endMs + 1] : [0, 0];
  // With a single step, the reports are small enough to decode on the main thread.
  const whole = { startMs, stepMs: endMs - startMs, stepCount: 1 };
  const query = { range, grid: whole, matchers: [...matchers, NOT_STRIPPED], selector: profilesOf(selector) };
  const { groups } = decodeUsage(await fetchUsage(frontend, query, call));
  const { firstMs, lastMs, intervalMs } = mergeUsage(groups, whole);
  const stepMs = wantedStepMs || stepFor(endMs - startMs, intervalMs);
  if (range) checkPointCount(range, stepMs, frontend.settings.maxPointsPerSeries);
  const [first, end] = [Math.floor(startMs / stepMs), Math.ceil(endMs / stepMs)];
  const grid = { startMs: first * stepMs, stepMs, stepCount: end - first };
  return { grid, startMs, endMs, intervalMs, coveredMs: lastMs + intervalMs - firstMs };
}

/** Fetches encoded `TimeSeriesReport` messages, in which bucket `i` is step `i` of the grid. */
async function fetchFunctionSums(
  frontend: QueryFrontend,
  { range, matchers, selector }: Selection,
  { names, times: { grid } }: { names: string[]; times: HistoryTimes },
  call: QueryCall,
): Promise<Uint8Array[]> {
  if (!range) return [];
  const query = {
    originMs: BigInt(grid.startMs + grid.stepMs - 1),
    stepMs: BigInt(grid.stepMs),
    selector: selector ?? {},
    functions: names,
  };
  const reports = await frontend.executor.run(
    { tenants: call.tenants, range, matchers: [...matchers, NOT_STRIPPED], sections: PPROF_SECTIONS },
    { case: "timeSeries", value: query },
    call,
  );
  return reports.flatMap(({ report }) => (report.case === "timeSeries" ? [report.value] : []));
}
