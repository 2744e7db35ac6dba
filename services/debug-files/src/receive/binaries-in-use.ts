import type { LimitsSource } from "@hearth/limits";
import { normalizeBuildId, type BuildLocation } from "@hearth/object-store";
import { RecentMap, TaskGroup, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { usePrecisionMs, type DebugInfoStore } from "@hearth/tenant-store/debug-files";
import type { DebugInfoMetrics } from "./metrics.ts";

export interface BinariesInUseDeps {
  readonly store: DebugInfoStore;
  readonly limits: LimitsSource;
  readonly clock: Clock;
  readonly metrics: DebugInfoMetrics;
  readonly logger: Logger;
}

/** The memory for the times of marks. It holds about 100,000 of them. */
const MARKS_BYTES = 24 * 2 ** 20;
/** If a tenant's queue is full, a binary is skipped until it appears in another profile. */
const MAX_WAITING_PER_TENANT = 1_000;
/**
 * We pause after marking each binary. Otherwise, a client that invents build IDs could cause any
 * number of bucket requests and log lines.
 */
const PAUSE_MS = 100;
const PAUSE_AFTER_FAILURE_MS = 60_000;

/**
 * Keeps debug information from expiring while profiles still need it. An agent offers each file
 * only once, and the binary may keep running long after that. We therefore mark a file as used when
 * its build ID appears in new profiles.
 */
export class BinariesInUse implements AsyncDisposable {
  readonly #deps: BinariesInUseDeps;
  readonly #tasks: TaskGroup;
  /** The monotonic time at which each binary was last marked. */
  readonly #markedMs = new RecentMap<string, number>(MARKS_BYTES);
  /** The build IDs to mark, by tenant. A task is running whenever this map is not empty. */
  readonly #waiting = new Map<string, Set<string>>();

  constructor(deps: BinariesInUseDeps) {
    this.#deps = deps;
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
  }

  /**
   * Marks the binaries as used, in the background. Binaries that were marked recently are skipped.
   */
  note(tenant: string, buildIds: readonly string[]): void {
    const { clock, limits } = this.#deps;
    const dueMs = clock.monotonicMs() - usePrecisionMs(limits.limitsFor(tenant).retentionPeriodMs);
    const waiting = this.#waiting.get(tenant) ?? new Set();
    for (const text of buildIds) {
      if (waiting.size >= MAX_WAITING_PER_TENANT) break;
      const buildId = normalizeBuildId(text);
      if (buildId !== undefined && (this.#markedMs.get(`${tenant}/${buildId}`) ?? dueMs) <= dueMs)
        waiting.add(buildId);
    }
    if (waiting.size === 0) return;
    const isIdle = this.#waiting.size === 0;
    this.#waiting.set(tenant, waiting);
    if (isIdle) this.#tasks.spawn("binaries in use", (stop) => this.#markWaiting(stop));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks.stop();
  }

  async #markWaiting(stop: AbortSignal): Promise<void> {
    for (const [tenant, waiting] of this.#waiting) {
      const [buildId = ""] = waiting;
      const isMarked = await this.#mark({ tenant, buildId }, stop);
      await this.#deps.clock.sleep(isMarked ? PAUSE_MS : PAUSE_AFTER_FAILURE_MS, stop);
      waiting.delete(buildId);
      // Move the tenant to the end of the map, so that tenants take turns.
      this.#waiting.delete(tenant);
      if (waiting.size > 0) this.#waiting.set(tenant, waiting);
    }
  }

  async #mark(build: BuildLocation, stop: AbortSignal): Promise<boolean> {
    const { store, clock, metrics, logger } = this.#deps;
    try {
      await store.markUsed(build, stop);
      this.#markedMs.set(`${build.tenant}/${build.buildId}`, clock.monotonicMs(), 8);
      return true;
    } catch (error) {
      if (stop.aborted) throw error;
      metrics.markFailures.inc();
      logger.warn(
        "cannot record that a binary is in use, so its debug information may expire; give distributors access to the bucket, or set -debug-info.enabled=false",
        { ...build, error },
      );
      return false;
    }
  }
}
