import type { Transport } from "@connectrpc/connect";
import { ResourceExhaustedError } from "@hearth/errors";
import { labelValue } from "@hearth/labels";
import { childController, type Clock, type Random, type TaskGroup } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import type { PreparedScrape, ScrapeTask, TimedBaseline } from "../delta/prepare-scrape.ts";
import { download, type Download } from "../http/download.ts";
import type { Get } from "../http/http-get.ts";
import type { JobConfig } from "../jobs/job-config.ts";
import type { ScraperMetrics } from "../metrics.ts";
import { messageOf, ScrapeError, type Problem } from "../problem.ts";
import type { Target } from "../targets/target.ts";
import type { BaselineMemory, Buffers, Reservation } from "./memory.ts";
import { pushProfile } from "./push-profile.ts";
import type { Replicas } from "./replicas.ts";
import type { Owner } from "./shares.ts";
import { nextSlotMs, recordingSeconds } from "./slots.ts";

const MAX_CLOCK_REWIND_MS = 60_000;

export interface LoopDeps {
  readonly job: JobConfig;
  readonly get: Get;
  readonly distributor: Transport;
  readonly prepare: (task: ScrapeTask, owner: Owner, signal: AbortSignal) => Promise<PreparedScrape>;
  readonly replicas: Pick<Replicas, "owns">;
  /** Whether other replicas may exist. */
  readonly isReplicated: boolean;
  readonly maxProfileBytes: number;
  readonly buffers: Buffers;
  readonly baselineMemory: BaselineMemory;
  /** Runs the scrapes. A downloaded profile is stored even if its target goes away. */
  readonly scrapes: Pick<TaskGroup, "spawn">;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: ScraperMetrics;
  readonly logger: Logger;
}

export interface LastScrape {
  readonly slotMs: number;
  readonly endMs: number;
  readonly problem: Problem | undefined;
}

/**
 * Scrapes one target in every slot (scrape interval) in which this replica is responsible for it.
 * The totals of a scrape are kept as the baseline, which the next scrape subtracts to get a delta.
 */
export class TargetLoop {
  readonly target: Target;
  /** The tenant, job and namespace that the target's memory is charged to. */
  readonly owner: Owner;
  /** Whether this replica was responsible when the current slot began. */
  isOwned: boolean;
  last: LastScrape | undefined;
  readonly #deps: LoopDeps;
  #baseline: TimedBaseline | undefined;

  constructor(target: Target, owner: Owner, deps: LoopDeps) {
    this.owner = owner;
    this.target = target;
    this.#deps = deps;
    this.isOwned = deps.replicas.owns(deps.job.name, target.address);
  }

  get problem(): Problem | undefined {
    return this.target.problem ?? this.last?.problem;
  }

  dropBaseline(): void {
    this.#setBaseline(undefined);
  }

  /** Rejects when `stop` aborts. */
  async run(stop: AbortSignal): Promise<never> {
    const { clock, job, replicas, metrics } = this.#deps;
    const { address } = this.target;
    try {
      // Slots only advance, even if the clock is set back a little, so none is scraped twice.
      for (let slotMs = nextSlotMs(address, job.intervalMs, clock.nowMs()); ;) {
        while (clock.nowMs() < slotMs && !this.#isFarAhead(slotMs))
          await clock.sleep(slotMs - clock.nowMs(), stop);
        stop.throwIfAborted();
        if (this.#isFarAhead(slotMs)) {
          this.#setBaseline(undefined);
          slotMs = nextSlotMs(address, job.intervalMs, clock.nowMs());
          continue;
        }
        this.isOwned = replicas.owns(job.name, address);
        const currentMs = this.#openSlotMs();
        if (!this.isOwned || this.target.problem) {
          this.#setBaseline(undefined);
          this.last = undefined;
        } else if (currentMs > slotMs)
          metrics.missedSlots.inc({ scrape_job: job.name }, (currentMs - slotMs) / job.intervalMs);
        else await this.#startScrape(slotMs, stop);
        slotMs = Math.max(currentMs, slotMs + job.intervalMs);
      }
    } finally {
      this.#setBaseline(undefined);
    }
  }

  /** Returns whether the clock has been set back too far to wait for a slot. */
  #isFarAhead(slotMs: number): boolean {
    const { clock, job } = this.#deps;
    return slotMs > clock.nowMs() + job.intervalMs + MAX_CLOCK_REWIND_MS;
  }

  /** Returns the first slot in which a scrape can still begin, which is until its middle. */
  #openSlotMs(): number {
    const { clock, job } = this.#deps;
    return nextSlotMs(this.target.address, job.intervalMs, clock.nowMs() - job.intervalMs / 2 - 1);
  }

  /** Resolves before the push ends, so that a slow distributor does not delay the next scrape. */
  #startScrape(slotMs: number, stop: AbortSignal): Promise<void> {
    const { buffers, scrapes } = this.#deps;
    const prepared = Promise.withResolvers<void>();
    scrapes.spawn("scrape", async (shutdown) => {
      using memory = buffers.reserve(this.owner, shutdown);
      try {
        const { profile, problem } = await this.#fetch(slotMs, memory, stop).finally(prepared.resolve);
        memory.resize(profile?.length ?? 0);
        if (profile) await pushProfile(this.target, profile, this.#deps, memory.signal);
        this.#recordResult(slotMs, problem);
      } catch (error) {
        if (error instanceof ScrapeError || !stop.aborted) this.#recordResult(slotMs, problemOf(error));
      }
    });
    return prepared.promise;
  }

  async #fetch(
    slotMs: number,
    memory: Reservation,
    stop: AbortSignal,
  ): Promise<{ profile: Uint8Array | undefined; problem: Problem | undefined }> {
    const { job, prepare, isReplicated, maxProfileBytes, metrics } = this.#deps;
    const { intervalMs } = job;
    const { requestedMs, ...response } = await this.#download(slotMs, memory, stop);
    const slotCount = Math.max(1, (this.#openSlotMs() - slotMs) / intervalMs);
    const valueKind =
      this.target.valueKind === "recording" ? { requestedMs, intervalMs, slotCount } : this.target.valueKind;
    // A delta cannot span a missed slot if another replica may have stored that slot. Nor can we
    // tell when godeltaprof's delta begins, since a failed request may or may not have reset it.
    const maySpan = !isReplicated && valueKind === "totals";
    const hasGap = !maySpan && (this.#baseline?.timeMs ?? Infinity) < slotMs - intervalMs;
    const previous = hasGap ? undefined : this.#baseline;
    const task = {
      ...response,
      maxSizeBytes: maxProfileBytes,
      timeMs: slotMs,
      intervalMs,
      valueKind,
      previous,
    };
    const result = await prepare(task, this.owner, memory.signal);
    if (result.type === "rejected") throw new ScrapeError(result.problem);
    if (result.outcome !== undefined && result.outcome !== "delta")
      metrics.baselines.inc({ scrape_job: job.name, reason: hasGap ? "gap" : result.outcome });
    return { profile: result.profile, problem: this.#setBaseline(result.baseline) };
  }

  async #download(
    slotMs: number,
    memory: Reservation,
    stop: AbortSignal,
  ): Promise<Download & { requestedMs: number }> {
    const { job, clock, maxProfileBytes } = this.#deps;
    const url = new URL(this.target.url);
    let requestedMs = 0;
    if (this.target.valueKind === "recording") {
      const most = recordingSeconds(job.intervalMs, clock.nowMs() - slotMs);
      const wanted = Math.floor(Number(url.searchParams.get("seconds")));
      const seconds = wanted > 0 ? Math.min(wanted, most) : most;
      url.searchParams.set("seconds", String(seconds));
      requestedMs = seconds * 1000;
    }
    const timeoutMs = job.entry.scrape_timeout + requestedMs;
    const reserve = (sizeBytes: number): void => memory.resize(sizeBytes);
    const limits = { timeoutMs, maxBytes: maxProfileBytes, fairnessKey: this.owner.group, reserve };
    using either = childController(stop);
    memory.signal.addEventListener("abort", () => either.abort(memory.signal.reason), { once: true });
    return { ...(await download(url, limits, this.#deps, either.signal)), requestedMs };
  }

  /** Replaces the baseline. If the new one does not fit, there is none, and we return why. */
  #setBaseline(baseline: TimedBaseline | undefined): Problem | undefined {
    const problem = this.#deps.baselineMemory.replace(this, sizeOf(baseline));
    this.#baseline = problem ? undefined : baseline;
    return problem;
  }

  #recordResult(slotMs: number, problem: Problem | undefined): void {
    const { job, clock, metrics, logger } = this.#deps;
    metrics.scrapes.inc({ scrape_job: job.name, result: problem?.reason ?? "success" });
    if (problem && problem.reason !== this.last?.problem?.reason) {
      const [instance, profile] = ["instance", "__name__"].map((name) =>
        labelValue(this.target.labels, name),
      );
      const { message, remedy } = problem;
      logger.warn("scrape failed", { job: job.name, instance, profile, problem: message, remedy });
    }
    if (!this.last || slotMs > this.last.slotMs || this.#isFarAhead(this.last.slotMs))
      this.last = { slotMs, endMs: clock.nowMs(), problem };
  }
}

function sizeOf(baseline: TimedBaseline | undefined): number {
  return baseline ? baseline.keys.byteLength + baseline.totals.byteLength : 0;
}

function problemOf(error: unknown): Problem {
  if (error instanceof ScrapeError) return error.problem;
  const message = messageOf(error);
  return error instanceof ResourceExhaustedError
    ? { reason: "overloaded", message, remedy: "raise -scrape.worker-threads, or add scrapers" }
    : { reason: "internal", message, remedy: "check that the scraper has enough memory" };
}
