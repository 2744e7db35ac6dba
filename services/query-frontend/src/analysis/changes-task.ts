import { type TimeGrid, VERSION_LABELS } from "@hearth/analysis/usage";
import type { ListChangesRequest } from "@hearth/proto/hearth/v1";

import type { AnalysisTask } from "../merge/analysis-task.ts";
import type { MergeCall } from "../merge/merger.ts";
import type { QueryFrontend } from "../query-frontend.ts";
import { profileSelection, SERVICE_NAME_LABEL } from "../request/selectors.ts";
import { fetchUsage, halfOpenRange } from "./usage-query.ts";

export type ChangesRequest = Partial<Omit<ListChangesRequest, "$typeName" | "$unknown">>;

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const MINUTE_MS = 60_000;
const DEFAULT_PERIOD_MS = 180 * MINUTE_MS;
const MAX_PERIOD_STEPS = 360;
const STEP_MINUTES = [1, 2, 4, 10, 30];

/**
 * Fetches the inputs of `ListChanges`, which cover the requested period and the history before it.
 * The query length limit applies to the period and to the history separately. For a short period,
 * we fetch as much data as for the default period, so that zooming in does not alter the reported
 * events.
 */
export async function fetchChangesTask(
  frontend: QueryFrontend,
  request: ChangesRequest,
  call: MergeCall,
): Promise<AnalysisTask> {
  const { maxQueryLengthMs, maxQueryLookbackMs } = frontend.limitsFor(call.tenants);
  const nowMs = frontend.clock.nowMs();
  const profileTypeId = request.profileTypeId || CPU;
  const { matchers } = profileSelection(profileTypeId, request.labelSelector || "{}");
  const defaultPeriodMs = Math.min(DEFAULT_PERIOD_MS, maxQueryLengthMs || Infinity);
  const end = request.end || BigInt(nowMs);
  const period = halfOpenRange(
    frontend,
    { start: request.start || end - BigInt(defaultPeriodMs), end },
    call,
  );
  const { grid, periodSteps } = planGrid(period ?? { startMs: nowMs, endMs: nowMs }, defaultPeriodMs);
  const oldestMs = maxQueryLookbackMs > 0 ? nowMs - maxQueryLookbackMs : -Number.MAX_SAFE_INTEGER;
  const range = period && { ...period, startMs: Math.max(grid.startMs, oldestMs) };
  const usage = await fetchUsage(
    frontend,
    { range, matchers, grid, groupBy: [SERVICE_NAME_LABEL, ...VERSION_LABELS] },
    call,
  );
  const { serviceName = "", includePoints = false, maxServices = 0 } = request;
  return {
    type: "changes",
    profileTypeId,
    usage,
    options: { periodSteps, serviceName, includePoints, maxServices },
  };
}

/**
 * Chooses the time steps. They start at multiples of the step length, so that an event's reported
 * values stay the same when the query is repeated later.
 */
function planGrid(
  { startMs, endMs }: { startMs: number; endMs: number },
  minPeriodMs: number,
): { grid: TimeGrid; periodSteps: number } {
  const lengthMs = endMs + 1 - startMs;
  const minMinutes = lengthMs / MAX_PERIOD_STEPS / MINUTE_MS;
  const stepMs =
    MINUTE_MS * (STEP_MINUTES.find((minutes) => minutes >= minMinutes) ?? 60 * Math.ceil(minMinutes / 60));
  const periodSteps = Math.ceil(lengthMs / stepMs);
  const stepCount = 2 * Math.max(periodSteps, Math.ceil(minPeriodMs / stepMs));
  return {
    grid: { startMs: (Math.floor(endMs / stepMs) + 1 - stepCount) * stepMs, stepMs, stepCount },
    periodSteps,
  };
}
