import {
  applyResponse,
  applyEnd,
  applyLostLeases,
  hasReports,
  isRunning,
  noJobs,
  planPoll,
  type Change,
  type HeldJobs,
} from "../../services/compaction-worker/src/jobs/held-jobs.ts";
import {
  isSameClaim,
  type Job,
  type JobOutcome,
  RETURNED,
} from "../../services/compaction-worker/src/jobs/job.ts";
import {
  leaseEndMs,
  nextPollMs,
  noPolls,
  stepSucceeded,
  stepFailed,
  noBackoff,
  stepBackoff,
} from "../../services/compaction-worker/src/jobs/poll-timing.ts";
import {
  decodePollResponse,
  encodePoll,
  reportSizeBytes,
} from "../../services/compaction-worker/src/rpc/poll-codec.ts";
import type { Bucket } from "./bucket.ts";
import { runJob } from "./job-steps.ts";
import type { Metastore } from "./metastore.ts";
import { Machine, wait, type Steps } from "./steps.ts";
import type { World } from "./world.ts";

const RESTART_MS = 60_000;

interface RunningJob {
  readonly job: Job;
  readonly end: () => void;
}

/**
 * A simulated compaction worker. It uses the production code to make decisions, and simulates the
 * I/O and the merging.
 */
export class Worker {
  readonly machine: Machine;
  readonly #world: World;
  readonly #metastore: Metastore;
  readonly #bucket: Bucket;
  #lives = 0;
  /**
   * The simulated software version of this worker. The version affects the bytes that the worker
   * writes.
   */
  #maker = "";
  #held!: HeldJobs;
  #history = noPolls;
  #rest = noBackoff;
  #hasOutcomes = false;
  #running = new Set<RunningJob>();

  constructor(name: string, deps: { world: World; metastore: Metastore; bucket: Bucket }) {
    const { world, metastore, bucket } = deps;
    this.#world = world;
    this.#metastore = metastore;
    this.#bucket = bucket;
    const { queue, streams } = world;
    this.machine = new Machine(name, {
      queue,
      dice: streams.workers,
      onCrash: () => {
        world.trace(() => `${this.#name} crashes`);
        queue.after(streams.workers.exponential(RESTART_MS), () => this.start());
      },
      onFreeze: (ms) => world.trace(() => `${this.#name} freezes for ${Math.round(ms / 1_000)}s`),
    });
  }

  /** The name that the worker reports to the metastore. It changes on every restart. */
  get #name(): string {
    return `${this.machine.name}-${this.#lives}`;
  }

  start(): void {
    const { swarm, isRough, streams } = this.#world;
    // Pick a random version on each start, to simulate the mix of versions during a rolling
    // upgrade.
    this.#maker = streams.workers.chance(swarm.newCodeRate) ? "next" : "";
    this.#lives++;
    this.#held = noJobs({ maxJobs: swarm.workerJobs, jobMemoryBytes: swarm.jobMemoryBytes });
    this.#history = noPolls;
    this.#rest = noBackoff;
    this.#hasOutcomes = false;
    this.#running = new Set();
    if (isRough) {
      this.machine.mishaps = {
        crashRate: swarm.workerCrashRate,
        freezeRate: swarm.workerFreezeRate,
        longestFreezeMs: 6 * 3_600_000,
      };
    }
    this.machine.run(this.#pollForEver());
  }

  *#pollForEver(): Steps<void> {
    for (;;) {
      yield* this.#untilDue();
      yield* this.#poll();
    }
  }

  *#untilDue(): Steps<void> {
    const { queue, streams, swarm } = this.#world;
    const jitter = streams.workers.next();
    for (;;) {
      this.#stopIfLost();
      const dueMs = nextPollMs(
        this.#history,
        { firstPollMs: 0, intervalMs: swarm.pollIntervalMs },
        { hasOutcomes: this.#hasOutcomes, holdsLeases: this.#held.jobs.size > 0, jitter },
      );
      if (queue.nowMs >= dueMs) return;
      const lossMs = isRunning(this.#held) ? leaseEndMs(this.#history) : Infinity;
      const wakeMs = lossMs > queue.nowMs ? Math.min(dueMs, lossMs) : dueMs;
      yield* this.#sleep(wakeMs - queue.nowMs);
    }
  }

  /** Wakes the polling loop when a job ends. */
  #wake: (() => void) | undefined;

  *#sleep(ms: number): Steps<void> {
    yield* wait<void>((resume) => {
      let isDone = false;
      const once = (): void => {
        if (isDone) return;
        isDone = true;
        resume();
      };
      this.#wake = once;
      this.#world.queue.after(ms, once);
    });
    this.#wake = undefined;
  }

  #stopIfLost(): void {
    if (this.#world.queue.nowMs < leaseEndMs(this.#history)) return;
    const change = applyLostLeases(this.#held);
    if (change.stop.length === 0) return;
    this.#world.seen.note("worker stopped jobs after its leases ended");
    this.#follow(change);
  }

  *#poll(): Steps<void> {
    const { queue, seen } = this.#world;
    const sentMs = queue.nowMs;
    const poll = planPoll(this.#held, sentMs < this.#rest.untilMs);
    this.#hasOutcomes = false;
    const request = encodePoll(this.#name, poll);
    const response = yield* this.#metastore.call((node) => this.#metastore.pollJobs(node, request));
    const endedMs = queue.nowMs;
    if (response.type === "unavailable") {
      this.#history = stepFailed(this.#history, endedMs);
      return;
    }
    const pollResult = decodePollResponse(response.value);
    this.#history = stepSucceeded(this.#history, { sentMs, endedMs, leaseMs: pollResult.leaseMs });
    if (pollResult.rejections.length > 0) seen.note("report of a worker that had lost its job rejected");
    this.#follow(applyResponse(this.#held, poll, pollResult));
    this.#hasOutcomes ||= hasReports(this.#held);
  }

  #follow({ held, start, stop, settled }: Change): void {
    this.#held = held;
    for (const { claim, outcome, rejection } of settled) {
      this.#world.trace(() => `${this.#name}: job ${claim.job} ${outcome.case}: ${rejection ?? "taken"}`);
    }
    for (const claim of stop) {
      for (const running of this.#running) if (isSameClaim(running.job.claim, claim)) this.#stop(running);
    }
    for (const job of start) this.#start(job);
  }

  #start(job: Job): void {
    const { sums } = this.#world;
    const code = { maker: this.#maker, sums };
    const deps = { bucket: this.#bucket, world: this.#world, code };
    this.#world.trace(() => `${this.#name}: starts ${job.type} ${job.claim.job}/${job.claim.token}`);
    const running: RunningJob = {
      job,
      end: this.machine.run(runJob(job, deps), (outcome) => {
        this.#running.delete(running);
        this.#end(job, outcome);
      }),
    };
    this.#running.add(running);
  }

  /**
   * Cancels a job after a short random delay, so that the cancellation can interrupt any of the
   * job's steps.
   */
  #stop(running: RunningJob): void {
    this.#world.queue.after(this.#world.streams.workers.exponential(500), () => {
      if (!this.#running.delete(running)) return;
      running.end();
      this.#end(running.job, RETURNED);
    });
  }

  #end({ claim }: Job, outcome: JobOutcome): void {
    this.#rest = stepBackoff(this.#rest, outcome, this.#world.queue.nowMs);
    const report = { claim, outcome };
    this.#held = applyEnd(this.#held, report, reportSizeBytes(report));
    this.#hasOutcomes = true;
    this.#wake?.();
  }
}
