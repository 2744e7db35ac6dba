import { deadline, type Clock } from "@hearth/runtime";
import type { SnapshotBackup } from "./snapshot-backup.ts";

export interface BackupScheduleDeps {
  readonly backup: Pick<SnapshotBackup, "backUp">;
  /** Takes a snapshot, unless the newest one is current. A failure is reported, not thrown. */
  readonly takeSnapshot: (signal: AbortSignal) => Promise<boolean>;
  /**
   * Returns whether this node is the leader and the metastore owns the bucket. A backup also prunes
   * old backups, and another metastore with the same name would use the same folder.
   */
  readonly mayBackUp: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
}

/** How soon a new leader makes its first backup, and how soon a failed backup is repeated. */
const CHECK_MS = 60_000;
/** The time limit for the backup at a stop. It leaves most of a pod's grace period for the rest. */
const STOP_LIMIT_MS = 10_000;

/**
 * Decides when to back up. Snapshots follow the size of the log, which hardly grows in a quiet
 * installation, so we also back up by age and at a stop.
 */
export class BackupSchedule {
  readonly #deps: BackupScheduleDeps;
  readonly #intervalMs: number;
  /** The monotonic time at which the last successful backup began. */
  #lastMs = -Infinity;

  constructor(deps: BackupScheduleDeps, intervalMs: number) {
    this.#deps = deps;
    this.#intervalMs = intervalMs;
  }

  async backUpUntil(stop: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    for (;;) {
      await clock.sleep(Math.min(this.#intervalMs, CHECK_MS), stop);
      if (clock.monotonicMs() - this.#lastMs >= this.#intervalMs) await this.#backUp(true, stop);
    }
  }

  /** Copies the snapshot that was just taken. */
  afterSnapshot(signal: AbortSignal): Promise<void> {
    return this.#backUp(false, signal);
  }

  async atStop(): Promise<void> {
    using limit = deadline(STOP_LIMIT_MS, this.#deps.clock);
    await this.#backUp(true, limit.signal);
  }

  async #backUp(needsSnapshot: boolean, signal: AbortSignal): Promise<void> {
    const { backup, clock, mayBackUp, takeSnapshot } = this.#deps;
    const startMs = clock.monotonicMs();
    if (!(await mayBackUp(signal))) return;
    // Copying an outdated snapshot would make the backup look fresh to the alert.
    if (needsSnapshot && !(await takeSnapshot(signal))) return;
    const { type } = await backup.backUp(signal);
    if (type === "stored" || type === "present") this.#lastMs = startMs;
  }
}
