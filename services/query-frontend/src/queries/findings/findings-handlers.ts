/* Passes the requests about findings to the findings service, with the queries that it needs. */
import { create } from "@bufbuild/protobuf";
import type { FindingsCall, ReleaseKey } from "@hearth/findings/service-contract";
import {
  type AnalysisService,
  ListChangesResponseSchema,
  ListFindingsResponseSchema,
} from "@hearth/proto/hearth/v1";
import { preEncodedResponse } from "@hearth/rpc";
import { identityName } from "@hearth/tenancy";

import type { Query } from "../../implement-queries.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import type { QueryParameters } from "../../request/query-parameters.ts";
import { fetchOwnCodePrefixes } from "../functions/own-code-prefixes.ts";
import { planChanges } from "./changes-query.ts";
import { runCheck } from "./run-check.ts";

export const findingsHandlers: {
  readonly [Name in keyof QueryFrontend["findings"]]: Query<(typeof AnalysisService.method)[Name]>;
} = {
  listChanges: (frontend, request, call) =>
    preEncodedResponse(ListChangesResponseSchema, call, (format) =>
      frontend.findings.listChanges(request, format, findingsCall(frontend, call)),
    ),
  async listFindings(frontend, _, call) {
    const regressions = await frontend.findings.listFindings(findingsCall(frontend, call));
    if (regressions.length === 0) return create(ListFindingsResponseSchema);
    const task = { type: "findings" as const, regressions, nowMs: frontend.clock.nowMs() };
    return preEncodedResponse(ListFindingsResponseSchema, call, (format) =>
      frontend.merger.analysis(task, format, call),
    );
  },
  refreshFindings: (frontend, request, call) =>
    frontend.findings.refreshFindings(request, findingsCall(frontend, call)),
  acceptRelease: async (frontend, request, call) => ({
    acceptance: await frontend.findings.acceptRelease(request, findingsCall(frontend, call)),
  }),
  undoAcceptance: async (frontend, request, call) => ({
    wasAccepted: await frontend.findings.undoAcceptance(request, findingsCall(frontend, call)),
  }),
  listAcceptances: async (frontend, _, call) => ({
    acceptances: [...(await frontend.findings.listAcceptances(findingsCall(frontend, call)))],
  }),
};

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
    listsHeaps: true,
  };
  return frontend.findings.listChanges(request, "json", findingsCall(frontend, call));
}

/** Names a release in the audit log. */
export function auditTarget({ serviceName, version }: ReleaseKey): string {
  return `service=${JSON.stringify(serviceName)} version=${JSON.stringify(version)}`;
}

function findingsCall(frontend: QueryFrontend, call: QueryCall): FindingsCall {
  const { tenants, identity, signal, warnings } = call;
  return {
    tenants,
    // This is shown as who accepted a release, so prefer a user's name. The audit log has the ID.
    callerName: identity ? (identity.type === "user" && identity.name) || identityName(identity) : "",
    signal,
    warnings,
    queries: {
      fetchOwnCodePrefixes: () => fetchOwnCodePrefixes(frontend, call),
      planChanges: (request) => planChanges(frontend, request, call),
      runCheck: (due, prefixes, stop) =>
        runCheck(frontend, due, prefixes, { tenants, signal: stop, plans: call.clientQuery?.plans }),
    },
  };
}
