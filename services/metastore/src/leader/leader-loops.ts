import type { ObjectStore } from "@hearth/object-store";
import type { Clock, Random, TaskGroup } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { TierAges } from "../compaction/tier-plan.ts";
import type { MetastoreSettings } from "../config.ts";
import type { MetastoreMetrics } from "../metrics/metrics.ts";
import type { StateReader } from "../state-reader.ts";
import type { MetastoreStateMachine } from "../state/metastore-state-machine.ts";
import { sweepUntil } from "./orphans/sweep-loop.ts";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import { expireDebugInfoUntil, type DebugInfoRetentionDeps } from "./retention/debug-info-retention.ts";
import { expireTenantObjectsUntil } from "./retention/tenant-object-retention.ts";
import { expireBlocksUntil } from "./retention/retention.ts";
import { planTiersUntil } from "./tier-planner.ts";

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
  readonly tierAgesMsOf: TierAges;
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
  const onExpired = (blockCount: number): void => metrics.expiredBlocks.inc(blockCount);
  tasks.spawn("retention", (stop) => expireBlocksUntil({ ...deps, onExpired }, settings, stop));
  const debugInfo: DebugInfoRetentionDeps = {
    ...deps,
    deletionsOf: (tenant) => state().deletions.table.ofTenant(tenant),
    onRemoved: (reason, sizeBytes) => metrics.removedDebugInfo.inc({ reason }, sizeBytes),
  };
  tasks.spawn("debug information", (stop) => expireDebugInfoUntil(debugInfo, settings, stop));
  const tenantObjects = { ...debugInfo, lastDeletionNumber: () => state().deletions.table.lastNumber };
  tasks.spawn("tenant objects", (stop) => expireTenantObjectsUntil(tenantObjects, settings, stop));
  const tiers = { ...deps, state, gatherDatasetBytes };
  tasks.spawn("tiers", (stop) => planTiersUntil(tiers, cleanupIntervalMs, stop));
  if (orphanSweepIntervalMs > 0) {
    tasks.spawn("orphan sweep", (stop) => sweepUntil({ ...deps, state }, settings, stop));
  }
}
