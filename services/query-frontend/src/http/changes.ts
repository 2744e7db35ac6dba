import { fetchChangesTask } from "../analysis/changes-task.ts";
import type { QueryCall, QueryFrontend } from "../query-frontend.ts";
import type { QueryParameters } from "./query-parameters.ts";

/** Handles `GET /api/v1/changes`, which is `ListChanges` for scripts. No parameter is required. */
export async function changes(
  frontend: QueryFrontend,
  parameters: QueryParameters,
  call: QueryCall,
): Promise<Uint8Array> {
  const nowMs = frontend.clock.nowMs();
  const request = {
    profileTypeId: parameters.get("type"),
    labelSelector: parameters.get("selector"),
    serviceName: parameters.get("service"),
    start: parameters.time("from", nowMs) ?? 0n,
    end: parameters.time("until", nowMs) ?? 0n,
  };
  return frontend.merger.analysis(await fetchChangesTask(frontend, request, call), "json", call);
}
