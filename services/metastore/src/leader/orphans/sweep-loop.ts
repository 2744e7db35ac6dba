import { commandForThisServer } from "@hearth/config";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";
import { sweepOrphans, type SweepDeps, type SweepOutcome, type SweepSettings } from "./sweep-orphans.ts";
import type { Cutoffs } from "../retention/cutoffs.ts";

export interface SweepLoopDeps extends SweepDeps {
  /** Returns whether this node is the leader and the metastore still owns the bucket. */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
  readonly cutoffs: Pick<Cutoffs, "waitMs">;
  readonly metrics: MetastoreMetrics;
  readonly logger: Logger;
}

export interface SweepLoopSettings extends SweepSettings {
  /** The time between sweeps, which must be greater than 0. */
  readonly orphanSweepIntervalMs: number;
}

/**
 * Periodically sweeps the bucket for orphans (objects that the index doesn't know) while this node
 * is the leader. The first sweep runs after one full interval.
 */
export async function sweepUntil(
  deps: SweepLoopDeps,
  settings: SweepLoopSettings,
  stop: AbortSignal,
): Promise<void> {
  const { clock, logger, mayCleanUp, metrics } = deps;
  let oldCount = 0;
  for (;;) {
    await clock.sleep(settings.orphanSweepIntervalMs, stop);
    if (!(await mayCleanUp(stop))) continue;
    const startMs = clock.monotonicMs();
    try {
      const orphanGraceMs = deps.cutoffs.waitMs("orphan_grace_period");
      const outcome = await sweepOrphans(deps, { ...settings, orphanGraceMs }, stop);
      report(outcome, settings, deps);
      if (outcome.type !== "complete") continue;
      metrics.orphanSweepSeconds.observe((clock.monotonicMs() - startMs) / 1000);
      if (outcome.old > oldCount) warnOfOld(outcome.old, logger);
      oldCount = outcome.old;
    } catch (error) {
      if (stop.aborted) return;
      metrics.orphanSweeps.inc({ outcome: "error" });
      logger.warn("searching the bucket for orphans failed; will retry", { error });
    }
  }
}

/**
 * Warns about unregistered blocks that were created before the metastore started watching for
 * orphans. We warn whenever a sweep finds more such blocks than the previous sweep did.
 */
function warnOfOld(blockCount: number, logger: Logger): void {
  logger.warn(
    "the bucket has blocks that the index does not know, so queries may miss profiles: rebuild the index, unless a rebuild left them out",
    { blockCount, command: commandForThisServer("rebuild-index") },
  );
}

function report(
  outcome: SweepOutcome,
  { orphanMaxShare }: SweepLoopSettings,
  { clock, logger, metrics }: SweepLoopDeps,
): void {
  metrics.orphanSweeps.inc({ outcome: outcome.type });
  if (outcome.type === "refused") {
    const { objectCount, unknownCount } = outcome;
    logger.error(
      "many objects in the bucket are missing from the index, so no orphan was noted: rebuild the index, and if they remain, raise -metastore.index.orphan-max-share for two days",
      { objectCount, unknownCount, maxShare: orphanMaxShare, command: commandForThisServer("rebuild-index") },
    );
    return;
  }
  const { type: _, ...counts } = outcome;
  metrics.notedOrphans.inc(counts.noted);
  metrics.removedOrphans.inc(counts.removed);
  for (const reason of ["old", "needed", "unfinished", "unreadable"] as const)
    metrics.leftOrphans.set({ reason }, counts[reason]);
  metrics.orphanSweepTime.set(clock.nowMs() / 1000);
  const isNews = counts.noted + counts.removed > 0;
  logger[isNews ? "info" : "debug"]("the bucket was searched for orphans", counts);
}
