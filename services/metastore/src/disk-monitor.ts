import type { DiskError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { RaftMetrics } from "./metrics/raft-metrics.ts";
import { StuckWrites, type RaftReplicatedLog } from "@hearth/raft-node";
import type { SnapshotTaker } from "./snapshot-taker.ts";

export interface DiskMonitorDeps {
  readonly log: Pick<RaftReplicatedLog<unknown>, "suspend" | "writeElapsedMs">;
  readonly snapshots: Pick<SnapshotTaker, "take">;
  readonly clock: Clock;
  readonly raftMetrics: Pick<RaftMetrics, "checkWrite">;
  readonly logger: Logger;
  /**
   * Checks that the disk is writable. Returns an error describing the problem, or undefined if
   * there is none.
   */
  readonly findProblem: () => Promise<DiskError | undefined>;
  /**
   * Called when a write to the log has been stuck for so long that the process must be restarted.
   */
  readonly onStuck: () => void;
}

const INTERVAL_MS = 5_000;

/**
 * Monitors the disk until `stop` is aborted. The monitor reports stuck writes, and suspends block
 * registration while the disk is not writable. At the start of a suspension, the monitor takes a
 * snapshot so that old log entries can be deleted to free up space.
 */
export async function monitorDiskUntil(deps: DiskMonitorDeps, stop: AbortSignal): Promise<void> {
  const { clock, findProblem, log, logger, onStuck, raftMetrics, snapshots } = deps;
  const stuckWrites = new StuckWrites();
  let isSuspended = false;
  for (;;) {
    const problem = await findProblem();
    log.suspend(problem?.message);
    if (problem !== undefined && !isSuspended) {
      logger.error("registration of blocks is suspended", { problem: problem.report });
      await snapshots.take(stop);
    }
    isSuspended = problem !== undefined;
    raftMetrics.checkWrite(log.writeElapsedMs);
    if (stuckWrites.check(log.writeElapsedMs)) onStuck();
    await clock.sleep(INTERVAL_MS, stop);
  }
}
