import { MergeMemory, tierOfLevel } from "@hearth/block";
import { backoffMs } from "@hearth/runtime";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";
import type { Tombstones } from "../block-index/tombstones.ts";
import type { Deletions } from "../deletions/deletions.ts";
import type { BlockNotes } from "./block-notes.ts";
import type { CompactionSettings } from "./compaction-settings.ts";
import { dueTierJobs, type DueTierJob, type TiersPlanned } from "./due-tier-jobs.ts";
import type { JobCounts } from "./job-counts.ts";
import {
  isTierJob,
  levelOf,
  type CompactionJob,
  type Job,
  type JobTable,
  type RemovalJob,
} from "./job-table.ts";
import type { Poll, SourceFault } from "./poll.ts";
import { dueRewrites, hasDueRewrite, type RewriteView } from "./rewrites.ts";
import type { TierPlan } from "./tier-plan.ts";
import type { ReadyJob, WaitingBlocks } from "./waiting-blocks.ts";

/** The parts of the replicated state that the scheduler works on. */
interface SchedulerState {
  readonly index: BlockIndex;
  readonly deletions: Deletions;
  readonly waiting: WaitingBlocks;
  readonly jobs: JobTable;
  readonly notes: BlockNotes;
  readonly tombstones: Tombstones;
  readonly counts: JobCounts;
}

/** The pauses of a job that is set aside. Changing them requires a new `STATE_VERSION`. */
const PAUSES = {
  transient: { minBackoffMs: 5_000, maxBackoffMs: 60_000 },
  too_large: { minBackoffMs: 5_000, maxBackoffMs: 600_000 },
};
/** Bounds the number of jobs while the bucket refuses all removals. */
const MAX_SET_ASIDE_REMOVALS = 100;
/** Jobs that are set aside get a turn after this many job numbers and tokens, or about 20 jobs. */
const NUMBERS_PER_TURN = 40;

/** Decides which jobs to create next, and assigns them to the workers that poll for work. */
export class JobScheduler {
  readonly #state: SchedulerState;
  /** The most recently issued job number or lease token. Both are drawn from this one counter. */
  lastNumber = 0;

  constructor(state: SchedulerState) {
    this.#state = state;
  }

  /**
   * Returns whether a poll from an idle worker would have any effect beyond advancing the log time.
   */
  hasWork(worker: string, settings: CompactionSettings, nowMs: number): boolean {
    for (const job of this.#state.jobs.all()) {
      if (job.worker === worker || (job.worker !== "" && job.leaseEndsMs < nowMs)) return true;
      if (isAssignable(job, nowMs)) return true;
    }
    return (
      this.#state.tombstones.hasDue(nowMs - settings.tombstoneDelayMs) ||
      this.#state.deletions.isMoving ||
      this.#state.deletions.touched.coveredCount > 0 ||
      hasDueRewrite(this.#rewriteView(settings, nowMs)) ||
      this.readyJobs(settings, nowMs).next().done !== true
    );
  }

  /** Yields the jobs that could start at `nowMs`, at most one per queue. */
  readyJobs({ levels, loneAgeMs }: CompactionSettings, nowMs: number): Generator<ReadyJob, undefined> {
    return this.#state.waiting.readyJobs({
      levels,
      loneAgeMs,
      nowMs,
      isSolo: (id) => this.#state.notes.isSolo(id),
    });
  }

  /**
   * Creates the jobs that gather or sum blocks from past days into tiers. The jobs stay unassigned
   * until a worker polls for work.
   */
  planTiers(plan: TierPlan): TiersPlanned {
    const { notes, jobs } = this.#state;
    const { due, isComplete } = dueTierJobs({ index: this.#state.index, jobs, notes }, plan);
    this.addTierJobs(due);
    return { jobCount: due.length, isComplete };
  }

  addTierJobs(due: readonly DueTierJob[]): void {
    for (const ready of due) this.#state.jobs.set(this.#beginCompaction(ready));
  }

  /**
   * Assigns jobs to a worker until the worker has no capacity left. Existing unassigned jobs come
   * first, followed by new merges, rewrites, object removals, tier jobs, and finally the jobs that
   * were set aside. Now and then one of those goes first, so that a steady load cannot starve them.
   * A merge takes only as many blocks as fit into the worker's memory.
   */
  assignJobs(poll: Poll, nowMs: number): void {
    const { worker, settings, jobMemoryBytes } = poll;
    let room = poll.jobCapacity;
    const hold = (job: Job): void => {
      room--;
      const token = ++this.lastNumber;
      this.#state.counts.note("assigned", levelOf(job));
      this.#state.counts.note(job.token === 0 ? "added" : "reassigned", levelOf(job));
      const held = { ...job, token, worker, leaseEndsMs: nowMs + settings.leaseMs };
      const deletionsUpTo = this.#state.deletions.table.lastNumber;
      this.#state.jobs.set(held.type === "compaction" ? { ...held, deletionsUpTo } : held);
    };
    const holdFitting = (jobs: readonly Job[]): void => {
      for (const job of jobs.slice(0, room)) hold(this.#cutToFit(job, jobMemoryBytes));
    };
    const all = [...this.#state.jobs.all()];
    const waiting = all.filter((job) => job.worker === "" && !job.setback);
    // The longest overdue comes first, so that jobs that keep failing take turns.
    const overdue = all
      .filter((job) => job.setback && isAssignable(job, nowMs))
      .sort((a, b) => a.setback!.untilMs - b.setback!.untilMs);
    const hadTurn = all.some(({ setback, token }) => setback && this.lastNumber - token < NUMBERS_PER_TURN);
    if (!hadTurn) holdFitting(overdue.splice(0, 1));
    holdFitting(waiting.filter((job) => !isTierJob(job)));
    // `readyJobs` returns at most one job per queue, but a long queue may hold enough blocks for
    // several jobs. Repeat until no more jobs can be assigned.
    for (let isNew = true; isNew;) {
      isNew = false;
      for (const ready of room > 0 ? this.readyJobs(settings, nowMs) : []) {
        const ids = ready.blocks.map(({ id }) => id);
        const blocks = ready.blocks.slice(0, this.#fittingCount(ids, jobMemoryBytes));
        hold(this.#beginCompaction({ ...ready, blocks }));
        isNew = true;
        if (room === 0) break;
      }
    }
    const rewrites = room > 0 ? dueRewrites(this.#rewriteView(settings, nowMs)) : [];
    for (const block of rewrites.slice(0, room)) hold(this.#beginRewrite(block));
    if (room > 0) {
      const removal = this.#beginRemoval(settings, nowMs);
      if (removal) hold(removal);
    }
    // Tier jobs are not urgent, so they come after the rest.
    holdFitting(waiting.filter(isTierJob));
    holdFitting(overdue);
  }

  /**
   * Takes back a job whose failure is not the fault of its data. It waits for a pause that doubles
   * each time. A merge that is too large is halved instead, and one with unreadable sources is
   * parted from them, but not at its first failure, because the cause may pass quickly.
   */
  setAside(
    job: Job,
    failureClass: keyof typeof PAUSES,
    { reason, faults }: { readonly reason: string; readonly faults: readonly SourceFault[] },
    nowMs: number,
  ): void {
    const count = job.setback?.count ?? 0;
    const parts = Map.groupBy(job.blocks, (id, i) =>
      failureClass === "too_large" ? i < job.blocks.length / 2 : faults.some(({ block }) => block === id),
    );
    if (count > 0 && job.type === "compaction" && parts.size > 1) {
      this.#divide({ ...job, setback: { count, untilMs: nowMs, reason } }, parts.values());
      return;
    }
    const untilMs = nowMs + backoffMs(PAUSES[failureClass], count);
    this.#state.jobs.set({
      ...job,
      worker: "",
      leaseEndsMs: 0,
      setback: { count: count + 1, untilMs, reason },
    });
  }

  /**
   * Returns how many of the first blocks can be merged in the given memory. That is at least one,
   * since a block cannot be divided.
   */
  #fittingCount(blocks: readonly string[], memoryBytes: number): number {
    if (memoryBytes === 0) return blocks.length;
    const memory = new MergeMemory();
    const first = blocks.findIndex((id) => memory.add(this.#state.index.summary(id)!).bytes > memoryBytes);
    return first === -1 ? blocks.length : Math.max(1, first);
  }

  /** Returns the part of a merge that fits into the given memory. The rest becomes another job. */
  #cutToFit(job: Job, memoryBytes: number): Job {
    const isMerge = job.type === "compaction" && (job.outputLevel === 0 || tierOfLevel(job.outputLevel));
    if (!isMerge) return job;
    const count = this.#fittingCount(job.blocks, memoryBytes);
    if (count === job.blocks.length) return job;
    return this.#divide(job, [job.blocks.slice(0, count), job.blocks.slice(count)])[0]!;
  }

  #divide(job: CompactionJob, parts: Iterable<string[]>): CompactionJob[] {
    const { counts, index, jobs } = this.#state;
    jobs.delete(job.number);
    counts.note("evicted", levelOf(job));
    return Array.from(parts, (blocks) => {
      const sizeBytes = blocks.reduce((sum, id) => sum + (index.place(id)?.sizeBytes ?? 0), 0);
      const part = { ...job, ...UNASSIGNED, number: ++this.lastNumber, blocks, sizeBytes };
      jobs.set(part);
      return part;
    });
  }

  #beginCompaction(ready: ReadyJob | DueTierJob): CompactionJob {
    const { blocks, tenant, shard, level } = ready;
    const sizeBytes = blocks.reduce((sum, block) => sum + block.sizeBytes, 0);
    for (const block of blocks) this.#state.waiting.remove(block);
    const number = ++this.lastNumber;
    const ids = blocks.map(({ id }) => id);
    const job = { type: "compaction" as const, number, tenant, shard, level, sizeBytes, blocks: ids };
    const outputLevel = "outputLevel" in ready ? ready.outputLevel : 0;
    return { ...job, isRewrite: false, outputLevel, deletionsUpTo: 0, ...UNASSIGNED };
  }

  /**
   * Creates a job that rewrites a single block to remove its deleted rows. If the block is a
   * segment, the job is treated as a normal merge and produces level 1 blocks.
   */
  #beginRewrite(block: BlockPlace): CompactionJob {
    const { tenant, shard, level, sizeBytes } = block;
    const job = this.#beginCompaction({ blocks: [block], tenant, shard, level, sizeBytes });
    return { ...job, isRewrite: level > 0 };
  }

  #rewriteView({ rewriteDelayMs }: CompactionSettings, nowMs: number): RewriteView {
    const { jobs, notes } = this.#state;
    return { touched: this.#state.deletions.touched, jobs, notes, nowMs, rewriteDelayMs };
  }

  #beginRemoval(settings: CompactionSettings, nowMs: number): RemovalJob | undefined {
    const setAside = [...this.#state.jobs.all()].filter((job) => job.type === "removal" && job.setback);
    if (setAside.length >= MAX_SET_ASIDE_REMOVALS) return undefined;
    const blocks = this.#state.tombstones.take(settings.removalBatch, nowMs - settings.tombstoneDelayMs);
    if (blocks.length === 0) return undefined;
    return { type: "removal", number: ++this.lastNumber, blocks, ...UNASSIGNED };
  }
}

const UNASSIGNED = { token: 0, worker: "", leaseEndsMs: 0, failures: 0 };

function isAssignable({ worker, setback }: Job, nowMs: number): boolean {
  return worker === "" && (setback?.untilMs ?? 0) <= nowMs;
}
