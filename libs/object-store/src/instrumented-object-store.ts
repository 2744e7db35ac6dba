import { Code, DomainError } from "@hearth/errors";
import { TokenBucket, type Clock } from "@hearth/runtime";
import {
  counter,
  histogram,
  unprefixed,
  withSpan,
  type Logger,
  type MetricRegistry,
} from "@hearth/telemetry";

import {
  type ByteRange,
  type ListEntry,
  type ListOptions,
  type ObjectContent,
  ObjectExistsError,
  type ObjectInfo,
  ObjectNotFoundError,
  type ObjectStore,
  type PutOptions,
} from "./object-store.ts";
import { StorageError } from "./remote/bucket-client.ts";

export type ObjectStoreMetrics = ReturnType<typeof objectStoreMetrics>;

/**
 * The values of the `operation` metric label. The names match those that existing dashboards
 * expect.
 */
type Operation = "upload" | "get" | "get_range" | "attributes" | "delete" | "iter" | "check";

const OPERATION_SECONDS = [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 0.6, 1, 3, 6, 9, 20, 30, 60, 90, 120];

/**
 * Registers the object store metrics. Call this only once per registry. The metric names have no
 * prefix, so that they match the names used by other object storage clients.
 */
export function objectStoreMetrics(registry: MetricRegistry) {
  const labels = ["bucket", "operation"] as const;
  return registry.define({
    operations: unprefixed(
      counter("objstore_bucket_operations_total", "Number of bucket operations.", labels),
    ),
    failures: unprefixed(
      counter(
        "objstore_bucket_operation_failures_total",
        "Number of failed bucket operations, except for missing objects and canceled operations.",
        labels,
      ),
    ),
    seconds: unprefixed(
      histogram(
        "objstore_bucket_operation_duration_seconds",
        "Duration of successful bucket operations.",
        OPERATION_SECONDS,
        labels,
      ),
    ),
  });
}

const LOG_BUDGET = { ratePerSecond: 0.1, burst: 5 };

/**
 * Wraps an object store to record metrics and tracing spans for its operations. It also logs the
 * details of remote storage failures, because those details are not passed on to callers.
 */
export class InstrumentedObjectStore implements ObjectStore {
  readonly #inner: ObjectStore;
  readonly #bucket: string;
  readonly #metrics: ObjectStoreMetrics;
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, "warn">;
  readonly #logBudget: TokenBucket;

  /** Wraps the `inner` store. `deps.bucket` is used as the `bucket` label on all metrics. */
  constructor(
    inner: ObjectStore,
    deps: { bucket: string; metrics: ObjectStoreMetrics; clock: Clock; logger: Pick<Logger, "warn"> },
  ) {
    this.#inner = inner;
    this.#bucket = deps.bucket;
    this.#metrics = deps.metrics;
    this.#clock = deps.clock;
    this.#logger = deps.logger;
    this.#logBudget = new TokenBucket(LOG_BUDGET, deps.clock);
  }

  put(key: string, bytes: ObjectContent, options: PutOptions, signal: AbortSignal): Promise<void> {
    return this.#measure("upload", key, () => this.#inner.put(key, bytes, options, signal));
  }

  get(key: string, signal: AbortSignal): Promise<Uint8Array> {
    return this.#measure("get", key, () => this.#inner.get(key, signal));
  }

  getRange(key: string, range: ByteRange, signal: AbortSignal): Promise<Uint8Array> {
    return this.#measure("get_range", key, () => this.#inner.getRange(key, range, signal));
  }

  head(key: string, signal: AbortSignal): Promise<ObjectInfo> {
    return this.#measure("attributes", key, () => this.#inner.head(key, signal));
  }

  delete(key: string, signal: AbortSignal): Promise<void> {
    return this.#measure("delete", key, () => this.#inner.delete(key, signal));
  }

  /**
   * Lists objects and records how long the listing took. Entries are yielded lazily, so the
   * duration includes the time that the caller spends processing them.
   */
  async *list(prefix: string, options: ListOptions, signal: AbortSignal): AsyncGenerator<ListEntry> {
    const labels = { bucket: this.#bucket, operation: "iter" };
    const startedMs = this.#clock.monotonicMs();
    this.#metrics.operations.inc(labels);
    try {
      yield* this.#inner.list(prefix, options, signal);
      this.#metrics.seconds.observe(labels, (this.#clock.monotonicMs() - startedMs) / 1000);
    } catch (error) {
      this.#recordError(labels, error);
      throw error;
    }
  }

  checkAccess(signal: AbortSignal): Promise<void> {
    return this.#measure("check", "", () => this.#inner.checkAccess(signal));
  }

  #recordError(labels: { bucket: string; operation: string }, error: unknown): void {
    if (isFailure(error)) this.#metrics.failures.inc(labels);
    if (error instanceof StorageError && this.#logBudget.tryTake())
      this.#logger.warn("a request to object storage failed", { problem: error.report });
  }

  async #measure<T>(operation: Operation, key: string, work: () => Promise<T>): Promise<T> {
    const labels = { bucket: this.#bucket, operation };
    const startedMs = this.#clock.monotonicMs();
    this.#metrics.operations.inc(labels);
    try {
      const result = await withSpan(`objstore.${operation}`, { "objstore.key": key }, work);
      this.#metrics.seconds.observe(labels, (this.#clock.monotonicMs() - startedMs) / 1000);
      return result;
    } catch (error) {
      this.#recordError(labels, error);
      throw error;
    }
  }
}

/**
 * Returns whether an error should be counted as a storage failure. "Not found", "already exists"
 * and cancellation are normal outcomes and do not count.
 */
function isFailure(error: unknown): boolean {
  if (error instanceof ObjectNotFoundError || error instanceof ObjectExistsError) return false;
  return !(error instanceof DomainError) || error.code !== Code.Canceled;
}
