import { diskErrorOf, DomainError, isRetryable, UnavailableError } from "@hearth/errors";
import type { ObjectStore } from "@hearth/object-store";
import {
  hedged,
  retry,
  TokenBucket,
  withTimeLimit,
  type Clock,
  type Random,
  type RetryPolicy,
  type Runner,
} from "@hearth/runtime";

import type { SegmentWriterSettings } from "../config.ts";
import type { SegmentWriterMetrics, Status } from "../metrics.ts";

export interface SegmentUploaderDeps {
  readonly objectStore: ObjectStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: SegmentWriterMetrics;
}

/**
 * Describes an upload error in a way that is safe to show to the client. For unexpected errors, we
 * hide the details and refer the client to the server's log.
 */
function reasonOf(error: unknown): string {
  const failure = diskErrorOf(error, "");
  if (failure) return failure.message;
  return error instanceof DomainError ? error.message : "see the server's log";
}

/**
 * Uploads objects with a timeout and retries. A slow segment upload is hedged by starting a second
 * upload in parallel.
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
    const put = (runner: Runner, signal: AbortSignal): Promise<void> =>
      runner === "first"
        ? this.#put(key, bytes, signal)
        : this.#timed(metrics.hedgedUploadSeconds, () => this.#put(key, bytes, signal));
    await this.#timed(metrics.uploadSeconds, () =>
      this.#limited("segment upload", (signal) => hedged(put, policy, clock, signal)),
    );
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
      await this.#limited("dead letter upload", (signal) => this.#put(key, meta, signal));
      metrics.deadLetters.inc({ status: "success" });
    } catch (error) {
      metrics.deadLetters.inc({ status: "error" });
      throw error;
    }
  }

  #put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    return retry(() => this.#deps.objectStore.put(key, bytes, {}, signal), this.#retries, this.#deps, signal);
  }

  async #limited(what: string, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    try {
      await withTimeLimit({ ms: this.#settings.uploadTimeoutMs, what }, this.#deps.clock, work);
    } catch (error) {
      throw new UnavailableError(`${what} failed: ${reasonOf(error)}`, {
        cause: error,
        retryAfterMs: this.#settings.uploadRetryMaxPeriodMs,
      });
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
