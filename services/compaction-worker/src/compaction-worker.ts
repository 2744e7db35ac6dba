/**
 * The compaction worker polls the metastore for jobs, runs them and reports the outcomes. The pure
 * functions in `jobs/` decide what to send in each poll and how to react to the response. This
 * class carries out those decisions, sending one poll at a time and keeping an abort signal for
 * each running job.
 */
import type { PollJobsRequest, PollJobsResponse } from "@hearth/proto/hearth/metastore/v1";
import { Sleeper, TaskGroup, withTimeLimit, type Clock, type Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import {
  applyResponse,
  applyClosing,
  applyEnd,
  applyLostLeases,
  applyReturn,
  hasReports,
  isRunning,
  noJobs,
  planPoll,
  type Change,
  type HeldJobs,
  type Poll,
  type PollResponse,
  type WorkerLimits,
} from "./jobs/held-jobs.ts";
import { isSameClaim, type Job, type JobReport } from "./jobs/job.ts";
import {
  leaseEndMs,
  nextPollMs,
  noPolls,
  stepSucceeded,
  stepFailed,
  noBackoff,
  stepBackoff,
} from "./jobs/poll-timing.ts";
import type { CompactionWorkerMetrics } from "./metrics.ts";
import { decodePollResponse, encodePoll, reportSizeBytes } from "./rpc/poll-codec.ts";
import type { JobRunner } from "./run/job-runner.ts";

/** The subset of the metastore API that a compaction worker uses. */
export interface JobSource {
  /**
   * Reports on the worker's current jobs and asks for new jobs. Rejects with a `DomainError` if the
   * call fails, or with the abort reason if `signal` is aborted.
   */
  pollJobs(request: PollJobsRequest, signal: AbortSignal): Promise<PollJobsResponse>;
}

export interface CompactionWorkerOptions extends WorkerLimits {
  /** Delay between {@link CompactionWorker.start} and the first poll. */
  readonly startDelayMs: number;
  readonly jobPollIntervalMs: number;
  readonly requestTimeoutMs: number;
  readonly drainTimeoutMs: number;
}

export interface CompactionWorkerDeps {
  readonly jobs: JobSource;
  readonly runner: Pick<JobRunner, "run">;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: CompactionWorkerMetrics;
  readonly logger: Logger;
  /** Called when the worker cannot continue. */
  readonly onFatal: (problem: string) => void;
  /** Name of this worker, unique across processes and restarts. */
  readonly worker: string;
}

/**
 * How long the worker keeps trying to report its jobs during shutdown, as a multiple of the request
 * timeout. It may take several polls to get through to a busy metastore.
 */
const FINAL_POLLS = 3;

/**
 * Runs the jobs that the metastore assigns. When the worker is closed, it either finishes its
 * running jobs or returns them to the metastore.
 */
export class CompactionWorker implements AsyncDisposable {
  readonly #options: CompactionWorkerOptions;
  readonly #deps: CompactionWorkerDeps;
  readonly #sleeper: Sleeper;
  readonly #tasks: TaskGroup;
  /** Aborts the polling loop if shutdown takes too long. */
  readonly #abandon = new AbortController();
  /** The abort controller of each running job. */
  readonly #stops = new Map<Job, AbortController>();
  #held: HeldJobs;
  #firstPollMs = 0;
  #history = noPolls;
  /** The pause after failed merges. It is unrelated to failed polls, which `#history` counts. */
  #backoff = noBackoff;
  /**
   * True if a job has ended since the last poll was sent, or if an outcome is still waiting to be
   * reported.
   */
  #hasOutcomes = false;
  #polling: Promise<void> | undefined;

  constructor(options: CompactionWorkerOptions, deps: CompactionWorkerDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#sleeper = new Sleeper(deps.clock);
    this.#tasks = new TaskGroup((name, error) =>
      deps.onFatal(`compaction worker: ${name} failed: ${String(error)}`),
    );
    this.#held = noJobs(options);
  }

  /** Starts polling after the configured delay. Must be called only once. */
  start(): void {
    this.#firstPollMs = this.#deps.clock.monotonicMs() + this.#options.startDelayMs;
    const polling = this.#pollUntilDone();
    this.#tasks.spawn("polling", () => polling);
    this.#polling = polling;
  }

  /**
   * Stops accepting jobs, and waits until the running jobs have finished and been reported. Any job
   * still running after the drain timeout is stopped and returned to the metastore.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#polling === undefined) return;
    const { drainTimeoutMs, requestTimeoutMs } = this.#options;
    this.#held = applyClosing(this.#held);
    this.#sleeper.wake();
    if (await this.#endsWithin(drainTimeoutMs)) return;
    if (isRunning(this.#held)) this.#deps.logger.info("jobs exceeded the drain timeout; returning them");
    this.#applyChange(applyReturn(this.#held));
    if (await this.#endsWithin(requestTimeoutMs * FINAL_POLLS)) return;
    this.#deps.logger.warn("could not report all jobs before closing; their leases will expire");
    this.#abandon.abort();
    this.#sleeper.wake();
    await this.#tasks.stop();
  }

  /**
   * Waits up to `ms` for the polling loop to end, which happens once no jobs are left to run or
   * report. Returns whether the loop ended in time.
   */
  async #endsWithin(ms: number): Promise<boolean> {
    const limit = { ms, what: "end of the jobs" };
    return withTimeLimit(limit, this.#deps.clock, async () => this.#polling).then(
      () => true,
      () => false,
    );
  }

  get #isDone(): boolean {
    return this.#abandon.signal.aborted || (this.#held.isClosing && this.#held.jobs.size === 0);
  }

  async #pollUntilDone(): Promise<void> {
    for (;;) {
      await this.#untilDue();
      if (this.#isDone) return;
      await this.#poll();
    }
  }

  /**
   * Waits until the next poll is due. If the leases expire during the wait, the running jobs are
   * stopped.
   */
  async #untilDue(): Promise<void> {
    const jitter = this.#deps.random.next();
    while (!this.#isDone) {
      this.#stopIfLost();
      const holdsLeases = this.#held.jobs.size > 0;
      const dueMs = nextPollMs(
        this.#history,
        { firstPollMs: this.#firstPollMs, intervalMs: this.#options.jobPollIntervalMs },
        { hasOutcomes: this.#hasOutcomes, holdsLeases, jitter },
      );
      const nowMs = this.#deps.clock.monotonicMs();
      if (nowMs >= dueMs) return;
      const lossMs = isRunning(this.#held) ? leaseEndMs(this.#history) : Infinity;
      const wakeMs = lossMs > nowMs ? Math.min(dueMs, lossMs) : dueMs;
      await this.#sleeper.sleep(wakeMs - nowMs);
    }
  }

  #stopIfLost(): void {
    if (this.#deps.clock.monotonicMs() < leaseEndMs(this.#history)) return;
    const change = applyLostLeases(this.#held);
    if (change.stop.length === 0) return;
    this.#deps.logger.warn("leases expired without a successful poll; stopping jobs", {
      jobs: change.stop.length,
      leaseMs: this.#history.leaseMs,
    });
    this.#applyChange(change);
  }

  async #poll(): Promise<void> {
    const { clock, metrics } = this.#deps;
    const sentMs = clock.monotonicMs();

    const poll = planPoll(this.#held, sentMs < this.#backoff.untilMs);
    this.#hasOutcomes = false;
    try {
      const response = await this.#send(poll, sentMs);
      const endedMs = clock.monotonicMs();
      if (this.#history.failureCount > 0) this.#deps.logger.info("the metastore is reachable again");
      this.#history = stepSucceeded(this.#history, { sentMs, endedMs, leaseMs: response.leaseMs });
      metrics.polls.inc({ status: "success" });
      this.#applyChange(applyResponse(this.#held, poll, response));
      this.#hasOutcomes ||= hasReports(this.#held);
    } catch (error) {
      metrics.polls.inc({ status: "failure" });
      this.#noteFailure(error);
    }
  }

  /**
   * Sends a poll to the metastore. We must stop the jobs as soon as their leases expire, even if
   * the poll hangs, so the timeout is capped at the time remaining on the leases.
   */
  async #send(poll: Poll, sentMs: number): Promise<PollResponse> {
    const leftMs = isRunning(this.#held) ? leaseEndMs(this.#history) - sentMs : Infinity;
    const { requestTimeoutMs } = this.#options;
    const ms = leftMs > 0 ? Math.min(requestTimeoutMs, leftMs) : requestTimeoutMs;
    const request = encodePoll(this.#deps.worker, poll);
    const response = await withTimeLimit(
      { ms, what: "poll for jobs" },
      this.#deps.clock,
      (signal) => this.#deps.jobs.pollJobs(request, signal),
      this.#abandon.signal,
    );
    return decodePollResponse(response);
  }

  /** Records a failed poll. Only the first failure of an outage is logged. */
  #noteFailure(error: unknown): void {
    if (this.#history.failureCount === 0 && !this.#abandon.signal.aborted) {
      this.#deps.logger.warn("polling for jobs failed; retrying", { error });
    }
    this.#history = stepFailed(this.#history, this.#deps.clock.monotonicMs());
  }

  #applyChange({ held, start, stop, settled }: Change): void {
    this.#held = held;
    for (const report of settled) this.#noteRejection(report);
    for (const claim of stop) {
      this.#deps.metrics.stoppedJobs.inc();
      for (const [job, controller] of this.#stops) if (isSameClaim(job.claim, claim)) controller.abort();
    }
    for (const job of start) this.#tasks.spawn("job", () => this.#run(job));
  }

  /**
   * Counts and logs a job report that the metastore rejected. If the report was for a successful
   * compaction, we log a warning, because the work was wasted. Other rejections are logged at debug
   * level, since they may just mean that the report was a duplicate.
   */
  #noteRejection({ claim, outcome, rejection }: Change["settled"][number]): void {
    if (rejection === undefined) return;
    this.#deps.metrics.rejectedReports.inc();
    const level = outcome.case === "compacted" ? "warn" : "debug";
    const fields = { ...claim, outcome: outcome.case, reason: rejection };
    this.#deps.logger[level]("the metastore rejected a job report", fields);
  }

  async #run(job: Job): Promise<void> {
    const controller = new AbortController();
    this.#stops.set(job, controller);
    const outcome = await this.#deps.runner.run(job, controller.signal);
    this.#stops.delete(job);
    // Only merges affect the backoff, as a bucket that rejects removals may still allow merges.
    if (job.type === "compaction")
      this.#backoff = stepBackoff(this.#backoff, outcome, this.#deps.clock.monotonicMs());
    this.#end({ claim: job.claim, outcome });
  }

  #end(report: JobReport): void {
    this.#held = applyEnd(this.#held, report, reportSizeBytes(report));
    this.#hasOutcomes = true;
    this.#sleeper.wake();
  }
}
