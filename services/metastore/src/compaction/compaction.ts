import { type BlockMeta, rollupPeriodOf, type TimeSpan, compareKinds } from "@hearth/block";
import { refOf, type BlockRef } from "../block-index/block-ref.ts";
import type { NewBlock } from "../block-index/block-record.ts";
import type { BlockIndex } from "../block-index/block-index.ts";
import { ELEMENT, ElementHash, type DigestSum } from "../encoding/state-digest.ts";
import { assertNever } from "@hearth/errors";
import type { Deletions } from "../deletions/deletions.ts";
import { BlockNotes, type BlockNote } from "./block-notes.ts";
import { type LeftOutBlock, LeftOutBlocks } from "./left-out-blocks.ts";
import { rollupSources, RollupTable } from "./rollups.ts";
import {
  JobCounts,
  isRollupJob,
  JobTable,
  levelOf,
  type CompactionJob,
  type Job,
  type JobClaim,
} from "./job-table.ts";
import { type OrphanNotes, type OrphansNoted, OrphanWatch, type WatchCapture } from "./orphan-watch.ts";
import { Tombstones, type TombstonesCapture } from "../block-index/tombstones.ts";
import { WaitingBlocks, queueKeyOf } from "./waiting-blocks.ts";
import type { Decision, DecisionsRecorded, Lease, NewJob } from "./decision.ts";
import type { Now } from "../block-index/now.ts";

/** The compaction state that is saved in a snapshot. */
export interface CompactionCapture {
  readonly lastNumber: number;
  readonly rebuildRequests: number;
  readonly jobs: readonly Job[];
  /**
   * The per-block notes, sorted by block ID. A note says that its block is quarantined or must be
   * compacted alone.
   */
  readonly notes: readonly (readonly [id: string, note: BlockNote])[];
  readonly leftOut: readonly LeftOutBlock[];
  readonly tombstones: TombstonesCapture;
  readonly orphans: WatchCapture;
}

/** Says why a block was not registered. */
export interface RejectionReason {
  /**
   * Set for the rejections to which a caller reacts in a special way. The block's object is not in
   * the bucket (`gone`), was removed because it stayed unregistered (`orphaned`), or may have been
   * removed since the leader looked for it (`stale-lookup`).
   */
  readonly cause?: "orphaned" | "stale-lookup" | "gone";
  readonly reason: string;
}

/**
 * The block's profiles are not stored anywhere else, so its writer must learn that they are lost.
 */
export const REMOVED_AS_ORPHAN: RejectionReason = {
  cause: "orphaned",
  reason: "its object stayed unregistered for too long, and was removed as an orphan: push it again",
};

/** The object may have been removed after the leader looked for it, so the leader looks again. */
export const STALE_LOOKUP: RejectionReason = {
  cause: "stale-lookup",
  reason: "its object may have been removed meanwhile",
};

export const JOB_LOST = "the worker no longer holds the job";
const BLOCKS_BUSY = "the blocks are not free for this job";
const REBUILDING = "the index is being rebuilt";
const UNASSIGNED = { worker: "", leaseEndsMs: 0 };

/**
 * The replicated state for compaction. It tracks which blocks are queued for merging, which blocks
 * are in jobs, which worker holds each job, and which objects are awaiting removal. It has no
 * policy: it checks the leader's decisions, and records them.
 *
 * Every registered block below `MAX_LEVEL` is in exactly one of three states: queued, in a
 * job, or quarantined. Other blocks are never queued. They join a job only to be
 * rewritten after a deletion, or merged into a daily or downsampled block. The tests'
 * `checkCompaction` verifies these rules.
 *
 * A rollup is a downsampled copy of exactly the profiles of its tenant and period.
 * Any step that changes those also removes the period's rollups and cancels its rollup jobs.
 */
export class Compaction {
  readonly #index: BlockIndex;
  readonly #deletions: Deletions;
  readonly waiting = new WaitingBlocks();
  readonly jobs = new JobTable();
  readonly notes = new BlockNotes();
  readonly leftOut = new LeftOutBlocks();
  readonly tombstones = new Tombstones();
  readonly orphans = new OrphanWatch();
  readonly counts = new JobCounts();
  readonly rollups = new RollupTable();
  /** The most recently issued job number or fencing token. Both are drawn from this one counter. */
  lastNumber = 0;
  /**
   * The number of open requests to rebuild the index from the bucket. While there are any, the
   * index may not match the bucket, so no job starts or completes, and nothing expires.
   */
  rebuildRequests = 0;
  readonly #hash = new ElementHash();

  /** Creates an empty compaction state. `deletions` must have been created for the same `index`. */
  constructor(index: BlockIndex, deletions: Deletions) {
    this.#index = index;
    this.#deletions = deletions;
  }

  /**
   * Registers a block. This is a no-op if the block is in the index or has a tombstone. The caller
   * must check the watermarks, which stand in for forgotten tombstones.
   *
   * @param isRestored - whether an index rebuild has chosen the block, which overrides a tombstone.
   * @returns the reason for rejecting the block, or undefined on success (including the no-op
   *   case).
   */
  addBlock(block: NewBlock, now: Now, isRestored = false): RejectionReason | undefined {
    const tombstone = this.tombstones.get(block.id);
    if (tombstone) {
      if (!isRestored) return tombstone.cause === "orphan" ? REMOVED_AS_ORPHAN : undefined;
      const removal = this.jobs.ofBlock(block.id);
      if (removal && removal.leaseEndsMs >= now.logMs) return STALE_LOOKUP;
      this.#deleteTombstone(block.id);
    }
    if (this.#index.has(block.id)) return undefined;
    if (block.kind.type === "rollup") return { reason: "only its job can register a rollup" };
    this.#register(block, now.wallMs);
    // A restored block may still have rows that a finished deletion should have removed. It must be
    // merged alone, because a merge applies its deletions to all sources, and the others may have
    // profiles that arrived after the deletion ended.
    if (isRestored && this.#deletions.resumeFor(block.id)) this.notes.set(block.id, { type: "solo" });
    for (const { tenant, minTimeMs, maxTimeMs } of block.datasets)
      this.#dropRollups(tenant, { startMs: minTimeMs, endMs: maxTimeMs + 1 }, now);
    // The next step looks for deletions that cover a new block only because a clock was wrong. It
    // does not apply to a block that had a tombstone, which is not new.
    if (tombstone) return undefined;
    // If a deletion's range is corrected, restart all merges, which may be applying the old one.
    if (this.#deletions.spareLaterProfiles(block, now))
      for (const job of this.jobs.all())
        if (job.type === "compaction") this.jobs.set({ ...job, ...UNASSIGNED });
    return undefined;
  }

  get isRebuilding(): boolean {
    return this.rebuildRequests > 0;
  }

  /** Removes the rollups that a new deletion may affect, since queries cannot filter their rows. */
  noteDeletion(number: number, now: Now): void {
    const affected = [...this.#deletions.affected.all()].filter(({ deletions }) =>
      deletions.includes(number),
    );
    for (const id of affected.map(({ ref }) => ref.id).sort()) this.#dropRollupsOf(id, now);
    if (this.#deletions.table.get(number)?.closedMs === undefined) return;
    // The deletion has already ended, so it was restored rather than requested now. Merge its
    // blocks alone, so that it does not reach newer profiles in other blocks.
    for (const { ref } of affected)
      if (this.#index.has(ref.id) && !this.notes.isQuarantined(ref.id))
        this.notes.set(ref.id, { type: "solo" });
  }

  /** A rollup job can read neither segments nor blocks that still have deleted rows. */
  canRollUp({ id, kind }: BlockRef): boolean {
    return kind.type !== "segment" && !this.#deletions.affected.has(id);
  }

  /** Applies the leader's decisions in order, and notes how far the deletions have come. */
  record(decisions: readonly Decision[], now: Now): DecisionsRecorded {
    const skipped = decisions.flatMap((decision, position) => {
      const reason = this.#apply(decision, now);
      return reason === undefined ? [] : [{ position, reason }];
    });
    this.tombstones.forgetRemoved(now);
    return { skipped, deletionsDone: this.isRebuilding ? [] : this.#deletions.advance(this.tombstones, now) };
  }

  /**
   * Records the unregistered objects that a sweep found in the bucket. Any object that has stayed
   * unregistered for the whole grace period gets a tombstone, which schedules its removal.
   */
  noteOrphans(notes: OrphanNotes, nowMs: number): OrphansNoted {
    const index = {
      // A rebuild may be about to register any object.
      isKnown: (id: string) => this.isRebuilding || this.isKnown(id) || this.leftOut.get(id) !== undefined,
      remove: (ref: BlockRef) => this.tombstones.add(ref, nowMs, "orphan"),
    };
    return this.orphans.note(notes, index, nowMs);
  }

  /**
   * Returns whether the block is in the index or has a tombstone. A block that was discarded as an
   * orphan also counts as known.
   */
  isKnown(id: string): boolean {
    return this.tombstones.has(id) || this.#index.has(id);
  }

  addToDigest(sum: DigestSum): void {
    this.orphans.addToDigest(sum);

    const hash = this.#hash;
    hash.begin(ELEMENT.compaction).integer(this.lastNumber).integer(this.rebuildRequests);
    hash.words(this.jobs.digest).words(this.notes.digest).words(this.tombstones.digest);
    sum.add(hash.end());
    sum.add(this.leftOut.digest);
  }

  capture(): CompactionCapture {
    return {
      lastNumber: this.lastNumber,
      rebuildRequests: this.rebuildRequests,
      jobs: [...this.jobs.all()],
      notes: this.notes.all(),
      leftOut: this.leftOut.all(),
      tombstones: this.tombstones.capture(),
      orphans: this.orphans.capture(),
    };
  }

  /**
   * Queues a block for compaction while a snapshot is being restored. Call this for every block
   * before calling `restoreJob` or `restoreNote`.
   */
  restoreBlock(ref: BlockRef): void {
    this.waiting.add(ref);
    if (ref.kind.type === "rollup") this.#noteRollup(ref);
  }

  restoreJob(job: Job): void {
    if (isRollupJob(job)) this.rollups.add(job.tenant, { ...job.period, type: "job", id: job.number });
    this.jobs.set(job);
    if (job.type === "compaction") for (const id of job.blocks) this.#stopWaiting(id);
  }

  restoreNote(id: string, note: BlockNote): void {
    this.notes.set(id, note);
    if (note.type === "quarantined") this.#stopWaiting(id);
  }

  /** Returns the reason for skipping the decision, or undefined if it was applied. */
  #apply(decision: Decision, now: Now): string | undefined {
    switch (decision.type) {
      case "add-job":
        if (this.isRebuilding) return REBUILDING;
        if (!this.#areFree(decision)) return BLOCKS_BUSY;
        this.#addJob(decision);
        return undefined;
      case "lease-job":
      case "release-job":
      case "cancel-job":
      case "complete-job":
        return this.#changeJob(decision, now);
      case "note-block":
        return this.#noteBlock(decision, now);
      case "drop-block":
        if (!this.#index.has(decision.block)) return "the block is not registered";
        if (this.isRebuilding && decision.cause === "expired") return REBUILDING;
        this.#dropRollupsOf(decision.block, now);
        this.#drop(decision.block, [], now);
        return undefined;
      case "discard-object":
        return this.#discard(decision, now);
      case "forget-block":
        this.#forget(decision.block, now);
        return undefined;
      case "leave-out": {
        const { id } = decision.block;
        const sinceMs = this.leftOut.get(id)?.sinceMs ?? now.wallMs;
        if (!this.isKnown(id)) this.leftOut.set({ ...decision.block, sinceMs });
        return undefined;
      }
      case "request-rebuild":
        this.rebuildRequests++;
        return undefined;
      case "finish-rebuild":
        this.rebuildRequests = Math.max(0, this.rebuildRequests - decision.requestCount);
        this.lastNumber = Math.max(this.lastNumber, decision.lastToken);
        if (decision.hasLeftovers) this.orphans.restart(now.wallMs);
        this.#deletions.awaitRemovals();
        return undefined;
      case "add-rollup-job":
        return this.#addRollupJob(decision);
      case "restore-rollup":
        return this.#restoreRollup(decision, now);
      case "end-deletion":
        return this.#deletions.end(decision.number, now);
      case "lower-watermarks":
        this.tombstones.watermarks.lower(decision.toMs);
        return undefined;
      default:
        return assertNever(decision);
    }
  }

  /** Returns whether the blocks are in no other job, and can be in this one together. */
  #areFree({ work, blocks }: NewJob): boolean {
    if (blocks.length === 0 || new Set(blocks).size < blocks.length) return false;
    if (blocks.some((id) => this.jobs.ofBlock(id) || this.notes.isQuarantined(id))) return false;
    if (work === "removal") return blocks.every((id) => this.tombstones.isPresent(id));
    const refs = blocks.flatMap((id) => this.#index.blockRef(id) ?? []);
    const queues = new Set(refs.map(queueKeyOf));
    return refs.length === blocks.length && queues.size === 1;
  }

  #addJob({ work, blocks, targetKind, backoff, lease }: NewJob): void {
    const number = ++this.lastNumber;
    const common = { ...UNASSIGNED, number, token: 0, failures: 0, blocks, ...(backoff && { backoff }) };
    let job: Job = { type: "removal", ...common };
    if (work === "removal") for (const id of blocks) this.tombstones.setAssigned(id, true);
    else {
      const refs = blocks.map((id) => this.#index.blockRef(id)!);
      for (const ref of refs) this.waiting.remove(ref);
      const { tenant, shard, kind } = refs[0]!;
      const sizeBytes = refs.reduce((sum, ref) => sum + ref.sizeBytes, 0);
      const output = { isRewrite: work === "rewrite", targetKind, deletionsUpTo: 0 };
      job = { type: "compaction", ...common, tenant, shard, kind, sizeBytes, ...output };
    }
    if (lease) this.#assign(job, lease);
    else this.jobs.set(job);
  }

  #addRollupJob({ tenant, period }: Decision & { type: "add-rollup-job" }): string | undefined {
    const { kind } = period;
    const others = this.rollups
      .overlapping(tenant, period)
      .filter((other) => compareKinds(other.kind, kind) >= 0);
    if (others.some(({ type }) => type === "block" || type === "job")) return "the period has a rollup";
    const sources = [...rollupSources(this.#index, tenant, period)];
    if (sources.length === 0 || !sources.every((source) => this.canRollUp(source))) return BLOCKS_BUSY;
    const common = { ...UNASSIGNED, number: ++this.lastNumber, token: 0, failures: 0, blocks: [] };
    const sizeBytes = sources.reduce((sum, source) => sum + source.sizeBytes, 0);
    const output = { isRewrite: false, targetKind: kind, deletionsUpTo: 0, period };
    this.restoreJob({
      type: "compaction",
      ...common,
      tenant,
      shard: sources[0]!.shard,
      kind,
      sizeBytes,
      ...output,
    });
    return undefined;
  }

  #restoreRollup(
    { rollup, sourceCount }: Decision & { type: "restore-rollup" },
    now: Now,
  ): string | undefined {
    const { id, tenant } = rollup;
    const period = rollupPeriodOf(rollup.kind, rollup.minTimeMs);
    if (!period || !this.tombstones.isPresent(id) || this.jobs.ofBlock(id)) return "it is being removed";
    if (this.rollups.isServed(tenant, period)) return "the period has a rollup";
    // No job completes during a rebuild, so a change since the leader's check would show here.
    const sources = [...rollupSources(this.#index, tenant, period)];
    const isSame = sources.length === sourceCount && sources.every((source) => this.canRollUp(source));
    if (!this.isRebuilding || !isSame) return "the period may have changed";
    const { periodMs } = period.kind;
    this.#dropRollups(tenant, period, now, periodMs);
    this.tombstones.delete(id);
    this.#register(rollup, 0);
    return undefined;
  }

  #changeJob(decision: Extract<Decision, { claim: JobClaim }>, now: Now): string | undefined {
    const job = this.jobs.get(decision.claim.job);
    if (job?.token !== decision.claim.token) return JOB_LOST;
    switch (decision.type) {
      case "lease-job":
        if (job.worker === "") this.#assign(job, decision.lease);
        else if (job.worker !== decision.lease.worker) return JOB_LOST;
        else this.jobs.set({ ...job, leaseEndsMs: decision.lease.endsMs });
        return undefined;
      case "release-job": {
        if (job.worker === "") return JOB_LOST;
        const { failures, backoff } = decision;
        this.jobs.set({ ...job, ...UNASSIGNED, failures, ...(backoff && { backoff }) });
        return undefined;
      }
      case "cancel-job":
        this.#cancel(job);
        if (isRollupJob(job)) this.rollups.add(job.tenant, { ...job.period, type: "failed", id: job.number });
        return undefined;
      case "complete-job":
        return job.worker === "" ? JOB_LOST : this.#complete(job, decision.outputs, now);
      default:
        return assertNever(decision);
    }
  }

  #assign(job: Job, { worker, endsMs }: Lease): void {
    this.counts.note("assigned", levelOf(job));
    this.counts.note(job.token === 0 ? "added" : "reassigned", levelOf(job));
    const held = { ...job, token: ++this.lastNumber, worker, leaseEndsMs: endsMs };
    if (isRollupJob(job)) this.rollups.lastFencingToken = held.token;
    const deletionsUpTo = this.#deletions.table.lastNumber;
    this.jobs.set(held.type === "compaction" ? { ...held, deletionsUpTo } : held);
  }

  #cancel(job: Job): void {
    this.jobs.delete(job.number);
    if (isRollupJob(job)) this.rollups.delete(job.tenant, job.number);
    this.counts.note("evicted", levelOf(job));
    for (const id of job.blocks) {
      if (job.type === "removal") this.tombstones.setAssigned(id, false);
      else this.waiting.add(this.#index.blockRef(id)!);
    }
  }

  /**
   * Ends a job. The outputs of a merge replace its sources in one step, and a rollup replaces those
   * of shorter periods. If the outputs no longer fit the state, the job has to be run again.
   */
  #complete(job: Job, outputs: readonly BlockMeta[], now: Now): string | undefined {
    if (this.isRebuilding) return REBUILDING;
    if (outputs.some(({ id }) => this.isKnown(id))) return "an output is known already";
    if (job.type === "compaction" && this.#isOutdated(job)) {
      this.jobs.set({ ...job, ...UNASSIGNED });
      return "summed rows were deleted meanwhile: the job must be repeated";
    }
    this.jobs.delete(job.number);
    this.counts.note("completed", levelOf(job));
    if (job.type === "removal") for (const id of job.blocks) this.tombstones.noteRemoved(id, now);
    else if (isRollupJob(job)) {
      const { tenant, period, number } = job;
      this.rollups.delete(tenant, number);
      this.#dropRollups(tenant, period, now, period.kind.periodMs);
      for (const rollup of outputs) this.#register(rollup, 0);
      if (outputs.length === 0) this.rollups.add(tenant, { ...period, type: "empty", id: number });
    } else {
      const isSum = job.targetKind?.type === "downsampled";
      for (const id of job.blocks)
        if (isSum || this.#deletions.affected.has(id)) this.#dropRollupsOf(id, now);
      // Add the outputs before removing the sources. Otherwise a partition could become empty for a
      // moment and be dropped.
      for (const output of outputs) this.#register(output, 0);
      const replacements = outputs.map(({ id }) => id);
      for (const id of job.blocks) this.#drop(id, replacements, now);
    }
    return undefined;
  }

  /**
   * Returns whether a job with a target kind (one that writes a daily or downsampled block) has
   * missed a deletion and must be redone. This happens if a deletion arrives after the job was
   * assigned and affects one of the job's source blocks. We cannot simply apply the deletion to the
   * job's output, because rows cannot be separated once they have been summed.
   */
  #isOutdated({ targetKind, blocks, deletionsUpTo }: CompactionJob): boolean {
    if (!targetKind) return false;
    const { affected } = this.#deletions;
    return blocks.some((id) => affected.get(id)?.deletions.some((number) => number > deletionsUpTo));
  }

  #noteBlock({ block, note, reason }: Decision & { type: "note-block" }, now: Now): string | undefined {
    const ref = this.#index.blockRef(block);
    if (!ref || this.jobs.ofBlock(block)) return "the block is in a job, or not registered";
    this.waiting.remove(ref);
    const quarantine = { type: "quarantined", reason, sinceMs: now.wallMs } as const;
    if (note === "none") this.notes.delete(block);
    else if (note === "solo") this.notes.set(block, { type: note });
    else this.notes.set(block, note === "missing" ? { ...quarantine, isMissing: true } : quarantine);
    if (!this.notes.isQuarantined(block)) this.waiting.add(ref);
    return undefined;
  }

  #discard(
    { ref, cause, replacements }: Decision & { type: "discard-object" },
    now: Now,
  ): string | undefined {
    if (cause === "corrupt") this.#forget(ref.id, now);
    else if (!replacements.every((id) => this.#index.has(id))) return "a replacement is not registered";
    // Only the cause `partial` is for a block that stays in the index (see `TombstoneCause`).
    if (this.#index.has(ref.id) !== (cause === "partial")) return "the block has entered or left the index";
    this.#deleteTombstone(ref.id);
    this.orphans.forget(ref.id);
    this.leftOut.delete(ref.id);
    this.tombstones.add(ref, now.logMs, cause, replacements);
    return undefined;
  }

  #forget(id: string, now: Now): void {
    this.leftOut.delete(id);
    const block = this.#index.blockRef(id) ?? this.tombstones.get(id);
    if (!block) return;
    if (this.#index.has(id)) {
      this.#dropRollupsOf(id, now);
      this.#unregister(block);
    }
    this.#deleteTombstone(id);
    this.tombstones.watermarks.raise(block);
  }

  #deleteTombstone(id: string): void {
    const job = this.jobs.ofBlock(id);
    if (job?.type === "removal") this.#cancel(job);
    this.tombstones.delete(id);
  }

  #register(block: NewBlock, stampMs: number): void {
    this.leftOut.delete(block.id);
    this.orphans.forget(block.id);
    if (!this.#index.add(block, stampMs)) return;
    const ref = refOf(block);
    this.waiting.add(ref);
    if (ref.kind.type === "rollup") this.#noteRollup(ref);
    this.#deletions.noteAdded(block);
  }

  #noteRollup(block: BlockRef): void {
    const { partition, row } = this.#index.locate(block.id)!;
    const period = rollupPeriodOf(block.kind, partition.minTimeOf(row));
    if (period) this.rollups.add(block.tenant, { ...period, type: "block", id: block.id });
  }

  /** Call this before the profiles of a registered block change or leave. */
  #dropRollupsOf(id: string, now: Now): void {
    const { partition, row } = this.#index.locate(id)!;
    const block = partition.blockRef(row);
    // Registering a segment drops its rollups, and none is built until it has been merged.
    if (block.kind.type === "segment" || block.kind.type === "rollup") return;
    partition.forEachDataset(row, (_, numbers) => {
      const { minTimeMs, maxTimeMs } = partition.datasetTimes(row, numbers);
      this.#dropRollups(block.tenant, { startMs: minTimeMs, endMs: maxTimeMs + 1 }, now);
    });
  }

  /** Removes the rollups that overlap a time, and cancels the jobs that would build some. */
  #dropRollups(tenant: string, span: TimeSpan, now: Now, maxPeriodMs = Infinity): void {
    for (const { type, id, kind } of this.rollups.overlapping(tenant, span)) {
      if (kind.periodMs > maxPeriodMs) continue;
      if (type === "block") this.#drop(id, [], now);
      else if (type === "job") this.#cancel(this.jobs.get(id)!);
      else this.rollups.delete(tenant, id);
    }
  }

  /** @param replacements - the blocks that have the block's profiles now, if those are kept. */
  #drop(id: string, replacements: readonly string[], now: Now): void {
    const block = this.#index.blockRef(id);
    if (!block) return;
    this.#unregister(block);
    const all = this.tombstones.getPartial(id)?.replacements.concat(replacements) ?? replacements;
    this.tombstones.delete(id);
    this.tombstones.add(block, now.logMs, all.length > 0 ? "replaced" : "unwanted", all);
  }

  #unregister(block: BlockRef): void {
    const job = this.jobs.ofBlock(block.id);
    if (job) this.#cancel(job);
    this.waiting.remove(block);
    this.#index.remove(block.id);
    if (block.kind.type === "rollup") this.rollups.delete(block.tenant, block.id);
    this.#deletions.noteRemoved(block.id);
    this.notes.delete(block.id);
  }

  #stopWaiting(id: string): void {
    const block = this.#index.blockRef(id);
    if (block) this.waiting.remove(block);
  }
}
