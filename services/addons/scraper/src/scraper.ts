import { setMaxListeners } from "node:events";
import { isDeepStrictEqual } from "node:util";
import type { Transport } from "@connectrpc/connect";
import { ScraperService as ScraperRpc } from "@hearth/proto/hearth/scraper/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { TaskGroup } from "@hearth/runtime";
import type { MetricRegistry } from "@hearth/telemetry";
import { Caller } from "@hearth/tenancy";

import type { ScrapeSettings } from "./config.ts";
import type { JobConfig } from "./jobs/job-config.ts";
import { scraperMetrics } from "./metrics.ts";
import { messageOf, type Problem } from "./problem.ts";
import { Job, type JobDeps } from "./scraping/job.ts";
import { BaselineMemory, InFlightBudget } from "./scraping/memory.ts";
import { Replicas, type ReplicasDeps } from "./scraping/replicas.ts";
import { FairShares } from "./scraping/fair-shares.ts";
import { listTargets } from "./scraping/target-list.ts";

export interface ScraperDeps
  extends ReplicasDeps, Pick<JobDeps, "connect" | "resolver" | "prepare" | "logger"> {
  readonly publicApi: (caller: Caller) => Transport;
  readonly registry: MetricRegistry;
  /** `reload` returns whether the jobs have changed, and throws if the new ones are invalid. */
  readonly jobs: { readonly current: readonly JobConfig[]; reload?(): Promise<boolean> };
}

const RELOAD_INTERVAL_MS = 5000;
/** At shutdown, profiles that have been downloaded get this long to be stored. */
const DRAIN_MS = 5000;
const DRAIN_POLL_MS = 50;

/** The details may concern other tenants, so they are only in the log. */
const INVALID_FILE: Problem = {
  reason: "configuration",
  message: "the scrape configuration has become invalid, so the previous one still applies",
  remedy: "correct -scrape.config-file; the scraper's log says what is wrong",
};

/** One replica. It runs the configured jobs, and shares their targets with its peers. */
export class Scraper implements AsyncDisposable {
  readonly #deps: ScraperDeps;
  readonly #shared: Omit<JobDeps, "distributor">;
  readonly #replicas: Replicas;
  readonly #tasks: TaskGroup;
  readonly #scrapes: TaskGroup;
  #jobs: Job[] = [];
  #reloadFailure: string | undefined;

  constructor(settings: ScrapeSettings, deps: ScraperDeps) {
    const onFailure = (task: string, error: unknown): void =>
      deps.logger.error("background task failed", { task, error });
    this.#deps = deps;
    this.#replicas = new Replicas(deps);
    this.#tasks = new TaskGroup(onFailure);
    this.#scrapes = new TaskGroup(onFailure);
    setMaxListeners(0, this.#tasks.signal, this.#scrapes.signal);
    this.#shared = {
      ...deps,
      replicas: this.#replicas,
      isReplicated: deps.peers !== undefined,
      maxProfileBytes: settings.maxProfileBytes,
      buffers: new InFlightBudget(settings.maxBufferBytes),
      baselineMemory: new BaselineMemory(settings.maxBaselineBytes),
      targetShares: new FairShares(settings.maxTargets),
      scrapes: this.#scrapes,
      metrics: scraperMetrics(deps.registry),
    };
    deps.registry.onScrape(() => this.#setGauges());
  }

  /** Implements `hearth.scraper.v1.ScraperService`, for the internal port. */
  get service(): ServiceRegistration {
    return implement(ScraperRpc, {
      heartbeat: ({ caller }) => ({ callee: this.#replicas.receiveHeartbeat(caller) }),
      listOwnTargets: ({ tenant }) => {
        const jobs = this.#jobs.filter(({ config }) => config.tenant === tenant);
        const problems = this.#reloadFailure !== undefined && jobs.length > 0 ? [INVALID_FILE] : [];
        return { replicaId: this.#replicas.id, list: listTargets(jobs, problems) };
      },
    });
  }

  start(): void {
    this.#tasks.spawn("jobs", async (stop) => {
      await this.#applyJobs(stop);
      while (this.#deps.jobs.reload) {
        await this.#deps.clock.sleep(RELOAD_INTERVAL_MS, stop);
        if (await this.#reload()) await this.#applyJobs(stop);
      }
    });
    if (this.#deps.peers) this.#tasks.spawn("heartbeats", (stop) => this.#replicas.sendHeartbeatsUntil(stop));
  }

  /**
   * Stops scraping before it tells the peers to take over, so that no interval is scraped twice.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const { clock, logger } = this.#deps;
    const { buffers } = this.#shared;
    await this.#tasks.stop();
    await Promise.all(this.#jobs.splice(0).map((job) => job[Symbol.asyncDispose]()));
    this.#replicas.jobs = [];
    await this.#replicas.sendHeartbeats();
    const endMs = clock.monotonicMs() + DRAIN_MS;
    while (buffers.usedBytes > 0 && clock.monotonicMs() < endMs) await clock.sleep(DRAIN_POLL_MS);
    if (buffers.usedBytes > 0)
      logger.warn("some scraped profiles were not stored", { bytes: buffers.usedBytes });
    await this.#scrapes.stop();
  }

  /**
   * Starts and stops jobs to match the configuration. Unchanged jobs keep running, so they keep the
   * previous scrapes from which they compute deltas.
   */
  async #applyJobs(stop: AbortSignal): Promise<void> {
    const configs = this.#deps.jobs.current;
    const isWanted = ({ config }: Job): boolean =>
      configs.some(({ entry }) => isDeepStrictEqual(entry, config.entry));
    const outdated = this.#jobs.filter((job) => !isWanted(job));
    this.#jobs = this.#jobs.filter((job) => !outdated.includes(job));
    await Promise.all(outdated.map((job) => job[Symbol.asyncDispose]()));
    // Announce our jobs first, so that the peers release our share of targets before we begin.
    this.#replicas.jobs = configs.map(({ name }) => name);
    await this.#replicas.sendHeartbeats(stop);
    for (const config of configs) {
      if (this.#jobs.some((job) => job.config.name === config.name)) continue;
      const distributor = this.#deps.publicApi(Caller.forTenants([config.tenant]));
      const job = new Job(config, { ...this.#shared, distributor });
      this.#jobs.push(job);
      job.start();
    }
    this.#deps.logger.info("scraping", { jobs: this.#replicas.jobs.join(",") });
  }

  async #reload(): Promise<boolean> {
    try {
      const hasChanged = await this.#deps.jobs.reload?.();
      this.#reloadFailure = undefined;
      return hasChanged === true;
    } catch (error) {
      const problem = messageOf(error);
      if (problem !== this.#reloadFailure)
        this.#deps.logger.error("keeping the previous scrape configuration", { problem });
      this.#reloadFailure = problem;
      return false;
    }
  }

  #setGauges(): void {
    const { metrics, buffers, baselineMemory } = this.#shared;
    metrics.targets.reset();
    for (const job of this.#jobs) {
      const counts = { up: 0, down: 0, pending: 0 };
      for (const { problem, last } of job.ownTargets()) counts[problem ? "down" : last ? "up" : "pending"]++;
      for (const [state, count] of Object.entries(counts))
        metrics.targets.set({ scrape_job: job.config.name, state }, count);
    }
    metrics.bufferBytes.set(buffers.usedBytes);
    metrics.baselineBytes.set(baselineMemory.usedBytes);
    metrics.replicas.set(this.#replicas.count);
    metrics.configIsValid.set(this.#reloadFailure === undefined ? 1 : 0);
  }
}
