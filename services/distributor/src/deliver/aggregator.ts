import { DomainError, InternalError } from "@hearth/errors";
import { SESSION_LABEL, sortLabels, type Label } from "@hearth/labels";
import type { TenantLimits } from "@hearth/limits";
import { readColumnsHeader, seriesKey } from "@hearth/profile";
import { deadline, ByteCache, scaledLimit, TaskGroup, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { DistributorMetrics } from "../metrics.ts";
import type { Batch, StoreOutcome } from "../prepare/batch.ts";
import type { EncodedProfile } from "../prepare/prepare-profiles.ts";
import type { Preparer } from "../prepare/worker/preparer.ts";
import type { BatchSender } from "./batch-sender.ts";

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
      const { serviceName, fingerprint, minTimeMs } = first;
      const sum = { serviceName, fingerprint, minTimeMs, columns };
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

/** A batch from one pushed profile, with the keys needed to aggregate it. */
export interface KeyedBatch extends Batch {
  /**
   * The aggregation key, made up of the tenant, service, profile name, labels and time window.
   * Batches with the same key can be summed.
   */
  readonly key: string;
  /** An ID that combines the profile ID and the service name. A retried push gets the same ID. */
  readonly id: string;
}

/**
 * Attaches an aggregation key and an ID to each batch of a profile.
 *
 * @param labels - the labels as the client sent them. The session ID label is left out of the key,
 *   so that profiles from different instances of a service can be summed.
 */
export function keyedBatches(
  tenant: string,
  { batches, counts }: EncodedProfile,
  labels: readonly Label[],
  { aggregationWindowMs, aggregationPeriodMs }: TenantLimits,
): KeyedBatch[] {
  const windowMs = Math.max(aggregationWindowMs, aggregationPeriodMs);
  const sorted = sortLabels(labels.filter(({ name }) => name !== SESSION_LABEL));
  return batches.map(({ serviceName, fingerprint, minTimeMs, columns }) => {
    const { timeMs = 0, profileId } = readColumnsHeader(columns);
    const window = Math.floor(timeMs / windowMs);
    return {
      serviceName,
      fingerprint,
      minTimeMs,
      columns,
      key: JSON.stringify([tenant, serviceName, counts.profileName, window, seriesKey(sorted)]),
      id: `${Buffer.from(profileId).toString("hex")} ${serviceName}`,
    };
  });
}

/**
 * The memory for series keys. Evicting a key is harmless: the next profile of that series is simply
 * sent without aggregation.
 */
const SERIES_KEYS_BYTES = 64 * 2 ** 20;

/**
 * Tracks how often each series is pushed. Only frequent series are aggregated, so that infrequent
 * series are not needlessly delayed by the aggregation period.
 */
export class SeriesFrequency {
  readonly #lastArrivalMs = new ByteCache<number>(scaledLimit(SERIES_KEYS_BYTES));
  #longestPeriodMs = 0;

  /**
   * Records that a profile has arrived for `key`, and returns whether the previous profile for that
   * key arrived within the last `periodMs`.
   */
  isFrequent(key: string, nowMs: number, periodMs: number): boolean {
    this.#longestPeriodMs = Math.max(this.#longestPeriodMs, periodMs);
    this.#lastArrivalMs.expire(nowMs, this.#longestPeriodMs);
    const previousMs = this.#lastArrivalMs.peek(key);
    this.#lastArrivalMs.set(key, nowMs, 8);
    return previousMs !== undefined && nowMs - previousMs <= periodMs;
  }
}

/**
 * Each profile is remembered for at least this long, unless it is evicted early to stay within
 * `MEMORY_BYTES`. Client retries are expected to arrive within this window.
 */
const REMEMBERED_MS = 5 * 60_000;
/** This holds about 65,000 profiles. */
const MEMORY_BYTES = 32 * 2 ** 20;
const ENTRY_BYTES = 200;

/** An attempt to store a profile. */
export interface Attempt {
  /** Whether the profile was sent on its own, or summed with other profiles. */
  readonly type: "direct" | "aggregated";
  /** The eventual outcome of the attempt. The promise never rejects. */
  readonly outcome: Promise<StoreOutcome>;
}

interface Entry extends Attempt {
  hasFailed: boolean;
}

/**
 * Remembers recent attempts to store profiles, keyed by profile ID, so that retries are not counted
 * twice. Storage normally detects duplicates by their ID, but an aggregated profile is stored under
 * a new ID. We therefore detect retries here and respond to them with the outcome of the first
 * attempt.
 *
 * If a direct (unaggregated) attempt failed, the profile may have been stored anyway. The retry
 * must then be sent directly too, so that storage can recognize the ID. If an aggregated attempt
 * failed, we forget the attempt and treat the retry as a new profile.
 */
class RecentProfiles {
  readonly #entries = new ByteCache<Entry>(scaledLimit(MEMORY_BYTES));

  /**
   * Looks up the previous attempt to store a profile, and returns one of the following:
   *
   * - The attempt's outcome, if it is still in progress or has succeeded.
   * - `"retry"`, if the profile was sent without aggregation and the attempt failed.
   * - `undefined`, if there is no record of the profile.
   */
  find(id: string, nowMs: number): Promise<StoreOutcome> | "retry" | undefined {
    this.#entries.expire(nowMs, REMEMBERED_MS);
    const entry = this.#entries.peek(id);
    return entry?.hasFailed ? "retry" : entry?.outcome;
  }

  add(id: string, attempt: Attempt): void {
    const entry = { ...attempt, hasFailed: false };
    this.#entries.set(id, entry, ENTRY_BYTES);
    void attempt.outcome.then((error) => {
      if (error === undefined) return;
      entry.hasFailed = true;
      if (attempt.type === "aggregated" && this.#entries.peek(id) === entry) this.#entries.delete(id);
    });
  }
}
