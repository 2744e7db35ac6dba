import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { MetastoreMetrics } from "./metrics/metrics.ts";
import { type RaftReplicatedLog, StuckWrites } from "@hearth/raft-node";
import type { DiskError } from "@hearth/errors";
import type { RaftMetrics } from "./metrics/raft-metrics.ts";

export interface SnapshotTakerDeps {
  readonly log: Pick<RaftReplicatedLog<unknown>, "sinceSnapshot" | "takeSnapshot">;
  readonly clock: Clock;
  readonly metrics: Pick<MetastoreMetrics, "snapshotFailures">;
  readonly logger: Logger;
}

export interface SnapshotSchedule {
  readonly snapshotIntervalMs: number;
  /** A snapshot is due once this many log entries have accumulated since the last snapshot. */
  readonly snapshotThresholdEntries: number;
}

/**
 * A snapshot is due once this many bytes of log entries have accumulated since the last snapshot,
 * even if the entry count is still below its threshold.
 */
export const SNAPSHOT_BYTES = 64 * 2 ** 20;

/**
 * Takes snapshots of this node's state, so that the log entries covered by a snapshot can be
 * dropped.
 */
export class SnapshotTaker {
  readonly #deps: SnapshotTakerDeps;

  constructor(deps: SnapshotTakerDeps) {
    this.#deps = deps;
  }

  /**
   * Checks the log periodically until `stop` aborts, and takes snapshots as needed. A snapshot is
   * due when the entries applied since the previous snapshot reach a threshold in either count or
   * total size.
   */
  async takeUntil(schedule: SnapshotSchedule, stop: AbortSignal): Promise<void> {
    const { clock, log } = this.#deps;
    for (;;) {
      await clock.sleep(schedule.snapshotIntervalMs, stop);
      const { entryCount, sizeBytes } = log.sinceSnapshot;
      if (entryCount < schedule.snapshotThresholdEntries && sizeBytes < SNAPSHOT_BYTES) continue;
      await this.take(stop);
    }
  }

  /**
   * Takes a snapshot immediately. A failure is reported as a warning rather than thrown, because
   * the Raft log still has every entry and no data is lost.
   */
  async take(stop: AbortSignal): Promise<void> {
    const { log, logger, metrics } = this.#deps;
    try {
      await log.takeSnapshot(stop);
    } catch (error) {
      if (stop.aborted) return;
      metrics.snapshotFailures.inc();
      logger.warn("taking a snapshot failed", { error });
    }
  }
}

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
