import {
  DeadlineExceededError,
  diskErrorOf,
  DomainError,
  isRetryable,
  isStorageFailure,
  RETRY,
  storageFailure,
  UnavailableError,
} from "@hearth/errors";
import type { ObjectStore } from "@hearth/object-store";
import {
  hedged,
  retry,
  TokenBucket,
  withTimeLimit,
  type Clock,
  type Random,
  type RetryPolicy,
  type HedgeAttempt,
} from "@hearth/runtime";

import type { SegmentWriterSettings } from "../config.ts";
import type { SegmentWriterMetrics, Status } from "../metrics.ts";

export interface SegmentUploaderDeps {
  readonly objectStore: ObjectStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: SegmentWriterMetrics;
}

/** Stores an object, retrying after transient failures. */
type Put = (key: string, bytes: Uint8Array, signal: AbortSignal) => Promise<void>;

/**
 * Uploads objects with a timeout and retries. A slow segment upload is hedged: a second attempt
 * runs alongside the first.
 */
export class SegmentUploader {
  readonly #settings: SegmentWriterSettings;
  readonly #deps: SegmentUploaderDeps;
  readonly #retries: RetryPolicy;
  readonly #hedges: TokenBucket;

  constructor(settings: SegmentWriterSettings, deps: SegmentUploaderDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#retries = {
      attempts: settings.uploadMaxRetries + 1,
      minBackoffMs: settings.uploadRetryMinPeriodMs,
      maxBackoffMs: settings.uploadRetryMaxPeriodMs,
      isRetryable,
    };
    const rate = { ratePerSecond: settings.uploadHedgeRateMax, burst: settings.uploadHedgeRateBurst };
    this.#hedges = new TokenBucket(rate, deps.clock);
  }

  /**
   * Uploads a segment.
   *
   * @throws {UnavailableError} if the upload fails or times out. The object may still appear in the
   *   bucket later.
   */
  async upload(key: string, bytes: Uint8Array): Promise<void> {
    const { clock, metrics } = this.#deps;
    const policy = { afterMs: this.#settings.uploadHedgeAfterMs, mayHedge: () => this.#hedges.tryTake() };
    const hedgedPut = (put: Put, limit: AbortSignal): Promise<void> => {
      const run = (runner: HedgeAttempt, signal: AbortSignal): Promise<void> =>
        runner === "first"
          ? put(key, bytes, signal)
          : this.#timed(metrics.hedgedUploadSeconds, () => put(key, bytes, signal));
      return hedged(run, policy, clock, limit);
    };
    await this.#timed(metrics.uploadSeconds, () => this.#limited("segment upload", hedgedPut));
  }

  /**
   * Uploads the metadata of a segment that could not be registered, so that the metastore can find
   * and register the segment later.
   *
   * @throws {UnavailableError} if the upload fails or times out. The object may still appear in the
   *   bucket later.
   */
  async putDeadLetter(key: string, meta: Uint8Array): Promise<void> {
    const { metrics } = this.#deps;
    try {
      await this.#limited("dead letter upload", (put, signal) => put(key, meta, signal));
      metrics.deadLetters.inc({ status: "success" });
    } catch (error) {
      metrics.deadLetters.inc({ status: "error" });
      throw error;
    }
  }

  /** Runs `work` under the upload timeout, with a function that retries its puts. */
  async #limited(what: string, work: (put: Put, signal: AbortSignal) => Promise<void>): Promise<void> {
    const { objectStore, clock } = this.#deps;
    const { uploadTimeoutMs, uploadRetryMaxPeriodMs } = this.#settings;
    let lastFailure: unknown;
    const remember = (error: unknown): never => {
      if (isStorageFailure(error)) lastFailure = error;
      throw error;
    };
    const put: Put = (key, bytes, signal) =>
      retry(() => objectStore.put(key, bytes, {}, signal).catch(remember), this.#retries, this.#deps, signal);
    try {
      await withTimeLimit({ ms: uploadTimeoutMs, what }, clock, (signal) => work(put, signal));
    } catch (error) {
      // If the time ran out between retries, the last failure says more than the timeout.
      const cause = error instanceof DeadlineExceededError ? (lastFailure ?? error) : error;
      const failure = storageFailure({
        problem: `${problemOf(cause, uploadTimeoutMs)}, so the ${what} failed`,
        setting: cause instanceof DeadlineExceededError ? "-segment-writer.upload-timeout" : "",
        remedy: RETRY,
      });
      throw new UnavailableError(failure, { cause, retryAfterMs: uploadRetryMaxPeriodMs });
    }
  }

  async #timed(histogram: SegmentWriterMetrics["uploadSeconds"], work: () => Promise<void>): Promise<void> {
    const startedMs = this.#deps.clock.monotonicMs();
    const observe = (status: Status): void =>
      histogram.observe({ status }, (this.#deps.clock.monotonicMs() - startedMs) / 1000);
    try {
      await work();
      observe("success");
    } catch (error) {
      observe("error");
      throw error;
    }
  }
}

/** Describes why a put failed, in a way that is safe to show to clients. */
function problemOf(error: unknown, timeoutMs: number): string {
  if (isStorageFailure(error)) return error.message;
  if (error instanceof DeadlineExceededError)
    return `object storage failed to respond within ${timeoutMs} ms (-segment-writer.upload-timeout)`;
  const known = diskErrorOf(error, "") ?? (error instanceof DomainError ? error : undefined);
  return `object storage failed: ${known?.message ?? `unexpected ${error instanceof Error ? error.name : "error"}`}`;
}
