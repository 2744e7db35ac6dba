import { failureClassOf } from "@hearth/errors";
import type { BuildLocation, ObjectStore } from "@hearth/object-store";
import {
  backoffMs,
  deadline,
  Sleeper,
  TaskGroup,
  UlidFactory,
  type Clock,
  type Random,
} from "@hearth/runtime";
import { counter, type Logger, type MetricRegistry } from "@hearth/telemetry";
import {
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
  readonly isMemoryShort: () => boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/** How often we look for files whose request was lost. */
const SCAN_INTERVAL_MS = 3_600_000;
/** A tenant with many files may have this many indexed before the others get a turn. */
const FILES_PER_TURN = 8;
/** A file that has taken this many workers down with it is set aside for the longest pause. */
const MAX_CRASHES = 2;
/** The pauses of a file that ran out of memory or time, which other work may have caused. */
const RETRY_PAUSES = { minBackoffMs: 5 * 60_000, maxBackoffMs: 24 * 3_600_000 };
const STORE_MS = 60_000;
const RELEASE_MS = 2_000;
const PAUSE_AFTER_FAILURE_MS = 30_000;
const FAILURE_PAUSES = { minBackoffMs: PAUSE_AFTER_FAILURE_MS, maxBackoffMs: 10 * 60_000 };
const THREAD_FAILED = "indexing ran out of memory (-memory-limit), or the stored file is damaged";

/** Indexes uploaded debug files in the background, one at a time. */
export class DebugInfoIndexer implements AsyncDisposable {
  readonly #settings: IndexerSettings;
  readonly #deps: IndexerDeps;
  readonly #tasks: TaskGroup;
  readonly #sleeper: Sleeper;
  readonly #ulids: UlidFactory;
  readonly #metrics: ReturnType<typeof indexerMetrics>;
  /** The files that scans have found. */
  readonly #found = new Map<string, IndexRequest>();
  /** Files pause after a transient failure, so that others get a turn. */
  readonly #failing = new Map<string, { count: number; untilMs: number }>();
  readonly #tenantsToScan = new Set<string>();
  #scannedMs = -Infinity;
  #isWoken = false;

  constructor(settings: IndexerSettings, deps: IndexerDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
    this.#sleeper = new Sleeper(deps.clock);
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

  /** Gives the file that is being indexed back. */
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

  /** Gives each tenant a turn, and returns how long to wait before the next round. */
  async #round(stop: AbortSignal): Promise<number> {
    const { clock, objectStore, isAlone, isMemoryShort } = this.#deps;
    const failures = await this.#scan(stop);
    const due = [...this.#found.values()].filter(({ notBeforeMs = 0 }) => notBeforeMs <= clock.nowMs());
    const requests = [...(await listIndexRequests(objectStore, stop)), ...due];
    if (requests.length === 0 && failures.length === 0 && isAlone)
      return this.#found.size > 0 ? RETRY_PAUSES.minBackoffMs : SCAN_INTERVAL_MS;
    let doneCount = 0;
    for (const own of Map.groupBy(requests, ({ tenant }) => tenant).values()) {
      const limit = doneCount + FILES_PER_TURN;
      for (const request of own) {
        if (doneCount === limit || isMemoryShort()) break;
        const key = keyOf(request);
        const { count = 0, untilMs = 0 } = this.#failing.get(key) ?? {};
        if (clock.monotonicMs() < untilMs) continue;
        try {
          if (await this.#serve(request, stop)) doneCount++;
          this.#failing.delete(key);
        } catch (error) {
          const pauseMs = backoffMs(FAILURE_PAUSES, count);
          this.#failing.set(key, { count: count + 1, untilMs: clock.monotonicMs() + pauseMs });
          // One unreadable folder must not hold up the others.
          if (stop.aborted || failures.push(error) >= FILES_PER_TURN) throw error;
        }
      }
    }
    if (doneCount === 0 && failures.length > 0) throw failures[0];
    return doneCount > 0 ? 0 : this.#settings.pollIntervalMs;
  }

  /** Returns the errors of the tenants that could not be scanned. They stay due. */
  async #scan(stop: AbortSignal): Promise<unknown[]> {
    const { objectStore, clock } = this.#deps;
    if (clock.monotonicMs() - this.#scannedMs >= SCAN_INTERVAL_MS) {
      for (const tenant of await tenantsWithDebugInfo(objectStore, stop)) this.#tenantsToScan.add(tenant);
      this.#scannedMs = clock.monotonicMs();
    }
    const failures: unknown[] = [];
    for (const tenant of this.#tenantsToScan) {
      try {
        for (const build of await findUnindexed(objectStore, { ...this.#settings, tenant }, stop))
          this.#found.set(keyOf(build), build);
        this.#tenantsToScan.delete(tenant);
      } catch (error) {
        if (failures.push(error) === FILES_PER_TURN) break;
      }
    }
    return failures;
  }

  /** Returns false if another worker is indexing the file. */
  async #serve({ key, tenant, buildId }: IndexRequest, stop: AbortSignal): Promise<boolean> {
    const build = { tenant, buildId };
    const { objectStore, clock } = this.#deps;
    const { memoryBytes, timeoutMs } = this.#settings;
    const rules = { nowMs: clock.nowMs(), staleMs: 2 * timeoutMs + STORE_MS, memoryBytes };
    const claim = await IndexClaim.take(objectStore, build, rules, stop);
    if (claim === "busy") return false;
    if (claim !== "done") await this.#index(build, claim, stop);
    this.#found.delete(keyOf(build));
    if (key !== undefined) await objectStore.delete(key, stop);
    return true;
  }

  async #index(build: BuildLocation, claim: IndexClaim, stop: AbortSignal): Promise<void> {
    const { clock, logger } = this.#deps;
    const startMs = clock.monotonicMs();
    try {
      const outcome = await this.#outcomeOf(build, claim, stop);
      await claim.finish(outcome, this.#ulids.next(), stop);
      const { state, problem, missingSupplement, retry } = outcome;
      this.#metrics.files.inc({ state });
      logger.info("indexed a debug file", {
        ...build,
        state,
        problem,
        elapsedMs: Math.round(clock.monotonicMs() - startMs),
      });
      // A supplementary file fails because it has no code, but other files may be waiting for it.
      // The scan also schedules the retry of a provisional result.
      if (state === "failed" || missingSupplement !== undefined || retry)
        this.#tenantsToScan.add(build.tenant);
    } catch (error) {
      using limit = deadline(RELEASE_MS, clock);
      // If this fails too, the claim becomes stale.
      await claim.release(limit.signal).catch(() => undefined);
      throw error;
    }
  }

  /**
   * Tries the whole file, and then only its names if that took too long or ended the thread. The
   * outcome is then provisional.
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
    let setback: Pick<IndexOutcome, "problem" | "exceededBytes"> | undefined;
    if (crashCount >= MAX_CRASHES)
      setback = { problem: "workers have crashed while indexing the file", exceededBytes: memoryBytes };
    for (const namesOnly of [false, true].slice(Math.max(0, crashCount - MAX_CRASHES + 1))) {
      using limit = deadline(timeoutMs, this.#deps.clock, stop);
      try {
        const outcome = await this.#deps.build({ build, content, memoryBytes, namesOnly }, limit.signal);
        return setback ? { ...outcome, ...setback, retry: retry() } : outcome;
      } catch (error) {
        if (stop.aborted || (!limit.signal.aborted && failureClassOf(error) === "transient")) throw error;
        this.#deps.logger.warn("cannot index a debug file", { ...build, namesOnly, error });
        setback ??= limit.signal.aborted
          ? { problem: `indexing takes longer than ${timeoutMs} ms (-symbolizer.index-timeout)` }
          : { problem: THREAD_FAILED, exceededBytes: memoryBytes };
      }
    }
    return { state: "failed", ...setback, retry: retry() };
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
