import { tenantDeletedMs } from "@hearth/block/deletions";
import { parseTenantObjectKey, TENANTS_PREFIX } from "@hearth/object-store";
import { isDeletedObject, removeOutdatedQueries, sweepFindings } from "@hearth/tenant-store";
import { readCutoffs } from "./cutoff-record.ts";
import type { DebugInfoRetentionDeps } from "./debug-info-retention.ts";
import { wantedCutoffs } from "./retention.ts";

const SWEEP_INTERVAL_MS = 24 * 3_600_000;

export interface TenantObjectRetentionDeps extends Omit<DebugInfoRetentionDeps, "onRemoved"> {
  /** Returns a number that changes whenever a deletion is requested. */
  readonly lastDeletionNumber: () => number;
}

/**
 * Removes expired ad hoc profiles, everything that a deleted tenant has below `tenants/`, and the
 * findings and asynchronous results that may stem from deleted profiles. The leader sweeps only
 * once a day and after each new deletion, so that an idle server sends few requests to the bucket.
 */
export async function expireTenantObjectsUntil(
  deps: TenantObjectRetentionDeps,
  { cleanupIntervalMs, cleanupGraceMs }: { cleanupIntervalMs: number; cleanupGraceMs: number },
  stop: AbortSignal,
): Promise<void> {
  let last = { atMs: -Infinity, deletionNumber: 0 };
  for (;;) {
    await deps.clock.sleep(cleanupIntervalMs, stop);
    const now = { atMs: deps.clock.monotonicMs(), deletionNumber: deps.lastDeletionNumber() };
    const isDue = now.deletionNumber !== last.deletionNumber || now.atMs - last.atMs >= SWEEP_INTERVAL_MS;
    if (!isDue || !(await deps.mayCleanUp(stop))) continue;
    try {
      await sweep(deps, cleanupGraceMs, stop);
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
  { objectStore, clock, retentionMsOf, deletionsOf }: TenantObjectRetentionDeps,
  graceMs: number,
  signal: AbortSignal,
): Promise<void> {
  const applied = await readCutoffs(objectStore, signal);
  const findingCutoffs = new Map<string, number>();
  for await (const entry of objectStore.list(TENANTS_PREFIX, {}, signal)) {
    const parsed = entry.type === "object" ? parseTenantObjectKey(entry.key) : undefined;
    if (entry.type !== "object" || parsed === undefined) continue;
    const { tenant, folder } = parsed;
    const wantedMs =
      wantedCutoffs([tenant], { nowMs: clock.nowMs(), graceMs, retentionMsOf }).get(tenant) ?? 0;
    // Ad hoc files must not expire before stored profiles do. When the retention cutoff jumps
    // ahead, it takes effect only a day later, so we also respect the cutoff that was really
    // applied.
    const cutoffMs = Math.min(wantedMs, applied?.get(tenant)?.cutoffMs ?? wantedMs);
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
      { tenant, cutoffMs, deletions: deletionsOf(tenant), nowMs: clock.nowMs() },
      signal,
    );
}
