import { tenantDeletedMs, type DeletionInForce } from "@hearth/block/deletions";
import type { ObjectStore } from "@hearth/object-store";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { sweepTenant, tenantsWithDebugInfo, usePrecisionMs } from "@hearth/tenant-store/debug-files";
import type { Cutoffs } from "./cutoffs.ts";

export interface DebugInfoRetentionDeps {
  readonly objectStore: ObjectStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly retentionMsOf: (tenant: string) => number;
  readonly cutoffs: Pick<Cutoffs, "beforeMs">;
  readonly deletionsOf: (tenant: string) => readonly DeletionInForce[];
  /** Returns whether this node is the leader and the metastore still owns the bucket. */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
  readonly onRemoved: (reason: string, sizeBytes: number) => void;
}

/** When a tenant was last swept, and which deletion that sweep applied. */
interface LastSweep {
  readonly atMs: number;
  readonly deletedBeforeMs: number;
}

/**
 * Removes expired, deleted and abandoned debug information while this node is the leader. Each
 * round lists the tenants, but a tenant's files are normally listed only once a day.
 */
export async function expireDebugInfoUntil(
  deps: DebugInfoRetentionDeps,
  cleanupIntervalMs: number,
  stop: AbortSignal,
): Promise<void> {
  const { clock, logger, objectStore } = deps;
  const warn = (error: unknown): undefined => {
    if (stop.aborted) throw error;
    logger.warn("removing old debug information failed; will retry", { error });
  };
  let sweeps = new Map<string, LastSweep | undefined>();
  for (;;) {
    await clock.sleep(cleanupIntervalMs, stop);
    if (!(await deps.mayCleanUp(stop))) continue;
    const before = sweeps;
    sweeps = new Map();
    for (const tenant of (await tenantsWithDebugInfo(objectStore, stop).catch(warn)) ?? []) {
      sweeps.set(tenant, await sweepIfDue(deps, tenant, before.get(tenant), stop).catch(warn));
    }
  }
}

async function sweepIfDue(
  { objectStore, clock, cutoffs, retentionMsOf, deletionsOf, onRemoved }: DebugInfoRetentionDeps,
  tenant: string,
  last: LastSweep | undefined,
  signal: AbortSignal,
): Promise<LastSweep> {
  const atMs = clock.monotonicMs();
  const precisionMs = usePrecisionMs(retentionMsOf(tenant));
  const deletedBeforeMs = tenantDeletedMs(deletionsOf(tenant));
  if (last?.deletedBeforeMs === deletedBeforeMs && atMs - last.atMs < precisionMs) return last;
  const usedBeforeMs = cutoffs.beforeMs("retention_period", tenant) - precisionMs;
  const rules = { nowMs: cutoffs.beforeMs("clock"), deletedBeforeMs, usedBeforeMs };
  for await (const { reason, entries } of sweepTenant(objectStore, tenant, rules, signal))
    for (const { sizeBytes } of entries) onRemoved(reason, sizeBytes);
  return { atMs, deletedBeforeMs };
}
