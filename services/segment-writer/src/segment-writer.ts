/**
 * The segment writer collects pushes in one open segment per shard, and responds to each push once
 * its segment is stored. The code in `flush/` decides when to flush a segment, and the code in
 * `segment/` builds it (encodes it as a block), uploads it and registers it.
 *
 * A push consists of batches (encoded profiles of one service). Within a segment, the batches of
 * one tenant and service form a dataset.
 *
 * Invariants:
 *
 * - Every accepted push gets exactly one response.
 * - If a batch is reported as successful, its segment is in object storage and has been either
 *   registered or recorded in a dead letter (a copy of its metadata in the bucket), from which the
 *   metastore registers it later.
 * - The total size of the pushes waiting to be stored never exceeds `maxInFlightBytes`.
 */
import {
  assertNever,
  DeadlineExceededError,
  DomainError,
  failureClassOf,
  InternalError,
  isStorageFailure,
  ResourceExhaustedError,
  RETRY,
  UnavailableError,
} from "@hearth/errors";
import { Semaphore, TaskGroup, throwIfAborted, untilAborted, type Clock } from "@hearth/runtime";
import { withSpan, type Logger } from "@hearth/telemetry";

import { flushConcurrency, type SegmentWriterSettings } from "./config.ts";
import {
  durationOf,
  FlushBudget,
  LINGER_MS,
  nextFlushMs,
  planFlush,
  type FlushReason,
  type ShardState,
} from "./flush/plan-flush.ts";
import { Shard } from "./flush/shard.ts";
import type { SegmentWriterMetrics } from "./metrics.ts";
import {
  batchFailures,
  pushSizeBytes,
  type BatchFailure,
  type ClosedSegment,
  type Push,
} from "./segment/open-segment.ts";
import { bytesByTenant } from "./segment/segment-builder.ts";
import type { SegmentPipeline, UnstoredSegment } from "./segment/segment-pipeline.ts";

export interface SegmentWriterDeps {
  readonly pipeline: SegmentPipeline;
  readonly clock: Clock;
  readonly metrics: SegmentWriterMetrics;
  readonly logger: Logger;
}

/**
 * Buffers pushes and stores them as segments. Before the writer closes, it stores every accepted
 * push and sends the responses. The writer's invariants are listed at the top of this file.
 */
export class SegmentWriter implements AsyncDisposable {
  readonly #settings: SegmentWriterSettings;
  readonly #deps: SegmentWriterDeps;
  readonly #shards = new Map<number, Shard>();
  readonly #flushSemaphore: Semaphore;
  readonly #budget: FlushBudget;
  /** The timers that wake each shard to check whether to flush. They are safe to cancel. */
  readonly #timers: TaskGroup;
  /** The flushes that are in progress. Shutdown waits for all of them to finish. */
  readonly #flushes: TaskGroup;
  /** The size of the accepted pushes that are not stored yet, at most `maxInFlightBytes`. */
  #inFlightBytes = 0;
  #isDraining = false;
  /** The error of the last flush, if the bucket caused it. */
  #storageFailure: DomainError | undefined;

  constructor(settings: SegmentWriterSettings, deps: SegmentWriterDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#flushSemaphore = new Semaphore(flushConcurrency(settings));
    this.#budget = new FlushBudget(settings.uploadsPerHour);
    const onFailure = (task: string, error: unknown): void =>
      deps.logger.error("task failed", { task, error });
    this.#timers = new TaskGroup(onFailure);
    this.#flushes = new TaskGroup(onFailure);
  }

  /** The total size of the pushes that are waiting to be stored. */
  get inFlightBytes(): number {
    return this.#inFlightBytes;
  }

  /**
   * Returns how much later a small push could arrive without being stored any later. A distributor
   * in the same process uses this time to batch pushes.
   */
  untilFlushMs(): number {
    let atMs = this.#shards.size === 0 ? -Infinity : Infinity;
    for (const shard of this.#shards.values())
      atMs = Math.min(atMs, nextFlushMs(this.#stateOf(shard), this.#settings));
    return Math.max(0, atMs - LINGER_MS - this.#deps.clock.monotonicMs());
  }

  /**
   * Adds a push to its shard's open segment and waits until the segment is stored.
   *
   * @returns the batches that were not stored because of a decoding error.
   * @throws {ResourceExhaustedError} if too much data is already waiting to be stored.
   * @throws {UnavailableError} if the writer is shutting down or the segment could not be stored.
   */
  async push(push: Push, signal: AbortSignal): Promise<readonly BatchFailure[]> {
    throwIfAborted(signal);
    const { clock, metrics } = this.#deps;
    const startedMs = clock.monotonicMs();
    this.#admit(push);
    const shard = this.#shard(push.shard, startedMs);
    // If this push is large enough to fill a segment by itself, flush the current segment first.
    // That way, the small pushes already buffered do not have to wait while the large push is
    // processed.
    if (pushSizeBytes(push) >= this.#settings.maxSegmentBytes) this.#close(shard, "full");
    const completion = shard.openSegment(startedMs).add(push);
    this.#decideFlush(shard);
    try {
      return await untilAborted(completion, signal);
    } catch (error) {
      if (signal.aborted) metrics.waitTimeouts.inc({ tenant: push.tenant });
      throw error;
    } finally {
      metrics.waitSeconds.observe({ tenant: push.tenant }, (clock.monotonicMs() - startedMs) / 1000);
    }
  }

  /** Stops accepting pushes, flushes the open segments and waits for all pushes' responses. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDraining = true;
    await this.#timers.stop();
    for (const shard of this.#shards.values()) this.#decideFlush(shard);
    await this.#flushes.stop();
  }

  /** Counts the push as in flight. Throws if that exceeds the limit, or during shutdown. */
  #admit(push: Push): void {
    const { metrics } = this.#deps;
    const { maxInFlightBytes, segmentDurationMs } = this.#settings;
    if (this.#isDraining) {
      throw new UnavailableError(
        { reason: "unavailable", problem: "segment writer is shutting down", remedy: RETRY },
        { retryAfterMs: segmentDurationMs },
      );
    }
    const sizeBytes = pushSizeBytes(push);
    if (this.#inFlightBytes + sizeBytes > maxInFlightBytes) {
      metrics.rejectedPushes.inc({ tenant: push.tenant });
      // While the bucket fails, pushes pile up, and more segment writers would not help.
      if (this.#storageFailure && this.#inFlightBytes > 0) throw this.#storageFailure;
      throw new ResourceExhaustedError(
        {
          reason: "overloaded",
          problem:
            `segment writer is overloaded: in_flight_bytes=${this.#inFlightBytes} push_bytes=${sizeBytes} limit_bytes=${maxInFlightBytes} ` +
            "(segment-writer.max-in-flight-bytes)",
          setting: "-segment-writer.max-in-flight-bytes",
          remedy: "retry, and if this persists, add segment writers or raise the limit",
        },
        { retryAfterMs: segmentDurationMs },
      );
    }
    this.#charge(sizeBytes);
    metrics.ingestBytes.observe({ shard: String(push.shard), tenant: push.tenant }, sizeBytes);
  }

  #charge(bytes: number): void {
    this.#inFlightBytes += bytes;
    this.#deps.metrics.inFlightBytes.set(this.#inFlightBytes);
  }

  #shard(id: number, nowMs: number): Shard {
    const known = this.#shards.get(id);
    if (known) return known;
    for (const [otherId, other] of this.#shards) {
      if (other.isRemovable(nowMs, durationOf(0, this.#settings))) this.#shards.delete(otherId);
    }
    const shard = new Shard(id);
    this.#shards.set(id, shard);
    return shard;
  }

  /**
   * Flushes the shard's open segment if it is due, or sets a timer to check again later. Call this
   * whenever the decision could change: when a push arrives, a build finishes, a timer fires or
   * shutdown begins.
   */
  #decideFlush(shard: Shard): void {
    const plan = planFlush(this.#stateOf(shard), this.#deps.clock.monotonicMs(), this.#settings);
    switch (plan.type) {
      case "flush":
        this.#close(shard, plan.reason);
        break;
      case "awaitTime":
        this.#setTimer(shard, plan.atMs);
        break;
      case "idle":
        break;
      default:
        assertNever(plan);
    }
  }

  #stateOf(shard: Shard): ShardState {
    return shard.state({ isDraining: this.#isDraining, earlyFlushAtMs: this.#budget.earlyFlushAtMs });
  }

  #setTimer(shard: Shard, atMs: number): void {
    if (shard.timerAtMs === atMs) return;
    shard.timerAtMs = atMs;
    this.#timers.spawn("timer", async (stop) => {
      await this.#deps.clock.sleep(Math.max(0, atMs - this.#deps.clock.monotonicMs()), stop);
      if (shard.timerAtMs === atMs) shard.timerAtMs = undefined;
      this.#decideFlush(shard);
    });
  }

  #close(shard: Shard, reason: FlushReason): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const segment = shard.close(nowMs);
    if (!segment) return;
    this.#budget.spend(nowMs);
    this.#deps.metrics.flushes.inc({ reason });
    this.#flushes.spawn("flush", () =>
      withSpan("segment_writer.flush", { shard: shard.id, reason }, () => this.#flush(shard, segment)),
    );
  }

  /**
   * Stores a segment and reports the outcome to every push in it. Errors are delivered to those
   * pushes, so the returned promise never rejects.
   */
  async #flush(shard: Shard, segment: ClosedSegment): Promise<void> {
    const { clock, logger, metrics } = this.#deps;
    const startedMs = clock.monotonicMs();
    try {
      const failed = await this.#flushSemaphore.run(() => this.#store(shard, segment));
      this.#storageFailure = undefined;
      respondToAll(segment, failed);
      for (const { tenant } of failedDatasets(segment, failed)) metrics.failedDatasets.inc({ tenant });
    } catch (error) {
      this.#storageFailure = isStorageFailure(error) ? error : undefined;
      logger.error("segment was not stored", { shard: shard.id, error });
      for (const { completion } of segment.pushes) completion.reject(pushError(error));
    } finally {
      this.#charge(-segment.sizeBytes);
      const elapsedSeconds = (clock.monotonicMs() - startedMs) / 1000;
      metrics.flushSegmentSeconds.observe({ shard: String(shard.id) }, elapsedSeconds);
    }
  }

  /**
   * Builds, uploads and registers a segment.
   *
   * @returns an error message for each dataset that could not be built, keyed by dataset index.
   */
  async #store(shard: Shard, segment: ClosedSegment): Promise<ReadonlyMap<number, string>> {
    const { pipeline } = this.#deps;
    const built = await this.#build(segment).finally(() => {
      shard.buildEnded();
      this.#decideFlush(shard);
    });
    await pipeline.store(built);
    return new Map(built.failures.map(({ dataset, message }) => [dataset, message]));
  }

  /**
   * Builds a segment. If the build fails for a lasting reason, such as its size, only the pushes of
   * the largest tenant fail, and the segment is built again without them.
   */
  async #build(segment: ClosedSegment, rebuildsLeft = 2): Promise<UnstoredSegment> {
    try {
      return await this.#deps.pipeline.build(segment);
    } catch (error) {
      const tenants = [...bytesByTenant(segment.datasets)].sort(([, a], [, b]) => b - a);
      if (tenants.length < 2 || rebuildsLeft === 0 || failureClassOf(error) === "transient") throw error;
      const [largest] = tenants[0]!;
      this.#deps.logger.warn("building a segment again without its largest tenant", {
        tenant: largest,
        error,
      });
      for (const { tenant, completion } of segment.pushes)
        if (tenant === largest) completion.reject(pushError(error));
      const kept = segment.datasets.flatMap(({ tenant }, index) => (tenant === largest ? [] : index));
      const datasets = kept.map((index) => segment.datasets[index]!);
      const built = await this.#build({ ...segment, datasets }, rebuildsLeft - 1);
      return {
        ...built,
        failures: built.failures.map((failure) => ({ ...failure, dataset: kept[failure.dataset]! })),
      };
    }
  }
}

function respondToAll(segment: ClosedSegment, failed: ReadonlyMap<number, string>): void {
  for (const push of segment.pushes) push.completion.resolve(batchFailures(push, failed));
}

function failedDatasets(segment: ClosedSegment, failed: ReadonlyMap<number, string>): { tenant: string }[] {
  return segment.datasets.filter((_, index) => failed.has(index));
}

/**
 * Converts a flush error to the error that is returned to the client. Internal timeouts become
 * `Unavailable` so that the client retries, and unexpected errors get a generic message that hides
 * their details.
 */
function pushError(error: unknown): DomainError {
  if (error instanceof DeadlineExceededError)
    return new UnavailableError(
      { reason: "unavailable", problem: "timed out storing the segment", remedy: RETRY },
      { cause: error },
    );
  if (error instanceof DomainError) return error;
  return new InternalError("segment could not be stored", { cause: error });
}
