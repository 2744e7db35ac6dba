import { combineQueryLimits, type LimitsSource } from "@hearth/limits";
import { metastoreClients } from "@hearth/rpc/clients";
import { TenantApiService } from "@hearth/tenant-api";
import type { Threads } from "@hearth/worker-pool";
import type { ProcessContext } from "../process-context.ts";
import { internalComponent, type Component } from "./component.ts";

/** Starts the tenant API, which shares the query frontend's `threads`. */
export async function startTenantApi(
  context: ProcessContext,
  limits: LimitsSource,
  threads: Threads,
): Promise<Component> {
  const { addresses, queryFrontend, vcs } = context.settings;
  const { deletions } = metastoreClients(await context.transportTo("metastore", addresses.metastore));
  const { services, operatorServices } = new TenantApiService({
    ...context.shared,
    vcs,
    threads,
    deletions: {
      requestDeletion: (request, signal) => deletions.requestDeletion(request, { signal }),
      listDeletions: (request, signal) => deletions.listDeletions(request, { signal }),
    },
    tenantSettings: context.tenantSettings,
    tenantDeletions: context.tenantDeletions,
    openObjectStore: () => context.openObjectStore(),
    maxResponseBytes: queryFrontend.maxResponseBytes,
    queryLimitsOf: (tenant) => combineQueryLimits([limits.limitsFor(tenant)]),
    staticRulesOf: (tenant) => limits.limitsFor(tenant).recordingRules,
    maxRulesOf: (tenant) => limits.limitsFor(tenant).maxRecordingRules,
    adHocUploadsPerMinuteOf: (tenant) => limits.limitsFor(tenant).adHocUploadsPerMinute,
  });
  return { ...internalComponent(), publicServices: services, operatorServices };
}
