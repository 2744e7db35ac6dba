import type { ObjectStore } from "@hearth/object-store";
import { type Clock, type Random, type TaskGroup, TimeSlicer } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { MetastoreSettings } from "../config.ts";
import type { MetastoreMetrics } from "../metrics/metrics.ts";
import type { StateReader } from "../state-reader.ts";
import type { MetastoreStateMachine } from "../state/metastore-state-machine.ts";
import { sweepUntil } from "./sweep-orphans.ts";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import {
  expireDebugInfoUntil,
  type DebugInfoRetentionDeps,
  expireTenantObjectsUntil,
} from "./retention/tenant-object-retention.ts";
import { BACKLOG_INTERVAL_MS, type PastDayDeps, planPastDays } from "./past-day-planner.ts";
import type { Cutoffs } from "./retention/cutoffs.ts";
import { type HealingDeps, heal } from "./healing.ts";
import { type RetentionDeps, expireBlocks, updateCutoffs } from "./retention/retention.ts";
import { planRollups } from "../planning/due-rollups.ts";

/** How often to plan rollups, the downsampled copies of an hour, four hours or a day. */
const ROLLUP_INTERVAL_MS = 10_000;
/** A large index is searched for due rollups less often, so that this takes 1% of the time. */
const ROLLUP_PAUSE_FACTOR = 100;

export interface LeaderLoopDeps extends Pick<RetentionDeps, "retentionBytesOf"> {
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
  /**
   * Returns whether this node leads a metastore that owns the bucket and has restored missing
   * deletions and blocks from it (`recovery/catch-up/catch-up.ts`).
   */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
  /** Returns whether this node leads, and all nodes can apply this build's commands. */
  readonly leadsCurrentNodes: () => boolean;
}

/**
 * Starts the leader's background loops. Every node runs these loops, so that a new leader can take
 * over immediately. The loops stay idle while the node is not the leader.
 */
export function startLeaderLoops(tasks: TaskGroup, deps: LeaderLoopDeps, settings: MetastoreSettings): void {
  const { metrics, stateMachine } = deps;
  const state = () => stateMachine.state;
  const { cleanupIntervalMs, dailyDatasetBytes, orphanSweepIntervalMs } = settings;
  tasks.spawn("cleanup", (stop) =>
    cleanUpUntil({ ...deps, state, dailyDatasetBytes }, cleanupIntervalMs, stop),
  );
  tasks.spawn("rollups", (stop) => planRollupsUntil(deps, settings, stop));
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

type CleanupDeps = HealingDeps & PastDayDeps & RetentionDeps & Pick<LeaderLoopDeps, "metrics">;

/**
 * Expires blocks, repairs the index, and plans the jobs that compact or downsample past days.
 * Returns false if more of those jobs are due.
 *
 * @throws if the bucket or the log fails. The next round does what remains.
 */
export async function cleanUp(deps: CleanupDeps, signal: AbortSignal): Promise<boolean> {
  const { logger, metrics } = deps;
  await updateCutoffs(deps, signal);
  metrics.expiredBlocks.inc(await expireBlocks(deps, signal));
  await heal(deps, signal);
  const planned = await planPastDays(deps, signal);
  if (planned.jobCount > 0) logger.info("created jobs to compact or downsample past days", planned);
  return planned.isComplete;
}

async function planRollupsUntil(
  { clock, cutoffs, leadsCurrentNodes, logger, mayCleanUp, proposer, stateMachine }: LeaderLoopDeps,
  { cleanupIntervalMs, rollupMinBytes: minBytes }: MetastoreSettings,
  stop: AbortSignal,
): Promise<void> {
  const expiryMsOf = (tenant: string): number => cutoffs.trimmedMs(tenant);
  for (let tookMs = 0; ;) {
    await clock.sleep(Math.min(cleanupIntervalMs, ROLLUP_INTERVAL_MS + ROLLUP_PAUSE_FACTOR * tookMs), stop);
    if (!leadsCurrentNodes()) continue;
    try {
      const beganMs = clock.monotonicMs();
      const planning = planRollups(stateMachine.state, {
        nowMs: proposer.now().wallMs,
        minBytes,
        expiryMsOf,
      });
      const decisions = await new TimeSlicer(clock).finish(planning, stop);
      tookMs = decisions.length > 0 ? 0 : clock.monotonicMs() - beganMs;
      if (decisions.length === 0 || !(await mayCleanUp(stop))) continue;
      // Applying a decision visits all datasets of its period, so each gets its own command.
      for (const decision of decisions) await proposer.record([decision], stop);
    } catch (error) {
      if (stop.aborted) return;
      logger.warn("planning rollups failed; will retry", { error });
    }
  }
}

async function cleanUpUntil(deps: CleanupDeps, intervalMs: number, stop: AbortSignal): Promise<void> {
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
      logger.warn("removing expired blocks or planning past days failed; will retry", { error });
    }
  }
}
