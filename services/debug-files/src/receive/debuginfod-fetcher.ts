import { InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import type { LimitsSource } from "@hearth/limits";
import { normalizeBuildId, type BuildLocation } from "@hearth/object-store";
import { deadline, FairQueue, Ledger, limitBytes, RecentMap, TaskGroup, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { DebugInfoStore } from "@hearth/tenant-store/debug-files";
import { debuginfodUrlsOf, type DebugInfoSettings } from "./config.ts";
import { DebuginfodServer } from "./debuginfod-server.ts";
import type { DebugInfoMetrics } from "./metrics.ts";
import { uploadTimeoutMs } from "./uploads.ts";

export interface DebuginfodFetcherDeps {
  readonly store: DebugInfoStore;
  readonly limits: LimitsSource;
  readonly clock: Clock;
  readonly metrics: DebugInfoMetrics;
  readonly logger: Logger;
}

/** How long we remember that a file is stored or missing, and how soon we look again otherwise. */
const SETTLED_MS = 3_600_000;
const UNSETTLED_MS = 30_000;
const MEMORY_BYTES = 8 * 2 ** 20;
/** If a tenant's queue is full, a binary is skipped until it appears in another profile. */
const MAX_WAITING_PER_TENANT = 1_000;
/** Otherwise, a client that invents build IDs could cause any number of requests. */
const PAUSE_MS = 250;
const FILE = { name: "from debuginfod", goBuildId: "", otelFileId: "", type: 2 } as const;

/** Fetches the debug information that new profiles lack, and stores it like an upload. */
export class DebuginfodFetcher implements AsyncDisposable {
  readonly #settings: DebugInfoSettings;
  readonly #deps: DebuginfodFetcherDeps;
  readonly #servers: readonly DebuginfodServer[];
  readonly #tasks: TaskGroup;
  /** The monotonic time until which each binary is left alone. */
  readonly #quietUntilMs = new RecentMap<string, number>(MEMORY_BYTES);
  readonly #queue = new FairQueue<{ readonly owner: string; readonly buildId: string }>();
  readonly #waiting = new Ledger({ ceiling: MAX_WAITING_PER_TENANT });
  #runningCount = 0;

  constructor(settings: DebugInfoSettings, deps: DebuginfodFetcherDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#servers = debuginfodUrlsOf(settings).map((url) => new DebuginfodServer(url, deps.clock));
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
  }

  /** Fetches the files of these binaries in the background, unless they were looked at recently. */
  note(tenant: string, buildIds: readonly string[]): void {
    const { limits, clock } = this.#deps;
    if (
      this.#servers.length === 0 ||
      this.#tasks.signal.aborted ||
      !limits.limitsFor(tenant).symbolizerEnabled
    )
      return;
    for (const buildId of buildIds.flatMap((text) => normalizeBuildId(text) ?? [])) {
      if (!this.#waiting.fits(tenant, 1)) return;
      if ((this.#quietUntilMs.get(`${tenant}/${buildId}`) ?? -Infinity) > clock.monotonicMs()) continue;
      this.#leaveAlone({ tenant, buildId }, SETTLED_MS);
      this.#waiting.add(tenant, 1);
      this.#queue.add({ owner: tenant, buildId });
      if (this.#runningCount === this.#settings.maxConcurrentFetches) continue;
      this.#runningCount++;
      this.#tasks.spawn("debuginfod", (stop) => this.#fetchWaiting(stop));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks.stop();
    for (const server of this.#servers) await server[Symbol.asyncDispose]();
  }

  async #fetchWaiting(stop: AbortSignal): Promise<void> {
    for (let next = this.#queue.take(); next; next = this.#queue.take()) {
      const build = { tenant: next.owner, buildId: next.buildId };
      this.#waiting.add(build.tenant, -1);
      const isSettled = await this.#provide(build, stop).catch((error: unknown) =>
        this.#report(build, error, stop),
      );
      if (!isSettled) this.#leaveAlone(build, UNSETTLED_MS);
      await this.#deps.clock.sleep(PAUSE_MS, stop);
    }
    this.#runningCount--;
  }

  /** Returns false if we should look again soon. */
  async #provide(build: BuildLocation, stop: AbortSignal): Promise<boolean> {
    const found = await this.#deps.store.state(build, stop);
    if (found.state === "full" || found.state === "indexing") return found.state === "full";
    const supplement = found.state === "missing" ? undefined : found.missingSupplement;
    if (supplement !== undefined) {
      this.note(build.tenant, [supplement]);
      return false;
    }
    let isSettled = true;
    for (const server of this.#servers) {
      try {
        if (!server.admit()) isSettled = false;
        // Once a new file is indexed, it may turn out to need a supplement.
        else if (await this.#fetch(server, build, stop)) return found.state !== "missing";
      } catch (error) {
        isSettled = this.#report({ ...build, server: server.host }, error, stop) && isSettled;
      }
    }
    return isSettled;
  }

  async #fetch(server: DebuginfodServer, build: BuildLocation, stop: AbortSignal): Promise<boolean> {
    const { store, limits, clock, metrics } = this.#deps;
    const timeoutMs = uploadTimeoutMs(this.#settings);
    const quotaBytes = limits.limitsFor(build.tenant).debugInfoQuotaBytes;
    using limit = deadline(timeoutMs, clock, stop, "the download (-debug-info.upload-timeout)");
    const keep = async (body: AsyncIterable<Uint8Array>): Promise<void> => {
      const offer = { file: FILE, staleMs: this.#settings.uploadStaleMs + timeoutMs, quotaBytes };
      if ((await store.claim(build, offer, limit.signal)) !== "granted") return;
      await store.receive({ ...build, quotaBytes, needsBuildId: true }, this.#limited(body), limit.signal);
      await store.finish(build, limit.signal);
    };
    const startMs = clock.monotonicMs();
    let status = "error";
    try {
      status = (await server.fetch(build.buildId, keep, limit.signal)) ? "success" : "not_found";
      return status === "success";
    } finally {
      metrics.debuginfodSeconds.observe({ status }, (clock.monotonicMs() - startMs) / 1000);
    }
  }

  #limited(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const maxBytes = this.#settings.maxUploadBytes || Infinity;
    const problem = `the file is larger than ${maxBytes} bytes (-debug-info.max-upload-size)`;
    return limitBytes(body, maxBytes, () => new ResourceExhaustedError(problem));
  }

  /** Logs a failure, and returns whether trying again soon would fail in the same way. */
  #report(facts: BuildLocation & { readonly server?: string }, error: unknown, stop: AbortSignal): boolean {
    if (stop.aborted) throw error;
    this.#deps.logger.warn("cannot fetch debug information from debuginfod", { ...facts, error });
    return error instanceof InvalidArgumentError || error instanceof ResourceExhaustedError;
  }

  #leaveAlone({ tenant, buildId }: BuildLocation, durationMs: number): void {
    this.#quietUntilMs.set(`${tenant}/${buildId}`, this.#deps.clock.monotonicMs() + durationMs, 8);
  }
}
