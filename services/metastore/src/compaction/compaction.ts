import { type BlockMeta, isDaySummary } from "@hearth/block";
import { placeOf, type BlockPlace } from "../block-index/block-place.ts";
import type { NewBlock } from "../block-index/block-record.ts";
import type { CheckedBlock } from "../block-index/check-wire-block.ts";
import type { BlockIndex } from "../block-index/block-index.ts";
import { ELEMENT, ElementHash, type DigestSum } from "../encoding/state-digest.ts";
import { assertNever } from "@hearth/errors";
import type { Deletions } from "../deletions/deletions.ts";
import { BlockNotes, type BlockNote } from "./block-notes.ts";
import { ChangedDays } from "./changed-days.ts";
import { outputsRefusal, summariesRefusal } from "./check-outputs.ts";
import { roomFor, type TiersPlanned } from "./due-tier-jobs.ts";
import { expiredBlocks, type Expiry } from "./expiry.ts";
import { JobCounts } from "./job-counts.ts";
import { JobScheduler } from "./job-scheduler.ts";
import { isSummaryJob, JobTable, levelOf, type CompactionJob, type Job, type JobClaim } from "./job-table.ts";
import type { JobReport, Poll, PollResult, SourceFault } from "./poll.ts";
import type { OrphanNotes, OrphansNoted } from "./orphans/orphan-notes.ts";
import { OrphanWatch, type WatchCapture } from "./orphans/orphan-watch.ts";
import { Tombstones, type TombstonesCapture } from "../block-index/tombstones.ts";
import { coveredBlocks } from "./rewrites.ts";
import type { TierPlan } from "./tier-plan.ts";
import { WaitingBlocks } from "./waiting-blocks.ts";

/** The compaction state that is saved in a snapshot. */
export interface CompactionCapture {
  readonly lastNumber: number;
  readonly jobs: readonly Job[];
  /**
   * The per-block notes, sorted by block ID. A note says that its block is quarantined or must be
   * compacted alone.
   */
  readonly notes: readonly (readonly [id: string, note: BlockNote])[];
  readonly tombstones: TombstonesCapture;
  readonly orphans: WatchCapture;
  readonly changedDays: readonly string[];
}

/**
 * The error message for a registration that arrives after the block's object has been discarded as
 * an orphan. The block's profiles are not stored anywhere else, so the writer must be told that
 * they are lost.
 *
 * This message is part of the replicated state, so changing it requires a new `STATE_VERSION`.
 */
export const GIVEN_UP =
  "its object was found without a registration for long, and is given up: push it again";

/**
 * The replicated state for compaction. It tracks which blocks are queued for merging, which blocks
 * are in jobs, which worker holds each job, and which objects are awaiting removal. The state
 * changes only through Raft commands and never depends on the local clock.
 *
 * Every registered block below {@link MAX_LEVEL} is in exactly one of three states: queued, in a
 * job, or quarantined. Blocks at or above that level are never queued. They join a job only to be
 * rewritten after a deletion, merged into a tier, or added up in the summary of their day. The
 * tests' `checkCompaction` verifies these rules.
 */
export class Compaction {
  readonly #index: BlockIndex;
  readonly #deletions: Deletions;
  readonly waiting = new WaitingBlocks();
  readonly jobs = new JobTable();
  readonly notes = new BlockNotes();
  readonly tombstones = new Tombstones();
  readonly orphans = new OrphanWatch();
  readonly counts = new JobCounts();
  readonly days: ChangedDays;
  readonly scheduler: JobScheduler;
  readonly #hash = new ElementHash();

  /** Creates an empty compaction state. `deletions` must have been created for the same `index`. */
  constructor(index: BlockIndex, deletions: Deletions) {
    this.#index = index;
    this.#deletions = deletions;
    this.days = new ChangedDays(index);
    const { waiting, jobs, notes, tombstones, counts } = this;
    this.scheduler = new JobScheduler({ index, deletions, waiting, jobs, notes, tombstones, counts });
  }

  /**
   * Registers a block. This is a no-op if the block is in the index or has a tombstone. The caller
   * must check the watermarks.
   *
   * The summary of a day gets a tombstone instead. It was found in the bucket, and nothing tells
   * whether its blocks are still there. They are summed up again when they are registered.
   *
   * @returns the reason for refusing the block, or undefined on success (including the no-op case).
   */
  addBlock(block: NewBlock, stampMs: number): string | undefined {
    const tombstone = this.tombstones.get(block.id);
    if (tombstone) return tombstone.isOrphan ? GIVEN_UP : undefined;
    if (isDaySummary(block) && !this.#index.has(block.id)) {
      this.orphans.forget(block.id);
      this.tombstones.add(placeOf(block), stampMs);
    } else this.#register(block, stampMs);
    return undefined;
  }

  /** Creates the jobs that gather or sum past days, and then those that build their summaries. */
  planTiers(plan: TierPlan, nowMs: number): TiersPlanned {
    const tiers = this.scheduler.planTiers(plan);
    const busy = this.jobs.blockIds();
    const { jobs, outdated, isComplete } = this.days.takeDue({
      beforeMs: plan.summariesBeforeMs ?? 0,
      maxJobs: roomFor(this.jobs, plan),
      maxBlocks: plan.maxBlocks,
      isChanging: (id) => busy.has(id) || this.#deletions.touched.has(id),
      isQuarantined: (id) => this.notes.isQuarantined(id),
    });
    for (const summary of outdated) this.#unregister(summary, nowMs);
    this.scheduler.addTierJobs(jobs);
    return { jobCount: tiers.jobCount + jobs.length, isComplete: tiers.isComplete && isComplete };
  }

  /**
   * Handles a worker's poll by applying its job reports, renewing its leases and assigning it new
   * jobs.
   */
  poll(poll: Poll, nowMs: number): PollResult {
    const refusals: { claim: JobClaim; reason: string }[] = [];
    for (const report of poll.reports) {
      const reason = this.#settle(poll, report, nowMs);
      if (reason !== undefined) refusals.push({ claim: report.claim, reason });
    }
    const revoked = this.#renew(poll, nowMs);
    this.#expireLeases(nowMs);
    this.tombstones.forgetRemoved(nowMs);
    this.#removeBlocks(coveredBlocks(this.#deletions.touched), nowMs);
    const keepMs = poll.settings.deletionKeepMs;
    const deletionsDone = this.#deletions.advance(this.tombstones, { nowMs, keepMs });
    this.scheduler.assignJobs(poll, nowMs);
    return { assigned: this.#unnamed(poll), revoked, refusals, deletionsDone };
  }

  /**
   * Removes fully expired blocks from the index, and cancels any jobs that include them.
   *
   * @returns the number of blocks removed.
   */
  expire(expiry: Expiry, nowMs: number): number {
    const blocks = expiredBlocks(this.#index, expiry);
    this.#removeBlocks(blocks, nowMs, { isExpired: true });
    return blocks.length;
  }

  /**
   * Releases the given blocks from quarantine. If `ids` is empty, releases every quarantined block.
   *
   * @returns the number of blocks released.
   */
  release(ids: readonly string[]): number {
    const wanted = new Set(ids);
    const released = this.notes
      .all()
      .filter(([id, { type }]) => type === "quarantined" && (wanted.size === 0 || wanted.has(id)));
    for (const [id] of released) {
      this.notes.delete(id);
      const block = this.#index.place(id);
      if (block) this.waiting.add(block);
    }
    return released.length;
  }

  /**
   * Removes lost blocks from the index and cancels any jobs that include them.
   *
   * @returns the number of blocks removed.
   */
  giveUp(ids: readonly string[], nowMs: number): number {
    const blocks = [...new Set(ids)].flatMap((id) => this.#index.place(id) ?? []);
    this.#removeBlocks(blocks, nowMs);
    return blocks.length;
  }

  /**
   * Records the unregistered objects that a sweep found in the bucket. Any object that has stayed
   * unregistered for the whole grace period gets a tombstone, which schedules its removal.
   */
  noteOrphans(notes: OrphanNotes, nowMs: number): OrphansNoted {
    const index = {
      isKnown: (id: string) => this.#isKnown(id),
      remove: (place: BlockPlace) => this.tombstones.add(place, nowMs, { isOrphan: true }),
    };
    return this.orphans.note(notes, index, nowMs);
  }

  addToDigest(sum: DigestSum): void {
    this.orphans.addToDigest(sum);
    sum.add(this.days.digest);
    if (this.#isUntouched) return;
    const hash = this.#hash;
    hash.begin(ELEMENT.compaction).integer(this.scheduler.lastNumber);
    hash.words(this.jobs.digest).words(this.notes.digest).words(this.tombstones.digest);
    sum.add(hash.end());
  }

  capture(): CompactionCapture {
    return {
      lastNumber: this.scheduler.lastNumber,
      jobs: [...this.jobs.all()],
      notes: this.notes.all(),
      tombstones: this.tombstones.capture(),
      orphans: this.orphans.capture(),
      changedDays: this.days.all(),
    };
  }

  restoreLastNumber(lastNumber: number): void {
    this.scheduler.lastNumber = lastNumber;
  }

  /**
   * Queues a block for compaction while a snapshot is being restored. Call this for every block
   * before calling `restoreJob` or `restoreNote`.
   */
  restoreBlock(place: BlockPlace): void {
    this.waiting.add(place);
    if (isDaySummary(place)) this.days.noteAdded(place);
  }

  restoreJob(job: Job): void {
    this.jobs.set(job);
    if (job.type === "compaction") for (const id of job.blocks) this.#stopWaiting(id);
  }

  restoreNote(id: string, note: BlockNote): void {
    this.notes.set(id, note);
    if (note.type === "quarantined") this.#stopWaiting(id);
  }

  /**
   * True until the first job is created or the first block is removed. While this is true, the
   * compaction state is left out of the digest.
   */
  get #isUntouched(): boolean {
    return this.scheduler.lastNumber === 0 && this.tombstones.count === 0;
  }

  /**
   * Removes blocks from the index without replacing them, and cancels any jobs that include them.
   */
  #removeBlocks(blocks: readonly BlockPlace[], nowMs: number, { isExpired } = { isExpired: false }): void {
    for (const block of blocks) {
      // A summary may have left with an earlier block.
      if (!this.#index.has(block.id)) continue;
      if (!this.waiting.remove(block)) this.#takeFromJob(block);
      this.#bury(block, nowMs, isExpired);
    }
  }

  #register(block: NewBlock, stampMs: number): void {
    this.orphans.forget(block.id);
    if (!this.#index.add(block, stampMs)) return;
    const place = placeOf(block);
    this.waiting.add(place);
    this.days.noteAdded(place);
    this.#deletions.noteAdded(block);
  }

  /** Takes a block out of the index, and the summaries that may have its data. */
  #bury(block: BlockPlace, nowMs: number, isExpired = false): void {
    for (const each of [block, ...this.days.noteLeaving(block, isExpired)]) this.#unregister(each, nowMs);
  }

  #unregister(block: BlockPlace, nowMs: number): void {
    this.#index.remove(block.id);
    this.#deletions.noteRemoved(block.id);
    this.notes.delete(block.id);
    this.tombstones.add(block, nowMs);
  }

  /**
   * Cancels the job that includes `block`, if there is one, and requeues the job's other source
   * blocks.
   */
  #takeFromJob(block: BlockPlace): void {
    for (const job of this.jobs.all()) {
      if (job.type === "compaction" && job.blocks.includes(block.id)) this.#dissolve(job);
    }
    this.waiting.remove(block);
  }

  /**
   * Applies a worker's report on the outcome of a job.
   *
   * @returns the reason for refusing the report, or undefined if it was accepted.
   */
  #settle({ worker, settings }: Poll, { claim, outcome }: JobReport, nowMs: number): string | undefined {
    const job = this.#heldJob(claim, worker);
    // If the outputs have already been registered, the worker is resending its report because our
    // first response was lost. Treat that as success.
    if (!job && outcome.type === "compacted" && this.#areKnown(outcome.outputs)) return undefined;
    if (!job) return "the worker no longer holds the job";
    switch (outcome.type) {
      case "returned":
        this.jobs.set({ ...job, worker: "", leaseEndsMs: 0 });
        return undefined;
      case "failed":
        if (outcome.failureClass !== "bad_input")
          this.scheduler.setAside(job, outcome.failureClass, outcome, nowMs);
        else if (job.type === "removal") this.scheduler.setAside(job, "transient", outcome, nowMs);
        else this.#fail(job, outcome, { maxFailures: settings.maxFailures, nowMs });
        return undefined;
      case "removed":
        if (job.type !== "removal") return "the job does not remove objects";
        for (const id of job.blocks) this.tombstones.noteRemoved(id, nowMs);
        this.#complete(job);
        return undefined;
      case "compacted": {
        if (job.type !== "compaction") return "the job does not compact blocks";
        if (this.#isOutdated(job)) {
          this.jobs.set({ ...job, worker: "", leaseEndsMs: 0 });
          return "summed rows were deleted meanwhile: the job must be repeated";
        }
        const reason = this.#replaceSources(job, outcome, nowMs);
        if (reason === undefined) return undefined;
        this.#fail(job, { faults: [], reason }, { maxFailures: settings.maxFailures, nowMs });
        return reason;
      }
      default:
        return assertNever(outcome);
    }
  }

  /**
   * Atomically replaces a job's source blocks with its output blocks, or adds a summary beside
   * them. If the outputs are refused, nothing is changed.
   *
   * @returns the reason for refusing the outputs, or undefined on success.
   */
  #replaceSources(
    job: CompactionJob,
    { outputs, ...dropped }: Extract<JobReport["outcome"], { type: "compacted" }>,
    nowMs: number,
  ): string | undefined {
    const valid: BlockMeta[] = [];
    for (const output of outputs) {
      if (output.type === "refused") return `output ${output.id}: ${output.reason}`;
      valid.push(output.block);
    }
    if (valid.some(({ id }) => this.#isKnown(id))) return "an output is known already";
    const sources = job.blocks.flatMap((id) => this.#index.summary(id) ?? []);
    const deletions = this.#deletions.ofBlocks(job.blocks, job.deletionsUpTo);
    const deletingTenants = new Set(deletions.map(({ tenant }) => tenant));
    const reason = isSummaryJob(job)
      ? summariesRefusal(sources, valid)
      : outputsRefusal(sources, valid, dropped, { job, deletingTenants });
    if (reason !== undefined) return reason;
    this.#complete(job);
    // Add the outputs before removing the sources. Otherwise a partition could become empty for a
    // moment and be dropped.
    for (const output of valid) this.#register(output, 0);
    if (!isSummaryJob(job)) for (const source of sources) this.#bury(placeOf(source), nowMs);
    return undefined;
  }

  /**
   * Returns whether a tier job has missed a deletion and must be redone. This happens if a deletion
   * arrives after the job was assigned and affects one of the job's source blocks. We cannot simply
   * apply the deletion to the job's output, because rows cannot be separated once they have been
   * summed.
   */
  #isOutdated({ outputLevel, blocks, deletionsUpTo }: CompactionJob): boolean {
    if (outputLevel === 0) return false;
    const { touched } = this.#deletions;
    return blocks.some((id) => touched.get(id)?.deletions.some((number) => number > deletionsUpTo));
  }

  #complete(job: Job): void {
    this.jobs.delete(job.number);
    this.counts.note("completed", levelOf(job));
  }

  /**
   * Handles bad input. If the worker identified faulty source blocks, they are quarantined.
   * Otherwise the job is retried until it has failed `maxFailures` times, and is then split so that
   * each source is compacted on its own. If the job has only one source, that block is quarantined
   * instead.
   *
   * No block is quarantined for the sake of a summary. Its job goes on without the faulty sources,
   * or is dropped.
   */
  #fail(
    job: CompactionJob,
    { faults, reason }: { faults: readonly SourceFault[]; reason: string },
    { maxFailures, nowMs }: { maxFailures: number; nowMs: number },
  ): void {
    const own = faults.filter(({ block }) => job.blocks.includes(block));
    const failures = job.failures + 1;
    if (own.length === 0 && failures < maxFailures) {
      this.jobs.set({ ...job, worker: "", leaseEndsMs: 0, failures });
      return;
    }
    const reasons = new Map(own.map((fault) => [fault.block, fault.reason]));
    if (isSummaryJob(job)) {
      const blocks = own.length === 0 ? [] : job.blocks.filter((id) => !reasons.has(id));
      if (blocks.length > 0) this.jobs.set({ ...job, worker: "", leaseEndsMs: 0, blocks });
      else this.#dissolve(job);
      return;
    }
    const [only] = job.blocks;
    if (own.length === 0 && job.blocks.length === 1 && only !== undefined) reasons.set(only, reason);
    for (const id of job.blocks) {
      const fault = reasons.get(id);
      if (fault !== undefined) this.notes.set(id, { type: "quarantined", reason: fault, sinceMs: nowMs });
      else if (own.length === 0) this.notes.set(id, { type: "solo" });
    }
    this.#dissolve(job);
  }

  /** Cancels a job and requeues its source blocks, except for any that are quarantined. */
  #dissolve(job: CompactionJob): void {
    this.jobs.delete(job.number);
    this.counts.note("evicted", levelOf(job));
    for (const id of job.blocks) {
      const block = this.#index.place(id);
      if (block && !this.notes.isQuarantined(id)) this.waiting.add(block);
    }
  }

  /**
   * Renews the leases of the jobs that the worker still holds.
   *
   * @returns the worker's claims on jobs that it no longer holds.
   */
  #renew({ worker, held, settings }: Poll, nowMs: number): JobClaim[] {
    const revoked: JobClaim[] = [];
    for (const claim of held) {
      const job = this.#heldJob(claim, worker);
      if (job) this.jobs.set({ ...job, leaseEndsMs: nowMs + settings.leaseMs });
      else revoked.push(claim);
    }
    return revoked;
  }

  /** Such jobs may run again at once, but come last, in case they are what kills their workers. */
  #expireLeases(nowMs: number): void {
    for (const job of this.jobs.all()) {
      if (job.worker !== "" && job.leaseEndsMs < nowMs) {
        const setback = { count: job.setback?.count ?? 0, untilMs: nowMs, reason: "its lease has expired" };
        this.jobs.set({ ...job, worker: "", leaseEndsMs: 0, setback });
      }
    }
  }

  /**
   * Returns the claims for jobs that are assigned to the worker but were not listed in its poll.
   */
  #unnamed({ worker, held }: Poll): JobClaim[] {
    const named = new Set(held.map(({ job }) => job));
    const claims: JobClaim[] = [];
    for (const job of this.jobs.all()) {
      if (job.worker === worker && !named.has(job.number)) claims.push({ job: job.number, token: job.token });
    }
    return claims;
  }

  #heldJob({ job: number, token }: JobClaim, worker: string): Job | undefined {
    const job = this.jobs.get(number);
    return job?.token === token && job.worker === worker ? job : undefined;
  }

  #areKnown(outputs: readonly CheckedBlock[]): boolean {
    return (
      outputs.length > 0 &&
      outputs.every((output) => output.type === "valid" && this.#wasRegistered(output.block.id))
    );
  }

  /**
   * Returns whether the block is in the index or has a tombstone. A block that was discarded as an
   * orphan also counts as known.
   */
  #isKnown(id: string): boolean {
    return this.tombstones.has(id) || this.#index.has(id);
  }

  #wasRegistered(id: string): boolean {
    return this.#isKnown(id) && this.tombstones.get(id)?.isOrphan !== true;
  }

  #stopWaiting(id: string): void {
    const block = this.#index.place(id);
    if (block) this.waiting.remove(block);
  }
}
