import { MergeMemory } from "@hearth/block";
import type { Decision, Lease, NewJob } from "../compaction/decision.ts";
import { type Job, claimOf, isRollupJob, isPastDayJob } from "../compaction/job-table.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import type { Now } from "../block-index/now.ts";
import type { Poll } from "./plan-reports.ts";
import { type ReadyJob, planView } from "../compaction/waiting-blocks.ts";
import { dueRemovals } from "./removals.ts";
import { dueRewrites } from "./rewrites.ts";
import { splitJob } from "./failed-jobs.ts";

/**
 * No new job to remove objects is created while this many are set aside (postponed after a
 * failure). That bounds the number of jobs while the bucket rejects all removals.
 */
const MAX_SET_ASIDE_REMOVALS = 100;
/**
 * Jobs that build rollups (downsampled copies) and jobs that were set aside go first if none of
 * their kind has started while the counter `lastNumber` grew by this much. A job normally draws
 * twice from that counter, for its number and its fencing token, so this is about 20 jobs.
 */
const STARVATION_GAP = 40;

/** Chooses the next jobs for a worker that has polled. It changes nothing. */
export class JobScheduler {
  readonly #state: MetastoreState;
  readonly #poll: Poll;
  readonly #now: Now;
  readonly #lease: Lease;
  /** A worker builds one rollup at a time, which leaves the rest of its capacity to merges. */
  #hasRollup = false;

  constructor(state: MetastoreState, poll: Poll, now: Now) {
    this.#state = state;
    this.#poll = poll;
    this.#now = now;
    this.#lease = { worker: poll.worker, endsMs: now.logMs + poll.settings.leaseMs };
  }

  /** Returns the decisions that give the worker as many jobs as it has capacity for. */
  assignJobs(): Decision[] {
    const assignments: Decision[][] = [];
    const offers = this.offers();
    while (assignments.length < this.#poll.jobCapacity) {
      const offer = offers.next();
      if (offer.done) break;
      assignments.push(offer.value);
    }
    return assignments.flat();
  }

  /**
   * Yields the decisions for one job after another. Existing unassigned jobs come first, followed
   * by new merges, rewrites, object removals, jobs for past days, rollups, and the
   * jobs that were set aside. Now and then the last two kinds go first, so that a steady load
   * cannot starve them.
   */
  *offers(): Generator<Decision[], undefined> {
    const { jobs, lastNumber, rollups } = this.#state.compaction;
    const all = [...jobs.all()];
    this.#hasRollup = all.some((job) => isRollupJob(job) && job.worker === this.#poll.worker);
    const waiting = all.filter((job) => job.worker === "" && !job.backoff);
    // The longest overdue comes first, so that jobs that keep failing take turns.
    const overdue = all
      .filter(({ worker, backoff }) => worker === "" && backoff && backoff.untilMs <= this.#now.logMs)
      .sort((a, b) => a.backoff!.untilMs - b.backoff!.untilMs);
    const ranRecently = all.some(({ backoff, token }) => backoff && lastNumber - token < STARVATION_GAP);
    const rollupJobs = waiting.filter(isRollupJob).sort((a, b) => b.period.endMs - a.period.endMs);
    const merged = new Set<string>();
    if (!ranRecently) yield* this.#existing(overdue.splice(0, 1));
    if (lastNumber - rollups.lastFencingToken >= STARVATION_GAP) yield* this.#existing(rollupJobs);
    yield* this.#existing(waiting.filter((job) => !isPastDayJob(job) && !isRollupJob(job)));
    yield* this.#merges(merged);
    yield* this.#rewrites(merged);
    yield* this.#removal(all);
    yield* this.#existing(waiting.filter(isPastDayJob));
    yield* this.#existing(rollupJobs);
    yield* this.#existing(overdue);
  }

  /**
   * The worker gets as many of a job's blocks as fit into its memory. The rest become another job.
   */
  *#existing(jobs: readonly Job[]): Generator<Decision[]> {
    const lease = this.#lease;
    for (const job of jobs) {
      if (isRollupJob(job) && this.#hasRollup) continue;
      this.#hasRollup ||= isRollupJob(job);
      const count = job.type === "removal" ? Infinity : this.#fittingCount(job.blocks);
      yield count < job.blocks.length
        ? splitJob(job, [{ blocks: job.blocks.slice(0, count), lease }, { blocks: job.blocks.slice(count) }])
        : [{ type: "lease-job", claim: claimOf(job), lease }];
    }
  }

  /** Each queue gets one job before any gets a second. The chosen blocks are added to `merged`. */
  *#merges(merged: Set<string>): Generator<Decision[]> {
    const { waiting, notes } = this.#state.compaction;
    const view = planView(notes, this.#poll.settings, this.#now.wallMs);
    const further: ReadyJob[] = [];
    for (const ready of [waiting.readyJobs(view), further]) {
      for (const { blocks } of ready) {
        const all = blocks.map(({ id }) => id);
        const ids = all.slice(0, this.#fittingCount(all));
        for (const id of ids) merged.add(id);
        yield this.#newJob("merge", ids);
        const next = waiting.readyJobAfter(blocks[ids.length - 1]!, view);
        if (next) further.push(next);
      }
    }
  }

  /**
   * A rewrite copies a block without its deleted rows. A segment (a block that has not been
   * compacted yet) is merged on its own instead, which gives level 1 blocks.
   */
  *#rewrites(merged: ReadonlySet<string>): Generator<Decision[]> {
    const { jobs, notes } = this.#state.compaction;
    const { affected } = this.#state.deletions;
    const { rewriteDelayMs } = this.#poll.settings;
    for (const { id, kind } of dueRewrites({
      affected,
      jobs,
      notes,
      nowMs: this.#now.wallMs,
      rewriteDelayMs,
    }))
      if (!merged.has(id)) yield this.#newJob(kind.type === "segment" ? "merge" : "rewrite", [id]);
  }

  *#removal(jobs: readonly Job[]): Generator<Decision[]> {
    if (jobs.filter((job) => job.type === "removal" && job.backoff).length >= MAX_SET_ASIDE_REMOVALS) return;
    const { removalBatch, tombstoneDelayMs } = this.#poll.settings;
    const blocks = dueRemovals(this.#state, removalBatch, this.#now.logMs - tombstoneDelayMs);
    if (blocks.length > 0) yield this.#newJob("removal", blocks);
  }

  #newJob(work: NewJob["work"], blocks: readonly string[]): Decision[] {
    return [{ type: "add-job", work, blocks, lease: this.#lease }];
  }

  /**
   * Returns how many of the first blocks can be merged in the worker's memory. That is at least
   * one, since a block cannot be divided.
   */
  #fittingCount(blocks: readonly string[]): number {
    const { jobMemoryBytes } = this.#poll;
    if (jobMemoryBytes === 0n) return blocks.length;
    const memory = new MergeMemory();
    const first = blocks.findIndex((id) => memory.add(this.#state.index.summary(id)!).bytes > jobMemoryBytes);
    return first === -1 ? blocks.length : Math.max(1, first);
  }
}
