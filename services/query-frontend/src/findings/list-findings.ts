import { InvalidArgumentError } from "@hearth/errors";
import {
  type ListFindingsRequest,
  type ListFindingsResponse,
  ListFindingsResponseSchema,
} from "@hearth/proto/hearth/v1";
import { create } from "@bufbuild/protobuf";
import { writtenResponse } from "@hearth/rpc";

import type { KnownRegression } from "../merge/findings/findings-task.ts";
import type { QueryCall } from "../query-frontend.ts";
import type { CheckingFrontend } from "./check-runner.ts";

const MAX_TENANTS = 20;

/** Lists the stored regressions of all queried tenants. */
export async function listFindings(
  frontend: CheckingFrontend,
  _: ListFindingsRequest,
  call: QueryCall,
): Promise<ListFindingsResponse> {
  if (call.tenants.length > MAX_TENANTS) {
    throw new InvalidArgumentError(
      `too many tenants to list findings for: count=${call.tenants.length} limit=${MAX_TENANTS} (not configurable)`,
    );
  }
  const { store, acceptances } = frontend.checks.deps;
  const regressions: KnownRegression[] = [];
  for (const tenant of call.tenants) {
    const entries = (await store.read(tenant, call.signal)).filter(({ id }) => id.startsWith("regression "));
    if (entries.length === 0) continue;
    const accepted = Map.groupBy(
      await acceptances.list(tenant, call.signal),
      ({ serviceName }) => serviceName,
    );
    regressions.push(
      ...entries.map((entry) => ({ ...entry, acceptances: accepted.get(entry.serviceName) ?? [] })),
    );
  }
  if (regressions.length === 0) return create(ListFindingsResponseSchema);
  const task = { type: "findings" as const, regressions, nowMs: frontend.clock.nowMs() };
  return writtenResponse(ListFindingsResponseSchema, call, (format) =>
    frontend.merger.analysis(task, format, call),
  );
}
