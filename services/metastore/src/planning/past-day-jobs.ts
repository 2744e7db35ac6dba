/**
 * Plans the jobs for past days: downsampling and daily compaction. A block belongs to the UTC day
 * that contains its newest data.
 *
 * Once a day is old enough to be downsampled, its blocks are grouped by tenant, shard and kind, and
 * each group is packed into as few jobs as possible. Each job sums its sources into one block of
 * the coarsest resolution that is due. Until then, daily compaction merges the day's small blocks
 * into larger ones, with their rows unchanged, so that queries over weeks open fewer objects.
 *
 * Late data is downsampled by a separate job, whose output is not merged with the earlier ones. A
 * day can therefore have several blocks of one resolution.
 */
import {
  type DownsampledKind,
  dayOf,
  compareKinds,
  DAILY,
  isBelowMaxLevel,
  type BlockKind,
  MAX_LEVEL,
} from "@hearth/block";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { Partition } from "../block-index/partition.ts";
import type { BlockNotes } from "../compaction/block-notes.ts";
import { isPastDayJob, type JobTable } from "../compaction/job-table.ts";
import type { ReadyJob } from "../compaction/waiting-blocks.ts";
import type { Decision } from "../compaction/decision.ts";
import type { MetastoreState } from "../state/metastore-state.ts";

/** Specifies which days of a tenant's data are old enough to be downsampled to a resolution. */
export interface DownsamplingCutoff {
  readonly tenant: string;
  readonly kind: DownsampledKind;
  /**
   * The cutoff in Unix milliseconds. A day's data is ready if the day ended at or
   * before this time.
   */
  readonly beforeMs: number;
}

/**
 * Specifies which past days to compact or downsample, and sets limits on the resulting jobs.
 */
export interface PastDayPlan {
  readonly cutoffs: readonly DownsamplingCutoff[];
  /** Maximum number of unfinished past-day jobs. */
  readonly maxJobs: number;
  /** The maximum number of source blocks per job. */
  readonly maxBlocks: number;
  /**
   * The maximum total size of a job's source blocks. If a single block is larger than this, it gets
   * a job of its own.
   */
  readonly maxBytes: number;
  /** Without this, there is no daily compaction. */
  readonly daily?: DailyRule;
}

/**
 * Decides which small blocks of past days daily compaction merges into larger ones. The same
 * rule applies to all tenants.
 */
export interface DailyRule {
  /**
   * A day is eligible if it ended after `sinceMs` and no later than `beforeMs`. Both times are in
   * Unix milliseconds.
   */
  readonly sinceMs: number;
  readonly beforeMs: number;
  /**
   * The maximum stored size of any one service's data, summed over a job's source blocks. We limit
   * this size because even a query for a small part of the day has to read the service's whole
   * dataset.
   */
  readonly maxDatasetBytes: number;
  /** The maximum size of a source block. Larger blocks are left out of daily compaction. */
  readonly maxBlockBytes: number;
  /** The minimum number of source blocks per job. */
  readonly minBlocks: number;
}

/** The metastore state that is needed to plan past-day jobs. */
export interface PastDayView {
  readonly index: BlockIndex;
  readonly jobs: JobTable;
  readonly notes: BlockNotes;
}

/** The source blocks for a past-day job that is ready to be created. */
export interface PastDayJob extends ReadyJob {
  readonly targetKind: BlockKind;
}

export interface PastDayDecisions {
  readonly decisions: readonly Decision[];
  /** False if planning stopped at a limit, so that more work is due. */
  readonly isComplete: boolean;
}

/** Blocks that may be merged together. */
interface DueGroup {
  readonly tenant: string;
  /** The UTC day that the blocks belong to, counted from the Unix epoch. */
  readonly day: number;
  readonly shard: number;
  readonly kind: BlockKind;
  readonly targetKind: BlockKind;
  readonly blocks: BlockRef[];
}

/** Plans the jobs for past days. They wait until a worker has nothing else to do. */
export function planPastDayJobs({ index, compaction }: MetastoreState, plan: PastDayPlan): PastDayDecisions {
  const { due, isComplete } = duePastDayJobs({ index, jobs: compaction.jobs, notes: compaction.notes }, plan);
  const decisions = due.map(({ blocks, targetKind }): Decision => ({
    type: "add-job",
    work: "merge",
    blocks: blocks.map(({ id }) => id),
    targetKind,
  }));
  return { decisions, isComplete };
}

/**
 * Returns the past-day jobs that are due, staying within `plan.maxJobs`. The jobs are sorted by
 * tenant, day, shard and kind.
 */
export function duePastDayJobs(
  view: PastDayView,
  plan: PastDayPlan,
): { readonly due: readonly PastDayJob[]; readonly isComplete: boolean } {
  const freeJobCount = freeJobCountOf(view.jobs, plan);
  const due: PastDayJob[] = [];
  for (const group of dueGroups(view, plan)) {
    for (const job of jobsOf(group, view, plan)) {
      if (due.length >= freeJobCount) return { due, isComplete: false };
      due.push(job);
    }
  }
  return { due, isComplete: true };
}

/** Tracks the total stored size of each service's datasets. */
class DatasetSizes {
  readonly #bytes = new Map<string, number>();
  totalBytes = 0;

  add(service: string, sizeBytes: number): void {
    this.#bytes.set(service, (this.#bytes.get(service) ?? 0) + sizeBytes);
    this.totalBytes += sizeBytes;
  }

  addAll(others: DatasetSizes): void {
    for (const [service, sizeBytes] of others.#bytes) this.add(service, sizeBytes);
  }

  get largestBytes(): number {
    return Math.max(0, ...this.#bytes.values());
  }

  /**
   * Returns how large the largest dataset would be if `others` were added to these sizes. Only the
   * services in `others` are considered, and neither object is modified.
   */
  largestWith(others: DatasetSizes): number {
    let largest = 0;
    for (const [service, sizeBytes] of others.#bytes)
      largest = Math.max(largest, sizeBytes + (this.#bytes.get(service) ?? 0));
    return largest;
  }
}

/**
 * Returns how many more past-day jobs there may be. Those postponed after a failure don't count.
 */
function freeJobCountOf(jobs: JobTable, { maxJobs }: PastDayPlan): number {
  return maxJobs - Array.from(jobs.all()).filter((job) => isPastDayJob(job) && !job.backoff).length;
}

function dueGroups(view: PastDayView, { cutoffs, daily }: PastDayPlan): DueGroup[] {
  const byTenant = Map.groupBy(cutoffs, ({ tenant }) => tenant);
  const groups = new Map<string, DueGroup>();
  for (const [, partition] of view.index.partitions()) {
    for (const tenant of partition.tenants.keys()) {
      const ofTenant = byTenant.get(tenant) ?? [];
      if (ofTenant.length > 0 || daily)
        addDue(groups, { partition, tenant, cutoffs: ofTenant, daily, ...view });
    }
  }
  return [...groups.values()].sort(compareGroups);
}

function addDue(
  groups: Map<string, DueGroup>,
  {
    partition,
    tenant,
    cutoffs,
    daily,
    jobs,
    notes,
  }: {
    partition: Partition;
    tenant: string;
    cutoffs: readonly DownsamplingCutoff[];
    daily: DailyRule | undefined;
    jobs: JobTable;
    notes: BlockNotes;
  },
): void {
  const latestMs = Math.max(daily?.beforeMs ?? 0, ...cutoffs.map(({ beforeMs }) => beforeMs));
  if (partition.minTimeMs >= latestMs) return;
  if (cutoffs.length === 0 && partition.maxTimeMs < daily!.sinceMs - DAY_MS) return;
  for (const [shard, rows] of partition.tenants.get(tenant)!.shards) {
    for (let position = 0; position < rows.count; position++) {
      const row = rows.at(position);
      const day = dayOf(partition.maxTimeOf(row));
      const dayEndMs = (day + 1) * DAY_MS;
      if (dayEndMs > latestMs) continue;
      const block = partition.blockRef(row);
      const { id, kind } = block;
      const isDaily = daily !== undefined && isDueForDaily(block, dayEndMs, daily);
      const targetKind = dueResolution(kind, dayEndMs, cutoffs) ?? (isDaily ? DAILY : undefined);
      if (!targetKind || jobs.ofBlock(id) || notes.isQuarantined(id)) continue;
      const key = `${tenant}/${day}/${shard}/${kind.storedLevel}`;
      const group = groups.get(key);
      if (group) group.blocks.push(block);
      else groups.set(key, { tenant, day, shard, kind, targetKind, blocks: [block] });
    }
  }
}

/** Returns the coarsest resolution to which a block is ready to be downsampled, if any. */
function dueResolution(
  kind: BlockKind,
  dayEndMs: number,
  cutoffs: readonly DownsamplingCutoff[],
): BlockKind | undefined {
  if (isBelowMaxLevel(kind)) return undefined;
  let due: BlockKind | undefined;
  for (const cutoff of cutoffs) {
    if (compareKinds(cutoff.kind, due ?? kind) > 0 && dayEndMs <= cutoff.beforeMs) due = cutoff.kind;
  }
  return due;
}

function* jobsOf(
  { tenant, shard, kind, targetKind, blocks }: DueGroup,
  view: PastDayView,
  plan: PastDayPlan,
): Generator<PastDayJob> {
  const sorted = blocks.sort((a, b) => (a.id < b.id ? -1 : 1));
  const together =
    targetKind.type === "daily"
      ? dailyGroups(sorted, view, plan)
      : downsamplingGroups(sorted, view.notes, plan);
  for (const batch of together) {
    const sizeBytes = batch.reduce((sum, block) => sum + block.sizeBytes, 0);
    yield { tenant, shard, kind, targetKind, blocks: batch, sizeBytes };
  }
}

function* downsamplingGroups(
  blocks: readonly BlockRef[],
  notes: BlockNotes,
  { maxBlocks, maxBytes }: PastDayPlan,
): Generator<readonly BlockRef[]> {
  let batch: BlockRef[] = [];
  let sizeBytes = 0;
  for (const block of blocks) {
    // After a failed job, or for a restored deletion, a block may have to be compacted alone.
    if (notes.isSolo(block.id)) {
      yield [block];
      continue;
    }
    if (batch.length > 0 && (batch.length === maxBlocks || sizeBytes + block.sizeBytes > maxBytes)) {
      yield batch;
      batch = [];
      sizeBytes = 0;
    }
    batch.push(block);
    sizeBytes += block.sizeBytes;
  }
  if (batch.length > 0) yield batch;
}

function compareGroups(a: DueGroup, b: DueGroup): number {
  if (a.tenant !== b.tenant) return a.tenant < b.tenant ? -1 : 1;
  return a.day - b.day || a.shard - b.shard || compareKinds(a.kind, b.kind);
}

/** Returns whether a block is eligible, based on its kind, size and day. */
function isDueForDaily(
  { kind, sizeBytes }: BlockRef,
  dayEndMs: number,
  { sinceMs, beforeMs, maxBlockBytes }: DailyRule,
): boolean {
  const isFullyMerged = kind.type === "merged" && kind.level === MAX_LEVEL;
  return isFullyMerged && sizeBytes <= maxBlockBytes && dayEndMs > sinceMs && dayEndMs <= beforeMs;
}

/**
 * Splits blocks into groups. Each group becomes one job, which merges the blocks without
 * changing their rows.
 *
 * @param blocks - blocks from a single tenant, shard and day, sorted by ID.
 */
function* dailyGroups(
  blocks: readonly BlockRef[],
  { index, notes }: { readonly index: BlockIndex; readonly notes: BlockNotes },
  { maxBlocks, maxBytes, daily }: PastDayPlan,
): Generator<readonly BlockRef[]> {
  const { maxDatasetBytes, minBlocks } = daily!;
  if (blocks.length < minBlocks) return;
  let batch: BlockRef[] = [];
  let sizes = new DatasetSizes();
  for (const block of blocks) {
    // Skip blocks that must be compacted alone because of an earlier failure. Also skip blocks that
    // exceed the size limits on their own.
    if (notes.isSolo(block.id)) continue;
    const own = new DatasetSizes();
    for (const { service, sizeBytes } of index.get(block.id)?.datasets ?? []) own.add(service, sizeBytes);
    if (own.largestBytes > maxDatasetBytes || own.totalBytes > maxBytes) continue;
    const isFull =
      batch.length === maxBlocks ||
      sizes.totalBytes + own.totalBytes > maxBytes ||
      sizes.largestWith(own) > maxDatasetBytes;
    if (isFull) {
      if (batch.length >= minBlocks) yield batch;
      batch = [];
      sizes = new DatasetSizes();
    }
    batch.push(block);
    sizes.addAll(own);
  }
  if (batch.length >= minBlocks) yield batch;
}
