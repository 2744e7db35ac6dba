import { DomainError, InternalError } from "@hearth/errors";
import type { TenantLimits } from "@hearth/limits";
import { scaledLimit, deadline, TaskGroup, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { DistributorMetrics } from "../../metrics.ts";
import type { StoreOutcome } from "../../prepare/batch.ts";
import type { Preparer } from "../../prepare/worker/preparer.ts";
import type { BatchSender } from "../batch-sender.ts";
import type { KeyedBatch } from "./keyed-batch.ts";
import { RecentProfiles } from "./recent-profiles.ts";
import { SeriesFrequency } from "./series-frequency.ts";

export interface AggregatorDeps {
  readonly preparer: Preparer;
  readonly sender: BatchSender;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: DistributorMetrics;
}

/** Batches that are buffered until the aggregation period ends, and are then summed into one. */
interface BufferedBatches {
  readonly batches: KeyedBatch[];
  readonly outcome: PromiseWithResolvers<StoreOutcome>;
  sizeBytes: number;
}

/**
 * The maximum total size of the batches buffered for aggregation, across all tenants. Once this
 * limit is reached, further profiles are sent without aggregation.
 */
const MAX_BUFFERED_BYTES = 64 * 2 ** 20;

/**
 * Sums the batches of frequently pushed series, and sends the sums to the segment writers. When two
 * batches for the same series arrive within one aggregation period, we start buffering that series'
 * batches. One period later, we send the sum of the buffered batches. Batches that are not buffered
 * are sent immediately.
 *
 * Either way, the client gets its response only once its profiles are stored, unless the tenant has
 * `async_ingest` enabled.
 */
export class Aggregator implements AsyncDisposable {
  readonly #deps: AggregatorDeps;
  readonly #frequency = new SeriesFrequency();
  readonly #recent = new RecentProfiles();
  readonly #buffered = new Map<string, BufferedBatches>();
  readonly #tasks: TaskGroup;
  #bufferedBytes = 0;

  constructor(deps: AggregatorDeps) {
    this.#deps = deps;
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
  }

  /**
   * Handles the batches of a push. Each batch is either sent immediately or buffered for
   * aggregation. The returned promise never rejects.
   *
   * @param signal - aborts the immediate sends. It has no effect on buffered batches.
   * @returns the outcome of each batch, in order. For a buffered batch, the entry is a promise of
   *   its outcome.
   */
  async send(
    tenant: string,
    batches: readonly KeyedBatch[],
    limits: TenantLimits,
    signal: AbortSignal,
  ): Promise<(StoreOutcome | Promise<StoreOutcome>)[]> {
    const nowMs = this.#deps.clock.monotonicMs();
    const outcomes: (StoreOutcome | Promise<StoreOutcome>)[] = batches.map(() => undefined);
    const direct: { index: number; batch: KeyedBatch; outcome: PromiseWithResolvers<StoreOutcome> }[] = [];
    for (const [index, batch] of batches.entries()) {
      const previous = this.#recent.find(batch.id, nowMs);
      if (previous instanceof Promise) {
        outcomes[index] = previous;
        continue;
      }
      const isFrequent = this.#frequency.isFrequent(batch.key, nowMs, limits.aggregationPeriodMs);
      const buffered = isFrequent && previous !== "retry" ? this.#buffer(tenant, batch, limits) : undefined;
      if (buffered) {
        outcomes[index] = buffered;
        this.#recent.add(batch.id, { type: "aggregated", outcome: buffered });
        continue;
      }
      const outcome = Promise.withResolvers<StoreOutcome>();
      direct.push({ index, batch, outcome });
      this.#recent.add(batch.id, { type: "direct", outcome: outcome.promise });
    }
    const toSend = direct.map(({ batch }) => batch);
    const sent = await this.#deps.sender.send(tenant, toSend, limits, signal);
    for (const [position, { index, outcome }] of direct.entries()) {
      outcomes[index] = sent[position];
      outcome.resolve(sent[position]);
    }
    if (!limits.asyncIngest) return outcomes;
    return outcomes.map((outcome) => (outcome instanceof Promise ? undefined : outcome));
  }

  /** Sends all buffered batches now and waits until they are stored. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks.stop();
  }

  /**
   * Buffers a batch for aggregation and returns a promise of its outcome. Returns undefined without
   * buffering the batch if the total buffered would exceed `MAX_BUFFERED_BYTES`.
   */
  #buffer(tenant: string, batch: KeyedBatch, limits: TenantLimits): Promise<StoreOutcome> | undefined {
    const sizeBytes = batch.columns.length;
    if (this.#bufferedBytes + sizeBytes > scaledLimit(MAX_BUFFERED_BYTES)) return undefined;
    this.#bufferedBytes += sizeBytes;
    const buffered = this.#buffered.get(batch.key) ?? this.#startBuffering(tenant, batch.key, limits);
    buffered.batches.push(batch);
    buffered.sizeBytes += sizeBytes;
    return buffered.outcome.promise;
  }

  #startBuffering(tenant: string, key: string, limits: TenantLimits): BufferedBatches {
    const buffered: BufferedBatches = { batches: [], outcome: Promise.withResolvers(), sizeBytes: 0 };
    this.#buffered.set(key, buffered);
    this.#tasks.spawn("aggregate", async (stop) => {
      await this.#waitForPeriod(limits.aggregationPeriodMs, stop);
      this.#buffered.delete(key);
      const outcome = await this.#sendSum(tenant, buffered.batches, limits);
      this.#bufferedBytes -= buffered.sizeBytes;
      buffered.outcome.resolve(outcome);
      if (outcome) this.#reportFailure(tenant, buffered.batches.length, limits, outcome);
    });
    return buffered;
  }

  /** Waits until the aggregation period has elapsed, or until the process starts shutting down. */
  async #waitForPeriod(periodMs: number, stop: AbortSignal): Promise<void> {
    try {
      await this.#deps.clock.sleep(periodMs, stop);
    } catch (error) {
      if (!stop.aborted) throw error;
    }
  }

  /**
   * Sums the buffered batches and sends the result. The timeout starts now, so it does not include
   * the time that the batches spent waiting.
   */
  async #sendSum(
    tenant: string,
    batches: readonly KeyedBatch[],
    limits: TenantLimits,
  ): Promise<StoreOutcome> {
    const { preparer, sender, clock } = this.#deps;
    using timeout = deadline(limits.segmentWriterTimeoutMs, clock);
    try {
      const first = batches[0]!;
      const parts = batches.map(({ columns }) => columns);
      const columns = parts.length === 1 ? first.columns : await preparer.sumProfiles(parts, timeout.signal);
      const sum = { serviceName: first.serviceName, fingerprint: first.fingerprint, columns };
      const [outcome] = await sender.send(tenant, [sum], { ...limits, asyncIngest: false }, timeout.signal);
      return outcome;
    } catch (error) {
      return error instanceof DomainError
        ? error
        : new InternalError("profiles could not be aggregated", { cause: error });
    }
  }

  #reportFailure(tenant: string, profiles: number, limits: TenantLimits, error: Error): void {
    this.#deps.metrics.backgroundFailures.inc({ tenant }, profiles);
    this.#deps.logger.error("aggregated profiles were not stored", {
      tenant,
      profiles,
      acknowledged: limits.asyncIngest,
      error,
    });
  }
}
