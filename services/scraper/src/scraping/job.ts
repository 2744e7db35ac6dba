import { setMaxListeners } from "node:events";
import { type Ledger, TaskGroup, Turns } from "@hearth/runtime";

import type { Discovery, Sink } from "../discovery/discovery.ts";
import { dnsDiscovery, type DnsResolver } from "../discovery/dns.ts";
import { candidatesOf, fileDiscovery } from "../discovery/files.ts";
import { kubernetesDiscoveries } from "../discovery/kubernetes.ts";
import { annotatedCandidates, podCandidates } from "../discovery/pod-candidates.ts";
import type { Get } from "../http/http-get.ts";
import type { JobConfig } from "../jobs/job-config.ts";
import type { HttpConfig } from "../jobs/job-schema.ts";
import type { Problem } from "../problem.ts";
import { targetsOf, type Candidate, type Target } from "../targets/target.ts";
import { TargetLoop, type LoopDeps } from "./target-loop.ts";

export interface JobDeps extends Omit<LoopDeps, "job" | "get"> {
  readonly connect: (config: HttpConfig, baseDir: string) => Get;
  readonly resolver: DnsResolver;
  /** Counts the targets of all jobs, by tenant. */
  readonly targetRoom: Ledger;
}

interface Running {
  readonly loop: TargetLoop;
  readonly stop: AbortController;
  /** Several sources may name the same target, which is scraped only once. */
  sourceCount: number;
}

interface Source {
  readonly keys: readonly string[];
  /** Whether some of its targets were left out because of `-scrape.max-targets`. */
  readonly isCut: boolean;
}

/** Runs the discoveries of a job, and a loop for each target that they find. */
export class Job implements AsyncDisposable {
  readonly config: JobConfig;
  readonly #deps: JobDeps & LoopDeps;
  readonly #discoveries: TaskGroup;
  readonly #loops: TaskGroup;
  readonly #running = new Map<string, Running>();
  readonly #failures = new Map<Discovery, Problem>();
  #cutSourceCount = 0;

  constructor(config: JobConfig, deps: JobDeps) {
    this.config = config;
    this.#deps = { ...deps, job: config, get: deps.connect(config.entry, config.baseDir) };
    this.#discoveries = new TaskGroup(this.#onFailure);
    this.#loops = new TaskGroup(this.#onFailure);
    setMaxListeners(0, this.#discoveries.signal);
  }

  start(): void {
    for (const discovery of discoveriesOf(this.config, this.#deps))
      this.#discoveries.spawn("discovery", (stop) => this.#discover(discovery, stop));
  }

  /** Yields the targets that this replica is responsible for. */
  *ownTargets(): Generator<TargetLoop> {
    for (const { loop } of this.#running.values()) if (loop.isOwned) yield loop;
  }

  get problems(): Problem[] {
    const tooMany: Problem = {
      reason: "too_many_targets",
      message: `some targets are not scraped, because there are more than ${this.#deps.targetRoom.capacity}`,
      remedy: "raise -scrape.max-targets, or drop targets with relabel_configs",
    };
    return [...this.#failures.values(), ...(this.#cutSourceCount > 0 ? [tooMany] : [])];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#discoveries.stop();
    const turns = new Turns(this.#deps.clock);
    for (const key of this.#running.keys()) {
      this.#remove(key);
      await turns.pass();
    }
    await this.#loops.stop();
  }

  readonly #onFailure = (task: string, error: unknown): void =>
    this.#deps.logger.error("background task failed", { job: this.config.name, task, error });

  /**
   * Runs a discovery, and restarts it once there is room for targets that were left out.
   * Remembering those instead would take the memory that the limit is meant to bound.
   */
  async #discover(discovery: Discovery, stop: AbortSignal): Promise<never> {
    const sources = new Map<string, Source>();
    for (;;) {
      const run = { tasks: new TaskGroup(this.#onFailure), isCut: false, hasReported: false };
      const sink: Sink = {
        set: async (source, candidates) => {
          await this.#replace(sources, source, candidates);
          if (sources.get(source)?.isCut) run.isCut = true;
        },
        keepOnly: async (kept) => {
          for (const source of sources.keys()) if (!kept.has(source)) await sink.set(source, []);
        },
        report: (problem) => {
          run.hasReported = true;
          this.#report(discovery, problem);
        },
      };
      run.tasks.spawn("discovery", (restart) => discovery(sink, restart));
      try {
        // A slow list might never get to its end if we did not wait for its report.
        do await this.#deps.clock.sleep(this.config.intervalMs, stop);
        while (!(run.hasReported && run.isCut && this.#hasRoom));
      } finally {
        await run.tasks.stop();
      }
    }
  }

  get #hasRoom(): boolean {
    return this.#deps.targetRoom.fits(this.config.tenant, 1);
  }

  /** Adds the new targets before it removes the old ones, so that those in both keep running. */
  async #replace(sources: Map<string, Source>, name: string, candidates: Iterable<Candidate>): Promise<void> {
    const turns = new Turns(this.#deps.clock);
    const old = sources.get(name);
    const keys: string[] = [];
    // These targets don't fit yet, but may get the places of old ones.
    const successors = new Map<string, Target>();
    let isCut = false;
    for (const candidate of candidates) {
      for (const target of targetsOf(candidate, this.config)) {
        if (this.#acquire(target)) keys.push(target.key);
        else if (successors.size < (old?.keys.length ?? 0)) successors.set(target.key, target);
        else isCut ||= !successors.has(target.key);
      }
      await turns.pass();
    }
    for (const key of old?.keys ?? []) {
      if (--this.#running.get(key)!.sourceCount === 0) this.#remove(key);
      await turns.pass();
    }
    for (const target of successors.values()) {
      if (this.#acquire(target)) keys.push(target.key);
      else isCut = true;
      await turns.pass();
    }
    if (isCut && this.#cutSourceCount === 0)
      this.#deps.logger.warn("too many targets; raise -scrape.max-targets", { job: this.config.name });
    this.#cutSourceCount += Number(isCut) - Number(old?.isCut ?? false);
    if (keys.length > 0 || isCut) sources.set(name, { keys, isCut });
    else sources.delete(name);
  }

  #acquire(target: Target): boolean {
    const known = this.#running.get(target.key);
    if (known) return ++known.sourceCount > 0;
    if (!this.#hasRoom) return false;
    this.#deps.targetRoom.add(this.config.tenant, 1);
    const [loop, stop] = [new TargetLoop(target, this.#deps), new AbortController()];
    this.#running.set(target.key, { loop, stop, sourceCount: 1 });
    this.#loops.spawn("target", () =>
      loop.run(stop.signal).catch((error: unknown) => {
        if (!stop.signal.aborted) throw error;
      }),
    );
    return true;
  }

  #remove(key: string): void {
    this.#running.get(key)?.stop.abort();
    this.#running.delete(key);
    this.#deps.targetRoom.add(this.config.tenant, -1);
  }

  #report(discovery: Discovery, problem: Problem | undefined): void {
    if (problem === undefined) return void this.#failures.delete(discovery);
    const { name } = this.config;
    const { message, remedy } = problem;
    this.#deps.metrics.discoveryFailures.inc({ scrape_job: name });
    if (message !== this.#failures.get(discovery)?.message)
      this.#deps.logger.warn("cannot find targets", { job: name, problem: message, remedy });
    this.#failures.set(discovery, problem);
  }
}

function discoveriesOf({ entry, baseDir }: JobConfig, deps: JobDeps): Discovery[] {
  const kubernetes = {
    ...deps,
    connect: (config: HttpConfig) => deps.connect(config, baseDir),
    candidatesOf: entry.pod_annotations ? annotatedCandidates : podCandidates,
  };
  return [
    (sink) => sink.set("static", candidatesOf(entry.static_configs)).then(() => sink.report(undefined)),
    ...entry.file_sd_configs.map((config) => fileDiscovery(config, baseDir, deps.clock)),
    ...entry.dns_sd_configs.map((config) => dnsDiscovery(config, deps.resolver, deps.clock)),
    ...entry.kubernetes_sd_configs.flatMap((config) => kubernetesDiscoveries(config, kubernetes)),
  ];
}
