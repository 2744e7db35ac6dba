import type { ObjectStore } from "@hearth/object-store";
import type { Clock, Random, TaskGroup } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { MetastoreSettings } from "../config.ts";
import type { MetastoreMetrics } from "../metrics/metrics.ts";
import type { StateReader } from "../state-reader.ts";
import type { MetastoreStateMachine } from "../state/metastore-state-machine.ts";
import { sweepUntil } from "./orphans/sweep-loop.ts";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import { expireDebugInfoUntil, type DebugInfoRetentionDeps } from "./retention/debug-info-retention.ts";
import { expireTenantObjectsUntil } from "./retention/tenant-object-retention.ts";
import { BACKLOG_INTERVAL_MS, type TierDeps, planTiers } from "./tier-planner.ts";
import type { Cutoffs } from "./retention/cutoffs.ts";
import { type HealingDeps, heal } from "./healing.ts";
import { expireBlocks } from "./retention/retention.ts";

export interface LeaderLoopDeps {
  readonly objectStore: ObjectStore;
  readonly stateMachine: MetastoreStateMachine;
  readonly reader: StateReader;
  readonly proposer: CommandProposer;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: MetastoreMetrics;
  readonly logger: Logger;
  readonly retentionMsOf: (tenant: string) => number;
  readonly cutoffs: Cutoffs;
  /** Returns whether this node leads a metastore that owns the bucket and has caught up with it. */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
}

/**
 * Starts the leader's background loops. Every node runs these loops, so that a new leader can take
 * over immediately. The loops stay idle while the node is not the leader.
 */
export function startLeaderLoops(tasks: TaskGroup, deps: LeaderLoopDeps, settings: MetastoreSettings): void {
  const { metrics, stateMachine } = deps;
  const state = () => stateMachine.state;
  const { cleanupIntervalMs, gatherDatasetBytes, orphanSweepIntervalMs } = settings;
  tasks.spawn("cleanup", (stop) =>
    cleanUpUntil({ ...deps, state, gatherDatasetBytes }, cleanupIntervalMs, stop),
  );
  const debugInfo: DebugInfoRetentionDeps = {
    ...deps,
    deletionsOf: (tenant) => state().deletions.table.ofTenant(tenant),
    onRemoved: (reason, sizeBytes) => metrics.removedDebugInfo.inc({ reason }, sizeBytes),
  };
  tasks.spawn("debug information", (stop) => expireDebugInfoUntil(debugInfo, cleanupIntervalMs, stop));
  const tenantObjects = { ...debugInfo, lastDeletionNumber: () => state().deletions.table.lastNumber };
  tasks.spawn("tenant objects", (stop) => expireTenantObjectsUntil(tenantObjects, cleanupIntervalMs, stop));
  if (orphanSweepIntervalMs > 0) {
    tasks.spawn("orphan sweep", (stop) => sweepUntil({ ...deps, state }, settings, stop));
  }
}

type CleanupDeps = HealingDeps & TierDeps & Pick<LeaderLoopDeps, "cutoffs" | "metrics">;

/**
 * Runs one round of retention, healing and tiers. Returns false if more tier jobs are due.
 *
 * @throws if the bucket or the log fails. The next round does what remains.
 */
export async function cleanUp(deps: CleanupDeps, signal: AbortSignal): Promise<boolean> {
  const { cutoffs, logger, metrics } = deps;
  await cutoffs.update(signal);
  const blockCount = await expireBlocks(deps, signal);
  metrics.expiredBlocks.inc(blockCount);
  if (blockCount > 0) logger.info("removed expired blocks from the index", { blockCount });
  await heal(deps, signal);
  const planned = await planTiers(deps, signal);
  if (planned.jobCount > 0) logger.info("created jobs to gather or sum past days", planned);
  return planned.isComplete;
}

async function cleanUpUntil(
  deps: CleanupDeps & Pick<LeaderLoopDeps, "mayCleanUp">,
  intervalMs: number,
  stop: AbortSignal,
): Promise<void> {
  const { clock, logger, mayCleanUp } = deps;
  let isComplete = true;
  for (;;) {
    await clock.sleep(isComplete ? intervalMs : Math.min(intervalMs, BACKLOG_INTERVAL_MS), stop);
    isComplete = true;
    if (!(await mayCleanUp(stop))) continue;
    try {
      isComplete = await cleanUp(deps, stop);
    } catch (error) {
      if (stop.aborted) return;
      logger.warn("removing expired blocks or planning tiers failed; will retry", { error });
    }
  }
}
