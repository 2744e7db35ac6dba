import type { LimitsSource } from "@hearth/limits";
import { normalizeBuildId, type BuildLocation } from "@hearth/object-store";
import { scaledLimit, FairQueue, ResourcePool, ByteCache, TaskGroup, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { usePrecisionMs, type DebugInfoStore } from "@hearth/tenant-store/debug-files";
import type { DebugInfoMetrics } from "./metrics.ts";

export interface BinaryQueueDeps {
  readonly store: DebugInfoStore;
  readonly limits: LimitsSource;
  readonly clock: Clock;
  readonly metrics: DebugInfoMetrics;
  readonly logger: Logger;
}

/** The memory for the binaries that were seen recently. It holds about 100,000 of them. */
const SEEN_BYTES = 24 * 2 ** 20;
/** The memory that one time in `#seenMs` takes. */
const TIME_BYTES = 8;
/** If a tenant's queue is full, a binary is skipped until it appears in another profile. */
const MAX_WAITING_PER_TENANT = 1_000;

/**
 * Calls `handle` in the background for the binaries that new profiles refer to. Tenants are served
 * round-robin. Once queued, a binary is ignored for a while, which we call its cooldown.
 */
export abstract class BinaryQueue implements AsyncDisposable {
  protected readonly deps: BinaryQueueDeps;
  readonly #tasks: TaskGroup;
  /** The monotonic time at which each binary's cooldown began. */
  readonly #seenMs = new ByteCache<number>(scaledLimit(SEEN_BYTES));
  readonly #queue = new FairQueue<{ readonly fairnessKey: string; readonly buildId: string }>();
  readonly #waiting = new ResourcePool({ maxPerKey: MAX_WAITING_PER_TENANT });
  #freeTaskCount: number;

  constructor(deps: BinaryQueueDeps, concurrency = 1) {
    this.deps = deps;
    this.#freeTaskCount = concurrency;
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
  }

  /** Queues the binaries that are not in their cooldown. */
  enqueue(tenant: string, buildIds: readonly string[]): void {
    const nowMs = this.deps.clock.monotonicMs();
    const dueMs = nowMs - this.cooldownMs(tenant);
    for (const buildId of buildIds.flatMap((text) => normalizeBuildId(text) ?? [])) {
      if ((this.#seenMs.get(`${tenant}/${buildId}`) ?? dueMs) > dueMs) continue;
      if (this.#tasks.signal.aborted || !this.#waiting.fits(tenant, 1)) return;
      this.#seenMs.set(`${tenant}/${buildId}`, nowMs, TIME_BYTES);
      this.#waiting.add(tenant, 1);
      this.#queue.add({ fairnessKey: tenant, buildId });
      if (this.#freeTaskCount === 0) continue;
      this.#freeTaskCount--;
      this.#tasks.spawn("binaries", (stop) => this.#handleWaiting(stop));
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks.stop();
  }

  /** Returns how long after being queued a binary is not queued again. */
  protected abstract cooldownMs(tenant: string): number;

  /**
   * Deals with a binary, and returns how many milliseconds to pause. Without pauses, a client that
   * invents build IDs could cause any number of requests and log lines.
   */
  protected abstract handle(build: BuildLocation, stop: AbortSignal): Promise<number>;

  /** Makes the cooldown of a binary end `ms` from now. */
  protected retryAfter({ tenant, buildId }: BuildLocation, ms: number): void {
    const startMs = this.deps.clock.monotonicMs() + ms - this.cooldownMs(tenant);
    this.#seenMs.set(`${tenant}/${buildId}`, startMs, TIME_BYTES);
  }

  async #handleWaiting(stop: AbortSignal): Promise<void> {
    for (let next = this.#queue.take(); next; next = this.#queue.take()) {
      this.#waiting.add(next.fairnessKey, -1);
      const pauseMs = await this.handle({ tenant: next.fairnessKey, buildId: next.buildId }, stop);
      await this.deps.clock.sleep(pauseMs, stop);
    }
    this.#freeTaskCount++;
  }
}

const PAUSE_MS = 100;
const PAUSE_AFTER_FAILURE_MS = 60_000;

/**
 * Keeps debug information from expiring while profiles still need it. An agent offers each file
 * only once, and the binary may keep running long after that. We therefore mark a file as used when
 * its build ID appears in new profiles.
 */
export class BinariesInUse extends BinaryQueue {
  protected cooldownMs(tenant: string): number {
    return usePrecisionMs(this.deps.limits.limitsFor(tenant).retentionPeriodMs);
  }

  protected async handle(build: BuildLocation, stop: AbortSignal): Promise<number> {
    const { store, metrics, logger } = this.deps;
    try {
      await store.markUsed(build, stop);
      return PAUSE_MS;
    } catch (error) {
      if (stop.aborted) throw error;
      metrics.markFailures.inc();
      logger.warn(
        "cannot record that a binary is in use, so its debug information may expire; give distributors access to the bucket, or set -debug-info.enabled=false",
        { ...build, error },
      );
      this.retryAfter(build, PAUSE_AFTER_FAILURE_MS);
      return PAUSE_AFTER_FAILURE_MS;
    }
  }
}
