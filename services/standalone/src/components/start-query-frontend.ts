import { createClient } from "@connectrpc/connect";
import { FindingsService } from "@hearth/findings-service";
import { combineQueryLimits, type LimitsSource } from "@hearth/limits";
import { CompactionAdminService } from "@hearth/proto/hearth/metastore/v1";
import { QueryBackendService as QueryBackendRpc } from "@hearth/proto/hearth/query/v1";
import type { QueryBackendService } from "@hearth/query-backend";
import { QueryFrontendService } from "@hearth/query-frontend";
import { metastoreClients, queryBackendClient } from "@hearth/rpc/clients";
import { componentCheck } from "@hearth/server";
import { TenantApiService } from "@hearth/tenant-api";
import type { Threads } from "@hearth/worker-pool";

import type { ProcessContext } from "../process-context.ts";
import type { Component } from "./component.ts";
import { startConsole } from "./start-console.ts";

const QUERY_BACKEND = {
  name: "query backend",
  service: QueryBackendRpc,
  flag: "-query-backend.address",
};

/**
 * Starts the query frontend and the services that run with it: findings (comparisons, peaks and
 * checks for regressions), the tenant API, and the console (status APIs and operator pages).
 */
export async function startQueryFrontend(
  context: ProcessContext,
  limits: LimitsSource,
  ownBackend: QueryBackendService | undefined,
): Promise<Component[]> {
  const { addresses, queryFrontend } = context.settings;
  const transport = await context.transportTo("metastore", addresses.metastore);
  const metastore = metastoreClients(transport);
  const admin = createClient(CompactionAdminService, transport);
  const pool = context.runs("query-backend") ? undefined : await context.openPool(addresses.queryBackend);
  const backend = queryBackendClient(pool ?? context.inProcess());
  const findings = new FindingsService(
    { ...context.settings.findings, queryTimeoutMs: queryFrontend.queryTimeoutMs },
    {
      ...context.shared,
      tenantDeletions: context.tenantDeletions,
      openObjectStore: () => context.openObjectStore(),
      logger: context.logger.child("findings"),
    },
  );
  const frontend = new QueryFrontendService(queryFrontend, {
    ...context.shared,
    metadata: {
      queryMetadata: (request, signal) => metastore.metadataQuery.queryMetadata(request, { signal }),
      queryMetadataLabels: (request, signal) =>
        metastore.metadataQuery.queryMetadataLabels(request, { signal }),
      getBlocks: (request, signal) => metastore.index.getBlocks(request, { signal }),
      getTenant: (request, signal) => metastore.tenants.getTenant(request, { signal }),
    },
    addon: findings.handlers,
    tenantDeletions: context.tenantDeletions,
    backend: { invoke: (request, signal) => backend.invoke(request, { signal }) },
    queryThreads: ownBackend?.threads,
    openBucket: () => context.openObjectStore(),
    discardBlock: (id, signal) => admin.releaseBlocks({ blocks: [id], discard: true }, { signal }),
    discardIndex: (build, id, signal) => context.debugInfo.discardIndex(build, id, signal),
    debugInfoState: (build, signal) => context.debugInfo.state(build, signal),
    tenantSetting: (tenant, name, signal) => context.tenantSettings.cachedValue(tenant, name, signal),
    limitsFor: (tenants) => combineQueryLimits(tenants.map((tenant) => limits.limitsFor(tenant))),
    logger: context.logger.child("query-frontend"),
  });
  context.resources.use(frontend);
  context.resources.use(findings);
  frontend.start();
  if (ownBackend && context.settings.queryBackend.warmUp) {
    frontend.warmUp({
      tenants: async (signal) => (await metastore.tenants.getTenants({}, { signal })).tenants,
      startThread: () => ownBackend.startThread(),
      logger: context.logger.child("query-frontend"),
    });
  }
  const component: Component = {
    publicServices: frontend.services,
    routes: [(app) => frontend.registerRoutes(app)],
    checks: pool ? [componentCheck(pool, { ...QUERY_BACKEND, address: addresses.queryBackend })] : [],
  };
  return [
    component,
    await startTenantApi(context, limits, frontend.threads),
    await startConsole(context, { limits, corruptBlocks: () => frontend.corruptBlocks() }),
  ];
}

/** Starts the tenant API, which shares the query frontend's `threads`. */
async function startTenantApi(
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
  return { publicServices: services, operatorServices };
}
