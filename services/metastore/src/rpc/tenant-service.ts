import { create } from "@bufbuild/protobuf";
import { defaultIndexQuotaBytes } from "@hearth/block";
import {
  NamesState,
  DeleteTenantResponseSchema,
  GetTenantResponseSchema,
  GetTenantsResponseSchema,
  TenantService,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { type Clock, TimeSlicer } from "@hearth/runtime";
import type { DeletionRegistry } from "../leader/proposals/deletion-registry.ts";
import { visibleStats } from "../deletions/deleted-data.ts";
import type { Reader } from "../state-reader.ts";
import { indexUsage } from "../block-index/tenant-usage.ts";
import { DELETION_LIMITS } from "../deletions/deletion.ts";
import { type GapSource, incompletenessOf } from "./incompleteness.ts";

const STATES = { new: NamesState.NEW, known: NamesState.KNOWN, overgrown: NamesState.OVERGROWN };

export interface TenantServiceDeps {
  readonly reader: Reader;
  /**
   * Reads for the index quota. Pushes wait for it, so unlike `reader` it does not wait while a
   * restarted metastore restores missing deletions and blocks from the bucket
   * (`recovery/catch-up/catch-up.ts`).
   */
  readonly usageReader: Reader;
  readonly clock: Clock;
  readonly deletions: DeletionRegistry;
  readonly completeness: GapSource;
}

/**
 * Implements `TenantService`, which has methods to list tenants, get a tenant's statistics, and
 * delete all of a tenant's data.
 */
export function tenantService(deps: TenantServiceDeps): ServiceRegistration {
  return implement(TenantService, {
    async deleteTenant({ tenant, requestedBy, reason }, context) {
      const all = { tenant, matchers: [], startMs: 0, endMs: 0, requestId: "" };
      const request = { ...all, requestedBy, reason, maxInForce: DELETION_LIMITS.inForce };
      const { number } = await deps.deletions.request(request, context.signal);
      return create(DeleteTenantResponseSchema, { number: BigInt(number) });
    },
    getTenants: (_request, context) =>
      deps.reader.read(context.signal, ({ index, deletions }) =>
        create(GetTenantsResponseSchema, {
          tenants: index.tenants().filter((tenant) => visibleStats(index, deletions, tenant)),
        }),
      ),
    async getIndexUsage(request, { signal }) {
      const quotaBytes = Number(request.quotaBytes) || defaultIndexQuotaBytes();
      const query = { ...request, quotaBytes, nowMs: deps.clock.nowMs() };
      const counting = await deps.usageReader.read(signal, ({ index }) => indexUsage(index, query));
      const { usedBytes, states } = await new TimeSlicer(deps.clock).finish(counting, signal);
      return {
        usedBytes: BigInt(usedBytes),
        quotaBytes: request.quotaBytes || BigInt(quotaBytes),
        states: states.map((state) => STATES[state]),
      };
    },
    getTenant: (request, context) =>
      deps.reader.read(context.signal, ({ index, deletions }) => {
        const stats = visibleStats(index, deletions, request.tenant);
        const incompleteness = incompletenessOf(deps.completeness);
        if (!stats) return create(GetTenantResponseSchema, { incompleteness });
        return create(GetTenantResponseSchema, {
          // Clients ask this before they query, and the times that we do have can be queried.
          incompleteness: incompleteness && { ...incompleteness, isError: false },
          dataIngested: true,
          oldestProfileTimeMs: BigInt(stats.minTimeMs),
          newestProfileTimeMs: BigInt(stats.maxTimeMs),
          sizeBytes: BigInt(stats.sizeBytes),
          blockCount: BigInt(stats.blockCount),
          lastIngestTimeMs: BigInt(stats.lastIngestMs),
        });
      }),
  });
}
