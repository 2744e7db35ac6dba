import { createClient, type Transport } from "@connectrpc/connect";
import {
  DeadlineExceededError,
  DomainError,
  isRetryable,
  problemOf,
  rejectionOf,
  ResourceExhaustedError,
} from "@hearth/errors";
import { fingerprint, labelValue } from "@hearth/labels";
import { SCRAPE_ID_PREFIX } from "@hearth/profile";
import { PusherService } from "@hearth/proto/push/v1";
import {
  childController,
  type Clock,
  type Random,
  retry,
  type RetryPolicy,
  type TaskGroup,
} from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import type { PreparedScrape, ScrapeTask, TimedBaseline } from "../delta/prepare-scrape.ts";
import { download, type Download } from "../http/download.ts";
import type { Get } from "../http/http-get.ts";
import type { JobConfig } from "../jobs/job-config.ts";
import type { ScraperMetrics } from "../metrics.ts";
import { messageOf, type Problem, ScrapeError } from "../problem.ts";
import type { Target } from "../targets/target.ts";
import type { FairnessKey } from "./fair-shares.ts";
import type { BaselineMemory, InFlightBudget, Reservation } from "./memory.ts";
import type { Replicas } from "./replicas.ts";
import { nextIntervalStartMs, recordingSeconds } from "./schedule.ts";

const MAX_CLOCK_REWIND_MS = 60_000;

export interface LoopDeps {
  readonly job: JobConfig;
  readonly get: Get;
  readonly distributor: Transport;
  readonly prepare: (
    task: ScrapeTask,
    fairnessKey: FairnessKey,
    signal: AbortSignal,
  ) => Promise<PreparedScrape>;
  readonly replicas: Pick<Replicas, "owns">;
  /** Whether other replicas may exist. */
  readonly isReplicated: boolean;
  readonly maxProfileBytes: number;
  readonly buffers: InFlightBudget;
  readonly baselineMemory: BaselineMemory;
  /** Runs the scrapes. A downloaded profile is stored even if its target goes away. */
  readonly scrapes: Pick<TaskGroup, "spawn">;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: ScraperMetrics;
  readonly logger: Logger;
}

export interface LastScrape {
  readonly scheduledMs: number;
  readonly endMs: number;
  readonly problem: Problem | undefined;
}

/**
 * Scrapes one target in every scrape interval in which this replica is responsible for it.
 * The totals of a scrape are kept as the baseline, which the next scrape subtracts to get a delta.
 */
export class TargetLoop {
  readonly target: Target;
  /** The tenant, job and namespace that the target's memory is charged to. */
  readonly fairnessKey: FairnessKey;
  /** Whether this replica was responsible when the current interval began. */
  isOwned: boolean;
  last: LastScrape | undefined;
  readonly #deps: LoopDeps;
  #baseline: TimedBaseline | undefined;

  constructor(target: Target, fairnessKey: FairnessKey, deps: LoopDeps) {
    this.fairnessKey = fairnessKey;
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
      // Intervals only advance, even if the clock is set back a little, so none is scraped twice.
      for (let scheduledMs = nextIntervalStartMs(address, job.intervalMs, clock.nowMs()); ;) {
        while (clock.nowMs() < scheduledMs && !this.#isFarAhead(scheduledMs))
          await clock.sleep(scheduledMs - clock.nowMs(), stop);
        stop.throwIfAborted();
        if (this.#isFarAhead(scheduledMs)) {
          this.#setBaseline(undefined);
          scheduledMs = nextIntervalStartMs(address, job.intervalMs, clock.nowMs());
          continue;
        }
        this.isOwned = replicas.owns(job.name, address);
        const currentMs = this.#currentIntervalStartMs();
        if (!this.isOwned || this.target.problem) {
          this.#setBaseline(undefined);
          this.last = undefined;
        } else if (currentMs > scheduledMs)
          metrics.missedScrapes.inc({ scrape_job: job.name }, (currentMs - scheduledMs) / job.intervalMs);
        else await this.#startScrape(scheduledMs, stop);
        scheduledMs = Math.max(currentMs, scheduledMs + job.intervalMs);
      }
    } finally {
      this.#setBaseline(undefined);
    }
  }

  /** Returns whether the clock has been set back too far to wait for an interval. */
  #isFarAhead(scheduledMs: number): boolean {
    const { clock, job } = this.#deps;
    return scheduledMs > clock.nowMs() + job.intervalMs + MAX_CLOCK_REWIND_MS;
  }

  /** Returns when the first interval starts that can still be scraped: one at most half over. */
  #currentIntervalStartMs(): number {
    const { clock, job } = this.#deps;
    return nextIntervalStartMs(this.target.address, job.intervalMs, clock.nowMs() - job.intervalMs / 2 - 1);
  }

  /** Resolves before the push ends, so that a slow distributor does not delay the next scrape. */
  #startScrape(scheduledMs: number, stop: AbortSignal): Promise<void> {
    const { buffers, scrapes } = this.#deps;
    const prepared = Promise.withResolvers<void>();
    scrapes.spawn("scrape", async (shutdown) => {
      using memory = buffers.reserve(this.fairnessKey, shutdown);
      try {
        const { profile, problem } = await this.#fetch(scheduledMs, memory, stop).finally(prepared.resolve);
        memory.resize(profile?.length ?? 0);
        if (profile) await pushProfile(this.target, profile, this.#deps, memory.signal);
        this.#recordResult(scheduledMs, problem);
      } catch (error) {
        if (error instanceof ScrapeError || !stop.aborted)
          this.#recordResult(scheduledMs, scrapeProblemOf(error));
      }
    });
    return prepared.promise;
  }

  async #fetch(
    scheduledMs: number,
    memory: Reservation,
    stop: AbortSignal,
  ): Promise<{ profile: Uint8Array | undefined; problem: Problem | undefined }> {
    const { job, prepare, isReplicated, maxProfileBytes, metrics } = this.#deps;
    const { intervalMs } = job;
    const { requestedMs, ...response } = await this.#download(scheduledMs, memory, stop);
    const intervalCount = Math.max(1, (this.#currentIntervalStartMs() - scheduledMs) / intervalMs);
    const valueKind =
      this.target.valueKind === "recording"
        ? { requestedMs, intervalMs, intervalCount }
        : this.target.valueKind;
    // A delta cannot span a missed interval if another replica may have stored that interval. Nor
    // can it if the program computes deltas itself, as Go's godeltaprof does, since a failed
    // request may or may not have reset its counters.
    const maySpan = !isReplicated && valueKind === "totals";
    const hasGap = !maySpan && (this.#baseline?.timeMs ?? Infinity) < scheduledMs - intervalMs;
    const previous = hasGap ? undefined : this.#baseline;
    const task = {
      ...response,
      maxSizeBytes: maxProfileBytes,
      timeMs: scheduledMs,
      intervalMs,
      valueKind,
      previous,
    };
    const result = await prepare(task, this.fairnessKey, memory.signal);
    if (result.type === "rejected") throw new ScrapeError(result.problem);
    if (result.outcome !== undefined && result.outcome !== "delta")
      metrics.baselines.inc({ scrape_job: job.name, reason: hasGap ? "gap" : result.outcome });
    return { profile: result.profile, problem: this.#setBaseline(result.baseline) };
  }

  async #download(
    scheduledMs: number,
    memory: Reservation,
    stop: AbortSignal,
  ): Promise<Download & { requestedMs: number }> {
    const { job, clock, maxProfileBytes } = this.#deps;
    const url = new URL(this.target.url);
    let requestedMs = 0;
    if (this.target.valueKind === "recording") {
      const most = recordingSeconds(job.intervalMs, clock.nowMs() - scheduledMs);
      const wanted = Math.floor(Number(url.searchParams.get("seconds")));
      const seconds = wanted > 0 ? Math.min(wanted, most) : most;
      url.searchParams.set("seconds", String(seconds));
      requestedMs = seconds * 1000;
    }
    const timeoutMs = job.entry.scrape_timeout + requestedMs;
    const reserve = (sizeBytes: number): void => memory.resize(sizeBytes);
    const limits = { timeoutMs, maxBytes: maxProfileBytes, fairnessKey: this.fairnessKey.group, reserve };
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

  #recordResult(scheduledMs: number, problem: Problem | undefined): void {
    const { job, clock, metrics, logger } = this.#deps;
    metrics.scrapes.inc({ scrape_job: job.name, result: problem?.reason ?? "success" });
    if (problem && problem.reason !== this.last?.problem?.reason) {
      const [instance, profile] = ["instance", "__name__"].map((name) =>
        labelValue(this.target.labels, name),
      );
      const { message, remedy } = problem;
      logger.warn("scrape failed", { job: job.name, instance, profile, problem: message, remedy });
    }
    if (!this.last || scheduledMs > this.last.scheduledMs || this.#isFarAhead(this.last.scheduledMs))
      this.last = { scheduledMs, endMs: clock.nowMs(), problem };
  }
}

function sizeOf(baseline: TimedBaseline | undefined): number {
  return baseline ? baseline.keys.byteLength + baseline.totals.byteLength : 0;
}

function scrapeProblemOf(error: unknown): Problem {
  if (error instanceof ScrapeError) return error.problem;
  const message = messageOf(error);
  return error instanceof ResourceExhaustedError
    ? { reason: "overloaded", message, remedy: "raise -scrape.worker-threads, or add scrapers" }
    : { reason: "internal", message, remedy: "check that the scraper has enough memory" };
}

/** The pauses add up to a minute on average, which outlasts the restart of a server. */
const RETRIES: RetryPolicy = {
  attempts: 12,
  minBackoffMs: 500,
  maxBackoffMs: 20_000,
  isRetryable: (error) => isRetryable(error) || error instanceof DeadlineExceededError,
};

/**
 * Pushes a scraped profile. Its ID tells the distributor that all profiles of this URL with the
 * same labels and time are duplicates, whichever replica has scraped them.
 *
 * @throws {ScrapeError} if the distributor rejects the profile, or stays unavailable.
 */
async function pushProfile(
  { url, labels }: Target,
  rawProfile: Uint8Array,
  deps: { readonly distributor: Transport; readonly clock: Clock; readonly random: Random },
  signal: AbortSignal,
): Promise<void> {
  const ID = SCRAPE_ID_PREFIX + fingerprint([{ name: "url", value: url }]).toString(16);
  const request = { series: [{ labels: [...labels], samples: [{ rawProfile, ID }] }] };
  const pusher = createClient(PusherService, deps.distributor);
  try {
    await retry(() => pusher.push(request, { signal }), RETRIES, deps, signal);
  } catch (cause) {
    if (signal.aborted) throw signal.reason;
    if (!(cause instanceof DomainError)) throw cause;
    const rejection = rejectionOf(cause);
    const message = `the profile was not stored: ${problemOf(rejection)}`;
    const remedy = rejection.setting ? `${rejection.remedy} (${rejection.setting})` : rejection.remedy;
    throw new ScrapeError({ reason: "not_stored", message, remedy }, { cause });
  }
}
