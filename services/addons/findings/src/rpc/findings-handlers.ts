/* The methods of `hearth.v1.AnalysisService` and the routes that a query frontend serves for us. */
import { create, type DescMessage, type MessageShape } from "@bufbuild/protobuf";
import { functionBuffers } from "@hearth/analysis/queries";
import {
  type AcceptReleaseRequest,
  AnalysisService,
  type CompareProfilesRequest,
  type ExplainPeakRequest,
  type RefreshFindingsRequest,
} from "@hearth/proto/hearth/v1";
import { preEncodedResponse } from "@hearth/rpc";

import type { FindingsDeps } from "../checks/check-session.ts";
import type { FindingsCall } from "../findings-call.ts";
import type { ChangesRequest } from "../queries/changes-query.ts";
import { fetchComparisonTask } from "../queries/comparison-task.ts";
import { fetchPeakTask } from "../queries/peak-task.ts";
import type { ResponseOptions } from "../tasks/findings-worker.ts";
import { FINDINGS_TASKS, runTask } from "../tasks/run-task.ts";
import { acceptRelease, listAcceptances, type ReleaseKey, undoAcceptance } from "./acceptances.ts";
import { listChanges } from "./list-changes.ts";
import { listFindings } from "./list-findings.ts";
import { refreshFindings } from "./refresh-findings.ts";

/** The parameters in the URL of a route. */
interface RouteParameters {
  get(name: string): string;
  time(name: string, nowMs: number): bigint | undefined;
}

const { method } = AnalysisService;

export function findingsHandlers(findings: FindingsDeps) {
  return {
    methods: {
      compareProfiles,
      explainPeak,
      listChanges: (request: ChangesRequest, call: FindingsCall) =>
        preEncodedResponse(method.listChanges.output, call, (format) =>
          listChanges(findings, request, format, call),
        ),
      async listFindings(_: unknown, call: FindingsCall) {
        const regressions = await listFindings(findings, call);
        if (regressions.length === 0) return create(method.listFindings.output);
        const task = { regressions, nowMs: call.clock.nowMs() };
        return respond(method.listFindings.output, call, (options) =>
          runTask(call, "findings", { ...options, task }, []),
        );
      },
      refreshFindings: (request: RefreshFindingsRequest, call: FindingsCall) =>
        refreshFindings(findings, request, call),
      acceptRelease: async (request: AcceptReleaseRequest, call: FindingsCall) => ({
        acceptance: await acceptRelease(findings, request, call),
      }),
      undoAcceptance: async (request: ReleaseKey, call: FindingsCall) => ({
        wasAccepted: await undoAcceptance(findings, request, call),
      }),
      listAcceptances: async (_: unknown, call: FindingsCall) => ({
        acceptances: [...(await listAcceptances(findings, call))],
      }),
    },
    roles: {
      acceptRelease: { role: "edit", target: auditTarget },
      undoAcceptance: { role: "edit", target: auditTarget },
      refreshFindings: {
        role: "edit",
        target: ({ profileTypeIds }: RefreshFindingsRequest) => [...new Set(profileTypeIds)].join(","),
      },
    } as const,
    routes: {
      "/api/v1/changes": (parameters: RouteParameters, call: FindingsCall) =>
        changes(findings, parameters, call),
    },
  };
}

async function compareProfiles(request: CompareProfilesRequest, call: FindingsCall) {
  call.warmUp(FINDINGS_TASKS);
  const task = await fetchComparisonTask(request, call);
  const buffers = [
    ...[task.a, task.b].flatMap(({ aggregates, usage }) => [...aggregates, ...usage.reports]),
    ...(task.whole ? functionBuffers(task.whole) : []),
  ];
  return respond(method.compareProfiles.output, call, (options) =>
    runTask(call, "compare", { ...options, task }, buffers),
  );
}

async function explainPeak(request: ExplainPeakRequest, call: FindingsCall) {
  call.warmUp(FINDINGS_TASKS);
  const task = await fetchPeakTask(request, call);
  const buffers = task.inputs ? [...task.inputs.a.aggregates, ...task.inputs.b.aggregates] : [];
  return respond(method.explainPeak.output, call, (options) =>
    runTask(call, "explain", { ...options, task }, buffers),
  );
}

function respond<Desc extends DescMessage>(
  schema: Desc,
  call: FindingsCall,
  encode: (options: ResponseOptions) => Promise<Uint8Array>,
): Promise<MessageShape<Desc>> {
  const { estimate, limits } = call;
  return preEncodedResponse(schema, call, (format) =>
    encode({ format, estimate, maxBytes: limits.maxResponseBytes }),
  );
}

/** Handles `GET /api/v1/changes`, which is `ListChanges` for scripts. No parameter is required. */
async function changes(
  findings: FindingsDeps,
  parameters: RouteParameters,
  call: FindingsCall,
): Promise<Uint8Array> {
  const nowMs = call.clock.nowMs();
  const request = {
    profileTypeId: parameters.get("type"),
    labelSelector: parameters.get("selector"),
    serviceName: parameters.get("service"),
    start: parameters.time("from", nowMs) ?? 0n,
    end: parameters.time("until", nowMs) ?? 0n,
    listsHeaps: true,
  };
  return listChanges(findings, request, "json", call);
}

/** Names a release in the audit log. */
function auditTarget({ serviceName, version }: ReleaseKey): string {
  return `service=${JSON.stringify(serviceName)} version=${JSON.stringify(version)}`;
}
