import { type RollupPeriod, isPastDayKind, type BlockKind } from "@hearth/block";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";

interface Assignment {
  readonly number: number;
  /** Fencing token of the current lease. A worker that presents an older one has lost the job. */
  readonly token: number;
  /** The worker that holds the lease; empty while the job is unassigned. */
  readonly worker: string;
  /** The log time (see `Now`) at which the lease expires, or 0 if the job is unassigned. */
  readonly leaseEndsMs: number;
  /** The number of failures that were blamed on the source blocks. */
  readonly failures: number;
  /** Present once the job was postponed after a failure. Other work then usually comes first. */
  readonly backoff?: JobBackoff;
}

/** Records the failures of a job that are not the fault of its data. */
export interface JobBackoff {
  readonly count: number;
  /** The log time before which the job is not assigned again. */
  readonly untilMs: number;
  /** The latest failure, for display to operators. */
  readonly reason: string;
}

/** A job that merges blocks, rewrites a single block, or builds a rollup. */
export interface CompactionJob extends Assignment {
  readonly type: "compaction";
  /** The tenant that owns the source blocks, or an empty string if they are segments. */
  readonly tenant: string;
  readonly shard: number;
  /** The kind of the source blocks. */
  readonly kind: BlockKind;
  /** The IDs of the source blocks, in ascending order. */
  readonly blocks: readonly string[];
  readonly sizeBytes: number;
  /**
   * Whether the job rewrites a single block to drop the deleted rows. The output block then has the
   * same kind as the source block.
   */
  readonly isRewrite: boolean;
  /**
   * The kind of the output if it is a daily block, a downsampled block or a rollup. It is absent
   * for ordinary merges and for rewrites.
   */
  readonly targetKind?: BlockKind | undefined;
  /**
   * The worker that currently holds the job must apply every deletion whose sequence number is less
   * than or equal to this value.
   */
  readonly deletionsUpTo: number;
  /**
   * The period of which a rollup job makes a downsampled copy. Such a job has the rollup's kind,
   * and no `blocks`: it reads those that the period has when it is assigned, which other jobs may
   * merge meanwhile.
   */
  readonly period?: RollupPeriod;
}

/** A job that removes objects from the bucket after their blocks have left the index. */
export interface RemovalJob extends Assignment {
  readonly type: "removal";
  readonly blocks: readonly string[];
}

export type Job = CompactionJob | RemovalJob;

/** A job's number, and the fencing token with which a worker proves that it holds the job. */
export interface JobClaim {
  readonly job: number;
  readonly token: number;
}

/** Stores all unfinished jobs and maintains a digest of them. */
export class JobTable {
  /** The jobs, keyed by job number and kept in ascending order. */
  readonly #jobs = new Map<number, Job>();
  /** Maps the ID of each block in a job to the number of that job. */
  readonly #numbers = new Map<string, number>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();

  get digest(): HashWords {
    return this.#digest;
  }

  get count(): number {
    return this.#jobs.size;
  }

  get(number: number): Job | undefined {
    return this.#jobs.get(number);
  }

  /** Returns all jobs in ascending order of job number. */
  all(): IterableIterator<Job> {
    return this.#jobs.values();
  }

  /** Returns the job whose `blocks` contain a block. There is at most one. */
  ofBlock(id: string): Job | undefined {
    return this.#jobs.get(this.#numbers.get(id) ?? 0);
  }

  /**
   * Adds a job, which must have the highest number so far, or replaces the job with the same
   * number, which must have the same blocks.
   */
  set(job: Job): void {
    if (!this.#jobs.has(job.number)) for (const id of job.blocks) this.#numbers.set(id, job.number);
    this.#subtract(this.#jobs.get(job.number));
    this.#jobs.set(job.number, job);
    this.#digest.add(hashJob(this.#hash, job));
  }

  delete(number: number): void {
    for (const id of this.#jobs.get(number)?.blocks ?? []) this.#numbers.delete(id);
    this.#subtract(this.#jobs.get(number));
    this.#jobs.delete(number);
  }

  #subtract(job: Job | undefined): void {
    if (job) this.#digest.subtract(hashJob(this.#hash, job));
  }
}

/**
 * Returns the metric label for a job's level. The label is the level of the source blocks, or an
 * empty string for a removal job.
 */
export function levelOf(job: Job): string {
  return job.type === "compaction" ? String(job.kind.storedLevel) : "";
}

export function claimOf({ number, token }: Job): JobClaim {
  return { job: number, token };
}

export function isRollupJob(job: Job): job is CompactionJob & { readonly period: RollupPeriod } {
  return job.type === "compaction" && job.period !== undefined;
}

/** Whether the job merges a past day's blocks into a daily or downsampled block. */
export function isPastDayJob(job: Job): boolean {
  return job.type === "compaction" && isPastDayKind(job.targetKind);
}

/** Hashes a job for the state digest. */
export function hashJob(hash: ElementHash, job: Job): HashWords {
  hash.begin(ELEMENT.job).integer(job.number).integer(job.token).text(job.worker).integer(job.leaseEndsMs);
  hash.integer(job.failures).text(job.type);
  if (job.type === "compaction") {
    hash.text(job.tenant).integer(job.shard).integer(job.kind.storedLevel).integer(job.sizeBytes);
    hash
      .word(job.isRewrite ? 1 : 0)
      .integer(job.deletionsUpTo)
      .integer(job.targetKind?.storedLevel ?? 0);
    if (job.period) hash.integer(job.period.startMs);
  }
  for (const id of job.blocks) hash.text(id);
  if (job.backoff) hash.integer(job.backoff.count).integer(job.backoff.untilMs).text(job.backoff.reason);
  return hash.end();
}

/**
 * Counts the job events since the last metrics scrape, grouped by the level of the job's source
 * blocks. The counts are local to each node and are not part of the replicated state.
 */
export class JobCounts {
  #counts = new Map<string, number>();

  note(event: JobEvent, level: string): void {
    const key = `${event} ${level}`;
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  /** Calls `visit` for each counter and resets all counters to zero. */
  take(visit: (event: JobEvent, level: string, count: number) => void): void {
    const counts = this.#counts;
    this.#counts = new Map();
    for (const [key, count] of counts) {
      const [event, level = ""] = key.split(" ");
      visit(event as JobEvent, level, count);
    }
  }
}

export type JobEvent = "added" | "completed" | "assigned" | "reassigned" | "evicted";
