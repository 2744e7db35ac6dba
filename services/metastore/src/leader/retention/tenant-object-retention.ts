import { tenantDeletedMs } from "@hearth/block/deletions";
import { parseTenantObjectKey, TENANTS_PREFIX } from "@hearth/object-store";
import { isDeletedObject, removeOutdatedQueries, sweepFindings } from "@hearth/tenant-store";
import type { DebugInfoRetentionDeps } from "./debug-info-retention.ts";

const SWEEP_INTERVAL_MS = 24 * 3_600_000;

export interface TenantObjectRetentionDeps extends Omit<DebugInfoRetentionDeps, "onRemoved"> {
  /** Returns a number that changes whenever a deletion is requested. */
  readonly lastDeletionNumber: () => number;
}

/**
 * Removes expired ad hoc profiles, everything that a deleted tenant has below `tenants/`, and the
 * stored findings and asynchronous query results that may stem from deleted profiles. The
 * leader sweeps only once a day and after each new deletion, so that an idle server sends few
 * requests to the bucket.
 */
export async function expireTenantObjectsUntil(
  deps: TenantObjectRetentionDeps,
  cleanupIntervalMs: number,
  stop: AbortSignal,
): Promise<void> {
  let last = { atMs: -Infinity, deletionNumber: 0 };
  for (;;) {
    await deps.clock.sleep(cleanupIntervalMs, stop);
    const now = { atMs: deps.clock.monotonicMs(), deletionNumber: deps.lastDeletionNumber() };
    const isDue = now.deletionNumber !== last.deletionNumber || now.atMs - last.atMs >= SWEEP_INTERVAL_MS;
    if (!isDue || !(await deps.mayCleanUp(stop))) continue;
    try {
      await sweep(deps, stop);
      if (now.deletionNumber !== last.deletionNumber)
        await removeOutdatedQueries(deps.objectStore, deps.deletionsOf, stop);
      last = now;
    } catch (error) {
      if (stop.aborted) throw error;
      deps.logger.warn("removing old settings, ad hoc profiles or query results failed; will retry", {
        error,
      });
    }
  }
}

async function sweep(
  { objectStore, cutoffs, deletionsOf }: TenantObjectRetentionDeps,

  signal: AbortSignal,
): Promise<void> {
  const findingCutoffs = new Map<string, number>();
  for await (const entry of objectStore.list(TENANTS_PREFIX, {}, signal)) {
    const parsed = entry.type === "object" ? parseTenantObjectKey(entry.key) : undefined;
    if (entry.type !== "object" || parsed === undefined) continue;
    const { tenant, folder } = parsed;
    const cutoffMs = cutoffs.beforeMs("retention_period", tenant);
    if (folder === "findings") {
      findingCutoffs.set(tenant, cutoffMs);
      continue;
    }
    const deletedMs = tenantDeletedMs(deletionsOf(tenant));
    if (
      (folder === "ad-hoc" && entry.modifiedUnixMs < cutoffMs) ||
      (await isDeletedObject(objectStore, { ...entry, folder }, deletedMs, signal))
    )
      await objectStore.delete(entry.key, signal);
  }
  for (const [tenant, cutoffMs] of findingCutoffs)
    await sweepFindings(
      objectStore,
      { tenant, cutoffMs, deletions: deletionsOf(tenant), nowMs: cutoffs.beforeMs("clock") },
      signal,
    );
}
