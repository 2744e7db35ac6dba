import { failureClassOf, StalledError } from "@hearth/errors";
import { DEBUG_INFO_CHANGED_KEY, type BuildLocation, type ObjectStore } from "@hearth/object-store";
import {
  backoffMs,
  childController,
  deadline,
  VirtualTimes,
  Sleeper,
  TaskGroup,
  UlidFactory,
  type Clock,
  type Random,
} from "@hearth/runtime";
import { counter, type Logger, type MetricRegistry } from "@hearth/telemetry";
import {
  ChangeWatch,
  findUnindexed,
  IndexClaim,
  listIndexRequests,
  tenantsWithDebugInfo,
  type IndexOutcome,
  type IndexRequest,
} from "@hearth/tenant-store/debug-files";

import type { IndexerSettings } from "./config.ts";
import type { IndexTask } from "./index-worker.ts";

export interface IndexerDeps {
  readonly objectStore: ObjectStore;
  /** Indexes a file. Aborting the signal must stop the work. */
  readonly build: (task: IndexTask, signal: AbortSignal) => Promise<IndexOutcome>;
  /** Returns the size of the largest file that is indexed for a tenant, or 0 for any size. */
  readonly maxFileBytes: (tenant: string) => number;
  /** Whether all uploads arrive in this process, and are announced with `wake`. */
  readonly isAlone: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/** How often we look for files whose index request (left in the bucket on upload) was lost. */
const SCAN_INTERVAL_MS = 3_600_000;
/**
 * After this time slice, a file is interrupted if a waiting tenant has had less indexing time.
 * The work on the file is then lost, so its time slice doubles with each interruption, which lets a
 * large file finish however busy other tenants are.
 */
const FIRST_TIME_SLICE_MS = 5_000;
const WAITING_TENANTS_POLL_MS = 2_000;
/** Besides the indexing time, a tenant is charged a millisecond per this many bytes of a file. */
const BYTES_PER_MS = 100_000;
/** After this many failures in a round, the bucket is probably down. */
const MAX_FAILURES = 8;
/**
 * After this many workers have crashed on a file, we index only its function names, and wait for
 * the longest backoff before trying it in full again.
 */
const MAX_CRASHES = 2;
/** The backoff for a file that ran out of memory or time, which other work may have caused. */
const RETRY_PAUSES = { minBackoffMs: 5 * 60_000, maxBackoffMs: 24 * 3_600_000 };
/** The time allowed for storing an index, before a worker's claim on the file counts as stale. */
const STORE_INDEX_MS = 60_000;
const RELEASE_CLAIM_MS = 2_000;
const PAUSE_AFTER_FAILURE_MS = 30_000;
const FAILURE_PAUSES = { minBackoffMs: PAUSE_AFTER_FAILURE_MS, maxBackoffMs: 10 * 60_000 };
const THREAD_FAILED = "indexing ran out of memory (-memory-limit), or the stored file is corrupt";

/**
 * Indexes uploaded debug files in the background, one at a time. Tenants share the time equally. A
 * worker (a process that runs an indexer) first claims a file in the bucket, so that no other
 * worker indexes it too.
 */
export class DebugInfoIndexer implements AsyncDisposable {
  readonly #settings: IndexerSettings;
  readonly #deps: IndexerDeps;
  readonly #tasks: TaskGroup;
  readonly #sleeper: Sleeper;
  readonly #ulids: UlidFactory;
  readonly #metrics: ReturnType<typeof indexerMetrics>;
  /** The files that scans have found. */
  readonly #found = new Map<string, IndexRequest>();
  /** Files pause after a transient failure, so that other files can be indexed. */
  readonly #failing = new Map<string, { count: number; untilMs: number }>();
  /** How often each file was interrupted for another tenant. */
  readonly #interruptions = new Map<string, number>();
  /** How many milliseconds more each tenant has been charged than the tenant served last. */
  readonly #virtualTimes = new VirtualTimes();
  readonly #tenantsToScan = new Set<string>();
  readonly #watch: ChangeWatch;
  /** Whether the last listing found no request, so that the next can wait for an announcement. */
  #isIdle = false;
  #scannedMs = -Infinity;
  #isWoken = false;

  constructor(settings: IndexerSettings, deps: IndexerDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
    this.#sleeper = new Sleeper(deps.clock);
    this.#watch = new ChangeWatch(DEBUG_INFO_CHANGED_KEY, deps.clock);
    this.#ulids = new UlidFactory(deps);
    this.#metrics = indexerMetrics(deps.registry);
  }

  start(): void {
    this.#tasks.signal.addEventListener("abort", () => this.wake());
    this.#tasks.spawn("index debug files", (stop) => this.#runUntil(stop));
  }

  /** Looks for new files now. */
  wake(): void {
    this.#isWoken = true;
    this.#sleeper.wake();
  }

  /** Stops indexing, and releases the current file so that another worker can claim it. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks.stop();
  }

  async #runUntil(stop: AbortSignal): Promise<void> {
    for (let pauseMs = this.#settings.pollIntervalMs; ;) {
      if (!this.#isWoken && pauseMs > 0) await this.#sleeper.sleep(pauseMs);
      if (stop.aborted) return;
      this.#isWoken = false;
      try {
        pauseMs = await this.#round(stop);
      } catch (error) {
        if (stop.aborted) return;
        this.#deps.logger.warn("cannot index debug files; trying again later", { error });
        pauseMs = PAUSE_AFTER_FAILURE_MS;
      }
    }
  }

  /** Indexes files until new ones may have arrived, and returns how long to wait afterwards. */
  async #round(stop: AbortSignal): Promise<number> {
    const { clock, isAlone } = this.#deps;
    const { pollIntervalMs } = this.#settings;
    const failures = await this.#scan(stop);
    const requests = await this.#requests(stop);
    if (requests.length === 0) {
      this.#virtualTimes.clear();
      this.#interruptions.clear();
      if (failures.length === 0 && isAlone)
        return this.#found.size > 0 ? RETRY_PAUSES.minBackoffMs : SCAN_INTERVAL_MS;
    }
    const waiting = this.#byTenant(requests);
    const endMs = clock.monotonicMs() + pollIntervalMs;
    let hasWorked = false;
    while (waiting.size > 0) {
      if (hasWorked && (this.#isWoken || clock.monotonicMs() >= endMs)) break;
      const tenant = this.#virtualTimes.next(waiting.keys())!;
      const request = waiting.get(tenant)!.shift()!;
      if (waiting.get(tenant)!.length === 0) waiting.delete(tenant);
      const [key, startMs] = [keyOf(request), clock.monotonicMs()];
      try {
        if (await this.#serve(request, stop)) hasWorked = true;
        this.#failing.delete(key);
      } catch (error) {
        const count = this.#failing.get(key)?.count ?? 0;
        const untilMs = clock.monotonicMs() + backoffMs(FAILURE_PAUSES, count);
        this.#failing.set(key, { count: count + 1, untilMs });
        if (stop.aborted) throw error;
        // One tenant's unreadable folders must not hold up the others.
        if (failures.push(error) >= MAX_FAILURES) waiting.delete(tenant);
      } finally {
        this.#virtualTimes.charge(tenant, 1 + clock.monotonicMs() - startMs);
      }
    }
    if (!hasWorked && failures.length > 0) throw failures[0];
    return hasWorked ? 0 : pollIntervalMs;
  }

  async #requests(signal: AbortSignal): Promise<IndexRequest[]> {
    const { clock, objectStore } = this.#deps;
    const due = [...this.#found.values()].filter(({ notBeforeMs = 0 }) => notBeforeMs <= clock.nowMs());
    const list = (): Promise<IndexRequest[]> => listIndexRequests(objectStore, signal);
    const mayWait = this.#isIdle && !this.#deps.isAlone;
    const listed = (await (mayWait ? this.#watch.listIfChanged(objectStore, list, signal) : list())) ?? [];
    this.#isIdle = listed.length === 0;
    return [...listed, ...due];
  }

  /** Groups the requests that are not pausing after a failure. */
  #byTenant(requests: readonly IndexRequest[]): Map<string, IndexRequest[]> {
    const nowMs = this.#deps.clock.monotonicMs();
    const ready = requests.filter((request) => (this.#failing.get(keyOf(request))?.untilMs ?? 0) <= nowMs);
    return Map.groupBy(ready, ({ tenant }) => tenant);
  }

  /**
   * Resolves once a file has used up its time slice, and a waiting tenant has had less indexing
   * time.
   */
  async #untilPreempted(build: BuildLocation, signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    await clock.sleep(FIRST_TIME_SLICE_MS * 2 ** (this.#interruptions.get(keyOf(build)) ?? 0), signal);
    for (;;) {
      // The next round reports a failure of the bucket.
      const tenants = [...this.#byTenant(await this.#requests(signal).catch(() => [])).keys()];
      const elapsedMs = clock.monotonicMs() - startMs;
      if (tenants.some((tenant) => tenant !== build.tenant && this.#virtualTimes.of(tenant) < elapsedMs))
        return;
      await clock.sleep(WAITING_TENANTS_POLL_MS, signal);
    }
  }

  /** Returns the errors of the tenants that could not be scanned. The next round retries them. */
  async #scan(stop: AbortSignal): Promise<unknown[]> {
    const { objectStore, clock } = this.#deps;
    if (clock.monotonicMs() - this.#scannedMs >= SCAN_INTERVAL_MS) {
      for (const tenant of await tenantsWithDebugInfo(objectStore, stop)) this.#tenantsToScan.add(tenant);
      this.#scannedMs = clock.monotonicMs();
      this.#isIdle = false;
    }
    const failures: unknown[] = [];
    for (const tenant of this.#tenantsToScan) {
      try {
        for (const build of await findUnindexed(objectStore, { ...this.#settings, tenant }, stop))
          this.#found.set(keyOf(build), build);
        this.#tenantsToScan.delete(tenant);
      } catch (error) {
        if (failures.push(error) === MAX_FAILURES) break;
      }
    }
    return failures;
  }

  /** Returns false if another worker is indexing the file. */
  async #serve({ key, tenant, buildId }: IndexRequest, stop: AbortSignal): Promise<boolean> {
    const build = { tenant, buildId };
    const { objectStore, clock } = this.#deps;
    const { memoryBytes, timeoutMs } = this.#settings;
    const rules = { nowMs: clock.nowMs(), staleMs: 2 * timeoutMs + STORE_INDEX_MS, memoryBytes };
    const claim = await IndexClaim.take(objectStore, build, rules, stop);
    if (claim === "busy") return false;
    if (claim !== "done") {
      this.#virtualTimes.charge(tenant, claim.content.sizeBytes / BYTES_PER_MS);
      // Keep the request if indexing was interrupted, or another upload of the binary is waiting.
      if (!(await this.#index(build, claim, stop)) || !claim.isLast) return true;
    }
    this.#found.delete(keyOf(build));
    if (key !== undefined) await objectStore.delete(key, stop);
    return true;
  }

  /** Returns false if the file was interrupted for another tenant. */
  async #index(build: BuildLocation, claim: IndexClaim, stop: AbortSignal): Promise<boolean> {
    const { clock, logger } = this.#deps;
    const startMs = clock.monotonicMs();
    try {
      const outcome = await this.#runPreemptibly(
        build,
        (slice) => this.#outcomeOf(build, claim, slice),
        stop,
      );
      if (outcome === undefined) {
        logger.info("interrupted the indexing of a debug file for another tenant", { ...build });
        await claim.release(stop);
        return false;
      }
      const isStored = await claim.finish(outcome, this.#ulids.next(), stop);
      const { state, problem, missingSupplement, retry } = outcome;
      this.#metrics.files.inc({ state });
      logger.info(isStored ? "indexed a debug file" : "dropped a debug file that is deleted or no better", {
        ...build,
        state,
        problem,
        elapsedMs: Math.round(clock.monotonicMs() - startMs),
      });
      // A "failed" file may be a supplementary one (DWARF that binaries share), which has no code,
      // so we scan for the files that wait for it. The scan also schedules the `retry` of an
      // outcome.
      if (state === "failed" || missingSupplement !== undefined || retry)
        this.#tenantsToScan.add(build.tenant);
      return true;
    } catch (error) {
      using limit = deadline(RELEASE_CLAIM_MS, clock);
      // If this fails too, our claim on the file expires by itself.
      await claim.release(limit.signal).catch(() => undefined);
      throw error;
    }
  }

  /** Runs `work`, and returns undefined if the file's slice ends first. */
  async #runPreemptibly<T>(
    build: BuildLocation,
    work: (slice: AbortSignal) => Promise<T>,
    stop: AbortSignal,
  ): Promise<T | undefined> {
    using slice = childController(stop);
    const watching = this.#untilPreempted(build, slice.signal).then(
      () => slice.abort(),
      () => undefined,
    );
    const key = keyOf(build);
    try {
      const result = await work(slice.signal);
      this.#interruptions.delete(key);
      return result;
    } catch (error) {
      if (stop.aborted || !slice.signal.aborted) throw error;
      this.#interruptions.set(key, (this.#interruptions.get(key) ?? 0) + 1);
      return undefined;
    } finally {
      slice.abort();
      await watching;
    }
  }

  /**
   * Tries the whole file, and then only its function names if that took too long or ended the
   * thread. The outcome is then provisional: it has a time at which the whole file is tried again.
   */
  async #outcomeOf(
    build: BuildLocation,
    { content, crashCount, earlier }: IndexClaim,
    stop: AbortSignal,
  ): Promise<IndexOutcome> {
    const { memoryBytes, timeoutMs } = this.#settings;
    const maxBytes = this.#deps.maxFileBytes(build.tenant) || Infinity;
    if (content.sizeBytes > maxBytes)
      return {
        state: "failed",
        problem: `the file is larger than ${maxBytes} bytes (-symbolizer.max-symbol-size-bytes)`,
      };
    const count = earlier?.retry?.count ?? 0;
    const pauseMs = backoffMs(RETRY_PAUSES, crashCount >= MAX_CRASHES ? Infinity : count);
    const retry = () => ({ count: count + 1, atMs: Math.ceil(this.#deps.clock.nowMs() + pauseMs) });
    let failure: Pick<IndexOutcome, "problem" | "exceededBytes"> | undefined;
    if (crashCount >= MAX_CRASHES)
      failure = { problem: "workers have crashed while indexing the file", exceededBytes: memoryBytes };
    // `MAX_CRASHES` crashes skip the full attempt, and one more skips the names too.
    for (const namesOnly of [false, true].slice(Math.max(0, crashCount - MAX_CRASHES + 1))) {
      using limit = deadline(timeoutMs, this.#deps.clock, stop);
      try {
        const outcome = await this.#deps.build({ build, content, memoryBytes, namesOnly }, limit.signal);
        return failure ? { ...outcome, ...failure, retry: retry() } : outcome;
      } catch (error) {
        if (stop.aborted || (!limit.signal.aborted && failureClassOf(error) === "transient")) throw error;
        this.#deps.logger.warn("cannot index a debug file", { ...build, namesOnly, error });
        if (error instanceof StalledError)
          failure ??= { problem: "indexing made no progress (-thread-stall-limit)" };
        failure ??= limit.signal.aborted
          ? { problem: `indexing takes longer than ${timeoutMs} ms (-symbolizer.index-timeout)` }
          : { problem: THREAD_FAILED, exceededBytes: memoryBytes };
      }
    }
    return { state: "failed", ...failure, retry: retry() };
  }
}

function keyOf({ tenant, buildId }: BuildLocation): string {
  return `${tenant}/${buildId}`;
}

function indexerMetrics(registry: MetricRegistry) {
  return registry.define({
    files: counter("symbolizer_indexed_files_total", "Debug files that were indexed, by result.", ["state"]),
  });
}
