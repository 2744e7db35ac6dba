import { setMaxListeners } from "node:events";
import { TaskGroup, TimeSlicer } from "@hearth/runtime";

import {
  candidatesOf,
  type Discovery,
  dnsDiscovery,
  type DnsResolver,
  fileDiscovery,
  type Sink,
} from "../discovery/discovery.ts";
import { kubernetesDiscoveries } from "../discovery/kubernetes.ts";
import { annotatedCandidates, podCandidates } from "../discovery/pod-candidates.ts";
import type { Get } from "../http/http-get.ts";
import type { JobConfig } from "../jobs/job-config.ts";
import type { HttpConfig } from "../jobs/job-schema.ts";
import type { Problem } from "../problem.ts";
import { targetsOf, type Candidate, type Target } from "../targets/target.ts";
import type { FairnessKey, FairShares } from "./fair-shares.ts";
import { TargetLoop, type LoopDeps } from "./target-loop.ts";

export interface JobDeps extends Omit<LoopDeps, "job" | "get"> {
  readonly connect: (config: HttpConfig, baseDir: string) => Get;
  readonly resolver: DnsResolver;
  /** Counts the targets of all jobs, to share `-scrape.max-targets` fairly. */
  readonly targetShares: FairShares<RunningTarget>;
}

interface RunningTarget {
  readonly job: Job;
  readonly loop: TargetLoop;
  readonly stop: AbortController;
  /** Several sources may name the same target, which is scraped only once. */
  readonly sources: Set<Source>;
}

/** A file, DNS name or pod in which a discovery has found targets. */
interface Source {
  readonly discovery: Discovery;
  readonly targets: Set<RunningTarget>;
}

/** Runs the discoveries of a job, and a loop for each target that they find. */
export class Job implements AsyncDisposable {
  readonly config: JobConfig;
  readonly #deps: JobDeps & LoopDeps;
  readonly #discoveries: TaskGroup;
  readonly #loops: TaskGroup;
  readonly #running = new Map<string, RunningTarget>();
  readonly #failures = new Map<Discovery, Problem>();
  /** The sources with targets that `-scrape.max-targets` has left out, and their fairness keys. */
  readonly #truncatedSources = new Map<Source, FairnessKey>();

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
      message: `some targets are not scraped, because all jobs together have more than ${this.#deps.targetShares.capacity}, and this one has its share`,
      remedy: "raise -scrape.max-targets, or drop targets with relabel_configs",
    };
    return [...this.#failures.values(), ...(this.#truncatedSources.size > 0 ? [tooMany] : [])];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#discoveries.stop();
    const slicer = new TimeSlicer(this.#deps.clock);
    for (const running of this.#running.values()) {
      this.#remove(running);
      await slicer.yieldIfDue();
    }
    await this.#loops.stop();
  }

  readonly #onFailure = (task: string, error: unknown): void =>
    this.#deps.logger.error("background task failed", { job: this.config.name, task, error });

  /**
   * Runs a discovery, and restarts it once there is room for targets that were left out.
   * Remembering those targets instead would take the memory that the limit is meant to bound.
   */
  async #discover(discovery: Discovery, stop: AbortSignal): Promise<never> {
    const sources = new Map<string, Source>();
    for (;;) {
      const run = { tasks: new TaskGroup(this.#onFailure), hasReported: false };
      const sink: Sink = {
        set: (name, candidates) =>
          this.#replace(sources, name, { discovery, targets: new Set() }, candidates),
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
        // Wait for the first report, or restarts could keep a slow listing from ever finishing.
        do await this.#deps.clock.sleep(this.config.intervalMs, stop);
        while (!(run.hasReported && this.#hasCapacityFor(discovery)));
      } finally {
        await run.tasks.stop();
      }
    }
  }

  /** Returns whether one of the targets that were left out of a discovery would be admitted now. */
  #hasCapacityFor(discovery: Discovery): boolean {
    const { targetShares } = this.#deps;
    const fairnessKeys = new Map<string, FairnessKey>();
    for (const [source, fairnessKey] of this.#truncatedSources)
      if (source.discovery === discovery) fairnessKeys.set(fairnessKey.group, fairnessKey);
    return [...fairnessKeys.values()].some(
      (fairnessKey) => targetShares.fits(1) || targetShares.itemsToEvictFor(fairnessKey, 1),
    );
  }

  /** Adds the new targets before it removes the old ones, so that those in both keep running. */
  async #replace(
    sources: Map<string, Source>,
    name: string,
    source: Source,
    candidates: Iterable<Candidate>,
  ): Promise<void> {
    const slicer = new TimeSlicer(this.#deps.clock);
    const old = sources.get(name);
    // These targets don't fit yet, but may fit once the old ones are removed.
    const deferred = new Map<string, readonly [Target, FairnessKey]>();
    for (const candidate of candidates) {
      const namespace = candidate.labels["__meta_kubernetes_namespace"] ?? "";
      const fairnessKey = {
        tenant: this.config.tenant,
        group: JSON.stringify([this.config.name, namespace]),
      };
      for (const target of targetsOf(candidate, this.config)) {
        if (this.#acquire(source, target, fairnessKey) || deferred.has(target.key)) continue;
        if (deferred.size < (old?.targets.size ?? 0)) deferred.set(target.key, [target, fairnessKey]);
        else this.#markTruncated(source, fairnessKey);
      }
      await slicer.yieldIfDue();
    }
    for (const running of old?.targets ?? []) {
      running.sources.delete(old!);
      if (running.sources.size === 0) this.#remove(running);
      await slicer.yieldIfDue();
    }
    for (const [target, fairnessKey] of deferred.values()) {
      if (!this.#acquire(source, target, fairnessKey)) this.#markTruncated(source, fairnessKey);
      await slicer.yieldIfDue();
    }
    if (old) this.#truncatedSources.delete(old);
    if (source.targets.size > 0 || this.#truncatedSources.has(source)) sources.set(name, source);
    else sources.delete(name);
  }

  #acquire(source: Source, target: Target, fairnessKey: FairnessKey): boolean {
    const running = this.#running.get(target.key) ?? this.#start(target, fairnessKey);
    if (running === undefined) return false;
    running.sources.add(source);
    source.targets.add(running);
    return true;
  }

  /** At capacity, a target displaces the newest one of a larger tenant, job or namespace. */
  #start(target: Target, fairnessKey: FairnessKey): RunningTarget | undefined {
    const { targetShares } = this.#deps;
    if (!targetShares.fits(1)) {
      const other = targetShares.itemsToEvictFor(fairnessKey, 1)?.newest();
      if (other === undefined) return undefined;
      for (const source of other.sources) other.job.#markTruncated(source, other.loop.fairnessKey);
      other.job.#remove(other);
    }
    const [loop, stop] = [new TargetLoop(target, fairnessKey, this.#deps), new AbortController()];
    const running = { job: this, loop, stop, sources: new Set<Source>() };
    targetShares.set(fairnessKey, running, 1);
    this.#running.set(target.key, running);
    this.#loops.spawn("target", () =>
      loop.run(stop.signal).catch((error: unknown) => {
        if (!stop.signal.aborted) throw error;
      }),
    );
    return running;
  }

  #remove(running: RunningTarget): void {
    running.stop.abort();
    for (const source of running.sources) source.targets.delete(running);
    this.#running.delete(running.loop.target.key);
    this.#deps.targetShares.set(running.loop.fairnessKey, running, 0);
  }

  #markTruncated(source: Source, fairnessKey: FairnessKey): void {
    if (this.#truncatedSources.size === 0)
      this.#deps.logger.warn("too many targets; raise -scrape.max-targets", { job: this.config.name });
    this.#truncatedSources.set(source, fairnessKey);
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
