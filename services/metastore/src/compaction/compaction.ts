import type { BlockMeta } from "@hearth/block";
import { placeOf, type BlockPlace } from "../block-index/block-place.ts";
import type { CheckedBlock } from "../block-index/check-wire-block.ts";
import type { BlockIndex } from "../block-index/block-index.ts";
import { ELEMENT, ElementHash, type DigestSum } from "../encoding/state-digest.ts";
import { assertNever } from "@hearth/errors";
import type { Deletions } from "../deletions/deletions.ts";
import { BlockNotes, type BlockNote } from "./block-notes.ts";
import { outputsRefusal } from "./check-outputs.ts";
import type { CompactionSettings } from "./compaction-settings.ts";
import { expiredBlocks, type Expiry } from "./expiry.ts";
import { JobCounts } from "./job-counts.ts";
import {
  JobTable,
  isTierJob,
  levelOf,
  type CompactionJob,
  type Job,
  type JobClaim,
  type RemovalJob,
} from "./job-table.ts";
import type { JobReport, Poll, PollResult, SourceFault } from "./poll.ts";
import type { OrphanNotes, OrphansNoted } from "./orphans/orphan-notes.ts";
import { OrphanWatch, type WatchCapture } from "./orphans/orphan-watch.ts";
import { Tombstones, type Tombstone } from "../block-index/tombstones.ts";
import { coveredBlocks, dueRewrites, hasDueRewrite, type RewriteView } from "./rewrites.ts";
import { dueTierJobs, type DueTierJob, type TiersPlanned } from "./due-tier-jobs.ts";
import type { TierPlan } from "./tier-plan.ts";
import { WaitingBlocks, type ReadyJob } from "./waiting-blocks.ts";

/**
 * A tombstone is kept until both the removal of its object and the time in its id are this far in
 * the past; see docs/compaction.md.
 */
const REMEMBERED_MS = 2 * 60 * 60 * 1_000;

/** The part of a snapshot that belongs to compaction. */
export interface CompactionCapture {
  readonly lastNumber: number;
  readonly jobs: readonly Job[];
  /** Sorted by block id. */
  readonly notes: readonly (readonly [id: string, note: BlockNote])[];
  readonly tombstones: readonly Tombstone[];
  readonly orphans: WatchCapture;
}

/**
 * Refuses a late registration of a block whose object was given up as an orphan. Its profiles are
 * stored nowhere else, so the writer must not believe that they are safe.
 *
 * The text is part of the replicated state: changing it requires a new `STATE_VERSION`.
 */
export const GIVEN_UP =
  "its object was found without a registration for long, and is given up: push it again";

/**
 * Compaction as part of the replicated state: which blocks wait, which are in jobs, which worker
 * holds each job, and which objects are to be removed. Only commands change it, and it reads no
 * clock.
 *
 * Every registered block below {@link MAX_LEVEL} is in exactly one place: waiting, in a job, or
 * quarantined. Blocks of that level and above never wait; they are in a job only to be rewritten,
 * gathered or summed. `checkCompaction` in `invariants.ts` checks this.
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
  /** The last number given to a job or token; both use the same sequence. */
  #lastNumber = 0;
  readonly #hash = new ElementHash();

  /** @param deletions - must belong to the same index. */
  constructor(index: BlockIndex, deletions: Deletions) {
    this.#index = index;
    this.#deletions = deletions;
  }

  /**
   * Registers a block. Does nothing if the block was registered before, even if it has since left
   * the index.
   *
   * @returns why the block was refused; undefined when it is or was registered.
   */
  addBlock(block: BlockMeta, stampMs: number): string | undefined {
    const tombstone = this.tombstones.get(block.id);
    if (tombstone) return tombstone.isOrphan ? GIVEN_UP : undefined;
    this.orphans.forget(block.id);
    if (!this.#index.add(block, stampMs)) return undefined;
    this.waiting.add(placeOf(block));
    this.#deletions.noteAdded(block.id);
    return undefined;
  }

  /** Applies the reports of a worker, renews its leases, and assigns jobs to it. */
  poll(poll: Poll, nowMs: number): PollResult {
    const refusals: { claim: JobClaim; reason: string }[] = [];
    for (const report of poll.reports) {
      const reason = this.#settle(poll, report, nowMs);
      if (reason !== undefined) refusals.push({ claim: report.claim, reason });
    }
    const revoked = this.#renew(poll, nowMs);
    this.#expireLeases(nowMs);
    this.tombstones.forgetRemoved(nowMs - REMEMBERED_MS);
    this.#removeBlocks(coveredBlocks(this.#deletions.touched), nowMs);
    const keepMs = poll.settings.deletionKeepMs;
    const deletionsDone = this.#deletions.advance(this.tombstones, { nowMs, keepMs });
    this.#assignJobs(poll, nowMs);
    return { assigned: this.#unnamed(poll), revoked, refusals, deletionsDone };
  }

  /** Whether a poll from an idle worker would change anything other than the log time. */
  hasWork(
    { worker, sumsRows }: Pick<Poll, "worker" | "sumsRows">,
    settings: CompactionSettings,
    nowMs: number,
  ): boolean {
    for (const job of this.jobs.all()) {
      if (job.worker === worker || (job.worker !== "" && job.leaseEndsMs < nowMs)) return true;
      if (job.worker === "" && (sumsRows || !isTierJob(job))) return true;
    }
    return (
      this.tombstones.hasDue(nowMs - settings.tombstoneDelayMs) ||
      this.#deletions.isMoving ||
      this.#deletions.touched.coveredCount > 0 ||
      hasDueRewrite(this.#rewriteView(settings, nowMs)) ||
      this.readyJobs(settings, nowMs).length > 0
    );
  }

  /** Returns the jobs that could start at `nowMs`, at most one per queue. */
  readyJobs({ levels, loneAgeMs }: CompactionSettings, nowMs: number): ReadyJob[] {
    return this.waiting.readyJobs({ levels, loneAgeMs, nowMs, isSolo: (id) => this.notes.isSolo(id) });
  }

  /**
   * Creates the jobs that gather or sum the blocks of past days. They wait for a worker that
   * supports tiers.
   */
  planTiers(plan: TierPlan): TiersPlanned {
    const { notes, jobs } = this;
    const { due, isComplete } = dueTierJobs({ index: this.#index, jobs, notes }, plan);
    for (const ready of due) jobs.set(this.#beginCompaction(ready));
    return { jobCount: due.length, isComplete };
  }

  /**
   * Removes blocks from the index if all their data has expired, and dissolves the jobs they are
   * in.
   *
   * @returns the number of removed blocks.
   */
  expire(expiry: Expiry, nowMs: number): number {
    const blocks = expiredBlocks(this.#index, expiry);
    this.#removeBlocks(blocks, nowMs);
    return blocks.length;
  }

  /**
   * Releases blocks from quarantine: those in `ids`, or all if `ids` is empty.
   *
   * @returns the number of released blocks.
   */
  release(ids: readonly string[]): number {
    const wanted = new Set(ids);
    const released = this.notes
      .all()
      .filter(([id, { type }]) => type === "quarantined" && (wanted.size === 0 || wanted.has(id)));
    for (const [id] of released) {
      this.notes.delete(id);
      const block = this.#index.get(id);
      if (block) this.waiting.add(placeOf(block));
    }
    return released.length;
  }

  /**
   * Removes lost blocks from the index, and dissolves the jobs they are in.
   *
   * @returns the number of removed blocks.
   */
  giveUp(ids: readonly string[], nowMs: number): number {
    const blocks = [...new Set(ids)].flatMap((id) => this.#index.get(id) ?? []);
    this.#removeBlocks(blocks.map(placeOf), nowMs);
    return blocks.length;
  }

  /**
   * Records the unknown objects that a sweep found. Those that have been orphans for long enough
   * become tombstones.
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
    if (this.#isUntouched) return;
    const hash = this.#hash;
    hash.begin(ELEMENT.compaction).integer(this.#lastNumber);
    hash.words(this.jobs.digest).words(this.notes.digest).words(this.tombstones.digest);
    sum.add(hash.end());
  }

  capture(): CompactionCapture {
    return {
      lastNumber: this.#lastNumber,
      jobs: [...this.jobs.all()],
      notes: this.notes.all(),
      tombstones: [...this.tombstones.all()],
      orphans: this.orphans.capture(),
    };
  }

  restoreLastNumber(lastNumber: number): void {
    this.#lastNumber = lastNumber;
  }

  /** Adds a block that is already in the index. Call it before restoring jobs and notes. */
  restoreBlock(place: BlockPlace): void {
    this.waiting.add(place);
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
   * Whether there has been no job and no removed block yet. In that case, compaction adds nothing
   * to the digest.
   */
  get #isUntouched(): boolean {
    return this.#lastNumber === 0 && this.tombstones.count === 0;
  }

  /** Removes blocks from the index without a replacement, and dissolves the jobs they are in. */
  #removeBlocks(blocks: readonly BlockPlace[], nowMs: number): void {
    for (const block of blocks) {
      if (!this.waiting.remove(block)) this.#takeFromJob(block);
      this.#bury(block, nowMs);
    }
  }

  #bury(block: BlockPlace, nowMs: number): void {
    this.#index.remove(block.id);
    this.#deletions.noteRemoved(block.id);
    this.notes.delete(block.id);
    this.tombstones.add(block, nowMs);
  }

  /** Dissolves the job that has the block, if any; its other sources wait again. */
  #takeFromJob(block: BlockPlace): void {
    for (const job of this.jobs.all()) {
      if (job.type === "compaction" && job.blocks.includes(block.id)) this.#dissolve(job);
    }
    this.waiting.remove(block);
  }

  /**
   * Applies a report.
   *
   * @returns why it was refused; undefined when it took effect.
   */
  #settle({ worker, settings }: Poll, { claim, outcome }: JobReport, nowMs: number): string | undefined {
    const job = this.#heldJob(claim, worker);
    // The worker repeats a report because the first response was lost.
    if (!job && outcome.type === "compacted" && this.#areKnown(outcome.outputs)) return undefined;
    if (!job) return "the worker no longer holds the job";
    switch (outcome.type) {
      case "returned":
        this.jobs.set({ ...job, worker: "", leaseEndsMs: 0 });
        return undefined;
      case "failed":
        if (job.type === "removal") this.#giveUpRemoval(job);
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
   * Replaces the sources of a job with its outputs in one step.
   *
   * @returns why the outputs were refused, with nothing changed; undefined on success.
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
    const sources = job.blocks.flatMap((id) => this.#index.get(id) ?? []);
    const deletions = this.#deletions.ofBlocks(job.blocks, job.deletionsUpTo);
    const deletingTenants = new Set(deletions.map(({ tenant }) => tenant));
    const reason = outputsRefusal(sources, valid, dropped, { job, deletingTenants });
    if (reason !== undefined) return reason;
    this.#complete(job);
    // Add the outputs first: otherwise a partition could lose its last block and be dropped in
    // between.
    for (const output of valid) this.addBlock(output, 0);
    for (const source of sources) this.#bury(placeOf(source), nowMs);
    return undefined;
  }

  /**
   * Whether a deletion touched a source after the job was assigned. Rows that are already part of a
   * sum cannot be deleted from it.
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
   * Quarantines the sources at fault. If the cause is unknown, the job is retried, and finally
   * split.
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
    const [only] = job.blocks;
    if (own.length === 0 && job.blocks.length === 1 && only !== undefined) reasons.set(only, reason);
    for (const id of job.blocks) {
      const fault = reasons.get(id);
      if (fault !== undefined) this.notes.set(id, { type: "quarantined", reason: fault, sinceMs: nowMs });
      else if (own.length === 0) this.notes.set(id, { type: "solo" });
    }
    this.#dissolve(job);
  }

  /** Deletes a job. Its sources wait again, except those in quarantine. */
  #dissolve(job: CompactionJob): void {
    this.jobs.delete(job.number);
    this.counts.note("evicted", levelOf(job));
    for (const id of job.blocks) {
      const block = this.#index.get(id);
      if (block && !this.notes.isQuarantined(id)) this.waiting.add(placeOf(block));
    }
  }

  #giveUpRemoval(job: RemovalJob): void {
    this.jobs.delete(job.number);
    for (const id of job.blocks) this.tombstones.release(id);
  }

  /**
   * Renews the leases of the jobs that the worker still holds.
   *
   * @returns the claims that are no longer valid.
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

  #expireLeases(nowMs: number): void {
    for (const job of this.jobs.all()) {
      if (job.worker !== "" && job.leaseEndsMs < nowMs) this.jobs.set({ ...job, worker: "", leaseEndsMs: 0 });
    }
  }

  /**
   * Chooses jobs for a worker, as far as its capacity allows: first unassigned jobs, then merges of
   * waiting blocks, rewrites, object removals, and tiers.
   */
  #assignJobs(poll: Poll, nowMs: number): void {
    const { worker, settings, appliesDeletions, sumsRows } = poll;
    const room = { jobs: poll.jobCapacity, bytes: poll.byteCapacity, isEmpty: poll.held.length === 0 };
    const hold = (job: Job): void => {
      const token = ++this.#lastNumber;
      this.counts.note("assigned", levelOf(job));
      this.counts.note(job.token === 0 ? "added" : "reassigned", levelOf(job));
      const held = { ...job, token, worker, leaseEndsMs: nowMs + settings.leaseMs };
      const deletionsUpTo = appliesDeletions ? this.#deletions.table.lastNumber : 0;
      this.jobs.set(held.type === "compaction" ? { ...held, deletionsUpTo } : held);
    };
    const canDo = (blocks: readonly string[]): boolean =>
      appliesDeletions || !blocks.some((id) => this.#deletions.touched.has(id));
    const holdWaiting = (isWanted: (job: Job) => boolean): void => {
      for (const job of this.jobs.all()) {
        if (job.worker !== "" || !isWanted(job) || !canDo(job.blocks)) continue;
        if (tryReserve(room, job.type === "compaction" ? job.sizeBytes : 0)) hold(job);
      }
    };
    holdWaiting((job) => !isTierJob(job));
    // A long queue can fill several jobs, so ask until there are no more.
    for (let isNew = true; isNew && room.jobs > 0;) {
      isNew = false;
      for (const ready of this.readyJobs(settings, nowMs)) {
        if (!canDo(ready.blocks.map(({ id }) => id)) || !tryReserve(room, ready.sizeBytes)) continue;
        hold(this.#beginCompaction(ready));
        isNew = true;
      }
    }
    const rewrites = appliesDeletions && room.jobs > 0 ? dueRewrites(this.#rewriteView(settings, nowMs)) : [];
    for (const block of rewrites) if (tryReserve(room, block.sizeBytes)) hold(this.#beginRewrite(block));
    if (room.jobs > 0) {
      const removal = this.#beginRemoval(settings, nowMs);
      if (removal && tryReserve(room, 0)) hold(removal);
    }
    // Tiers are not urgent, so they come last.
    if (sumsRows) holdWaiting(isTierJob);
  }

  #beginCompaction(ready: ReadyJob | DueTierJob): CompactionJob {
    const { blocks, tenant, shard, level, sizeBytes } = ready;
    for (const block of blocks) this.waiting.remove(block);
    const number = ++this.#lastNumber;
    const ids = blocks.map(({ id }) => id);
    const job = { type: "compaction" as const, number, tenant, shard, level, sizeBytes, blocks: ids };
    const outputLevel = "outputLevel" in ready ? ready.outputLevel : 0;
    return { ...job, isRewrite: false, outputLevel, deletionsUpTo: 0, ...UNASSIGNED };
  }

  /**
   * Creates the job that rewrites one block without its deleted rows. A segment becomes blocks of
   * level 1, as in any merge.
   */
  #beginRewrite(block: BlockPlace): CompactionJob {
    const { tenant, shard, level, sizeBytes } = block;
    const job = this.#beginCompaction({ blocks: [block], tenant, shard, level, sizeBytes });
    return { ...job, isRewrite: level > 0 };
  }

  #rewriteView({ rewriteDelayMs }: CompactionSettings, nowMs: number): RewriteView {
    const { jobs, notes } = this;
    return { touched: this.#deletions.touched, jobs, notes, nowMs, rewriteDelayMs };
  }

  #beginRemoval(settings: CompactionSettings, nowMs: number): RemovalJob | undefined {
    const blocks = this.tombstones.take(settings.removalBatch, nowMs - settings.tombstoneDelayMs);
    if (blocks.length === 0) return undefined;
    return { type: "removal", number: ++this.#lastNumber, blocks, ...UNASSIGNED };
  }

  /** Returns the claims that the worker holds but did not name in its poll. */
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

  /** Whether the block is registered, was registered, or was given up as an orphan. */
  #isKnown(id: string): boolean {
    return this.tombstones.has(id) || this.#index.has(id);
  }

  #wasRegistered(id: string): boolean {
    return this.#isKnown(id) && this.tombstones.get(id)?.isOrphan !== true;
  }

  #stopWaiting(id: string): void {
    const block = this.#index.get(id);
    if (block) this.waiting.remove(placeOf(block));
  }
}

const UNASSIGNED = { token: 0, worker: "", leaseEndsMs: 0, failures: 0 };

/**
 * Reserves a worker's capacity for a job, and returns false if the job does not fit. A job larger
 * than the whole capacity is only given to a worker without other jobs.
 */
function tryReserve(room: { jobs: number; bytes: number; isEmpty: boolean }, sizeBytes: number): boolean {
  if (room.jobs === 0 || (sizeBytes > room.bytes && !room.isEmpty)) return false;
  room.jobs--;
  room.bytes -= Math.min(room.bytes, sizeBytes);
  room.isEmpty = false;
  return true;
}
