import { tenantDeletedMs, type DeletionInForce } from "@hearth/block/deletions";
import type { ObjectStore } from "@hearth/object-store";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { sweepTenant, tenantsWithDebugInfo, usePrecisionMs } from "@hearth/tenant-store/debug-files";
import { readCutoffs } from "./cutoff-record.ts";
import { wantedCutoffs } from "./retention.ts";

export interface DebugInfoRetentionDeps {
  readonly objectStore: ObjectStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly retentionMsOf: (tenant: string) => number;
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
  { cleanupIntervalMs, cleanupGraceMs }: { cleanupIntervalMs: number; cleanupGraceMs: number },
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
      const options = { last: before.get(tenant), graceMs: cleanupGraceMs };
      sweeps.set(tenant, await sweepIfDue(deps, tenant, options, stop).catch(warn));
    }
  }
}

async function sweepIfDue(
  { objectStore, clock, retentionMsOf, deletionsOf, onRemoved }: DebugInfoRetentionDeps,
  tenant: string,
  { last, graceMs }: { last: LastSweep | undefined; graceMs: number },
  signal: AbortSignal,
): Promise<LastSweep> {
  const atMs = clock.monotonicMs();
  const precisionMs = usePrecisionMs(retentionMsOf(tenant));
  const deletedBeforeMs = tenantDeletedMs(deletionsOf(tenant));
  if (last?.deletedBeforeMs === deletedBeforeMs && atMs - last.atMs < precisionMs) return last;
  const nowMs = clock.nowMs();
  const wantedMs = wantedCutoffs([tenant], { nowMs, graceMs, retentionMsOf }).get(tenant) ?? 0;
  // Files must not expire before the profiles do. When the retention cutoff jumps ahead, it takes
  // effect for profiles only a day later, so we also respect the cutoff that was really applied.
  const appliedMs = (await readCutoffs(objectStore, signal))?.get(tenant)?.cutoffMs ?? wantedMs;
  const rules = { nowMs, deletedBeforeMs, usedBeforeMs: Math.min(wantedMs, appliedMs) - precisionMs };
  for await (const { reason, entries } of sweepTenant(objectStore, tenant, rules, signal))
    for (const { sizeBytes } of entries) onRemoved(reason, sizeBytes);
  return { atMs, deletedBeforeMs };
}
