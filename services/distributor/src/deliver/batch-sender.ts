import { DeadlineExceededError, isStorageFailure } from "@hearth/errors";
import type { TenantLimits } from "@hearth/limits";
import { scaledLimit, deadline, TaskGroup, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { DistributorMetrics } from "../metrics.ts";
import type { Batch, StoreOutcome } from "../prepare/batch.ts";
import { sendToShard, storeError } from "./send-to-shard.ts";
import type { Router, ShardWriters } from "./writer-client.ts";

export interface BatchSenderDeps {
  readonly router: Router;
  readonly clock: Clock;
  readonly metrics: DistributorMetrics;
  readonly logger: Logger;
  /** The time limit for a push whose client waits until its profiles are stored. */
  readonly timeLimitMs: number;
}

/**
 * The maximum total size of batches that have been acknowledged but are still being sent in the
 * background. Once this limit is reached, further pushes are handled synchronously.
 */
const MAX_BACKGROUND_BYTES = 64 * 2 ** 20;
const OUTAGE_REMEMBERED_MS = 60_000;

/**
 * Sends batches (one service's encoded profiles) to segment writers, using one request per shard.
 * If the tenant has `async_ingest` enabled, the batches are sent in the background and the client
 * gets its response immediately.
 */
export class BatchSender implements AsyncDisposable {
  readonly #deps: BatchSenderDeps;
  readonly #background: TaskGroup;
  #backgroundBytes = 0;
  /** The last failure of the object storage, until a later push succeeds. */
  #outage: { readonly error: Error; readonly atMs: number } | undefined;

  constructor(deps: BatchSenderDeps) {
    this.#deps = deps;
    this.#background = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
  }

  /**
   * Sends the batches to their segment writers. The returned promise never rejects.
   *
   * @returns the outcome of each batch, in order. A batch that is sent in the background is
   *   reported as stored without waiting for the result.
   */
  async send(
    tenant: string,
    batches: readonly Batch[],
    limits: TenantLimits,
    signal: AbortSignal,
  ): Promise<StoreOutcome[]> {
    if (batches.length === 0) return [];
    if (limits.asyncIngest && this.#sendInBackground(tenant, batches, limits))
      return batches.map(() => undefined);
    return this.#sendNow(tenant, batches, this.#deps.timeLimitMs, signal);
  }

  /** Waits until all background requests are finished. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#background.stop();
  }

  /**
   * Starts sending the batches in the background. If the data in flight would then exceed
   * `MAX_BACKGROUND_BYTES`, this method sends nothing and returns false.
   */
  #sendInBackground(tenant: string, batches: readonly Batch[], limits: TenantLimits): boolean {
    const sizeBytes = sizeOf(batches);
    if (this.#backgroundBytes + sizeBytes > scaledLimit(MAX_BACKGROUND_BYTES)) return false;
    this.#backgroundBytes += sizeBytes;
    this.#background.spawn("send batches", async () => {
      try {
        const timeLimitMs = limits.segmentWriterTimeoutMs;
        using timeout = deadline(timeLimitMs, this.#deps.clock);
        const outcomes = await this.#sendNow(tenant, batches, timeLimitMs, timeout.signal);
        this.#reportLost(tenant, outcomes);
      } finally {
        this.#backgroundBytes -= sizeBytes;
      }
    });
    return true;
  }

  #reportLost(tenant: string, outcomes: readonly StoreOutcome[]): void {
    const errors = outcomes.filter((outcome) => outcome !== undefined);
    if (errors.length === 0) return;
    this.#deps.metrics.backgroundFailures.inc({ tenant }, errors.length);
    this.#deps.logger.error("acknowledged profiles were lost", {
      tenant,
      profiles: errors.length,
      error: errors[0],
    });
  }

  async #sendNow(
    tenant: string,
    batches: readonly Batch[],
    timeLimitMs: number,
    signal: AbortSignal,
  ): Promise<StoreOutcome[]> {
    const { clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const outcomes = await this.#sendToShards(tenant, batches, timeLimitMs, signal);
    const hasFailed = outcomes.some((outcome) => outcome !== undefined);
    metrics.downstreamSeconds.observe(
      { route: "segment-writer", primary: "1", status: hasFailed ? "500" : "200" },
      (clock.monotonicMs() - startMs) / 1000,
    );
    return this.#explainTimeouts(outcomes);
  }

  /**
   * When object storage hangs, pushes queue up, and some time out before a segment writer can
   * report the cause. We replace their timeout error with the storage error of a recent push.
   */
  #explainTimeouts(outcomes: StoreOutcome[]): StoreOutcome[] {
    const atMs = this.#deps.clock.monotonicMs();
    const error = outcomes.find(isStorageFailure);
    if (error) this.#outage = { error, atMs };
    else if (outcomes.includes(undefined)) this.#outage = undefined;
    const outage = this.#outage;
    if (!outage || atMs - outage.atMs > OUTAGE_REMEMBERED_MS) return outcomes;
    return outcomes.map((outcome) =>
      outcome?.cause instanceof DeadlineExceededError ? outage.error : outcome,
    );
  }

  async #sendToShards(
    tenant: string,
    batches: readonly Batch[],
    timeLimitMs: number,
    signal: AbortSignal,
  ): Promise<StoreOutcome[]> {
    const { router, clock, metrics } = this.#deps;
    const outcomes: StoreOutcome[] = batches.map(() => undefined);
    try {
      const groups = groupByShard(tenant, batches, router);
      const requests = groups.map(async ({ target: { shard, writers }, indexes }) => {
        const group = indexes.map((index) => batches[index]!);
        const sizeBytes = sizeOf(group);
        const onAttempt = (addr: string): void =>
          metrics.sentBytes.observe({ shard: String(shard), tenant, addr }, sizeBytes);
        const options = { clock, timeLimitMs, onAttempt };
        const stored = await sendToShard({ tenant, shard, batches: group }, writers, options, signal);
        for (const [position, index] of indexes.entries()) outcomes[index] = stored[position];
      });
      await Promise.all(requests);
      return outcomes;
    } catch (error) {
      return outcomes.fill(storeError(error));
    }
  }
}

interface ShardGroup {
  readonly target: ShardWriters;
  /** The indexes of the batches that belong to this shard. */
  readonly indexes: number[];
}

function groupByShard(tenant: string, batches: readonly Batch[], router: Router): ShardGroup[] {
  const groups = new Map<number, ShardGroup>();
  for (const [index, batch] of batches.entries()) {
    const target = router.route(tenant, batch);
    const group = groups.get(target.shard);
    if (group) group.indexes.push(index);
    else groups.set(target.shard, { target, indexes: [index] });
  }
  return [...groups.values()];
}

function sizeOf(batches: readonly Batch[]): number {
  return batches.reduce((sum, { columns }) => sum + columns.length, 0);
}
