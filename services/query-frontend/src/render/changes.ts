import { fetchChangesTask } from "../analysis/changes-task.ts";
import type { QueryCall, QueryFrontend } from "../query-frontend.ts";
import { timesOf } from "./render.ts";

/** Handles `GET /api/v1/changes`, which is `ListChanges` for scripts. No parameter is required. */
export async function changes(
  frontend: QueryFrontend,
  parameters: URLSearchParams,
  call: QueryCall,
): Promise<Uint8Array> {
  const { start, end } = timesOf(parameters, { from: "from", until: "until" }, frontend.clock.nowMs());
  const request = {
    profileTypeId: parameters.get("type") ?? "",
    labelSelector: parameters.get("selector") ?? "",
    serviceName: parameters.get("service") ?? "",
    start: parameters.get("from") ? start : 0n,
    end,
  };
  return frontend.merger.analysis(await fetchChangesTask(frontend, request, call), "json", call);
}
