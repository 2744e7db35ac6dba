import type { QueryCall } from "../query-frontend.ts";
import type { CheckingFrontend } from "./check-runner.ts";
import { encodeChanges } from "./list-changes.ts";
import type { QueryParameters } from "../request/query-parameters.ts";

/** Handles `GET /api/v1/changes`, which is `ListChanges` for scripts. No parameter is required. */
export async function changes(
  frontend: CheckingFrontend,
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
    listsHeaps: true,
  };
  return encodeChanges(frontend, request, "json", call);
}
