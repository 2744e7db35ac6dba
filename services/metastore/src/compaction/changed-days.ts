/**
 * Keeps the summaries of days in step with their blocks. A day is that of a block's newest data, in
 * one tenant and shard. Only blocks with a large dataset count, so small services cost nothing.
 *
 * The index doesn't know which blocks a summary covers. Instead, all summaries of a day leave with
 * any of its blocks, so none can outlast the data in it. A day is summed up once after each change,
 * whatever comes of that, so no failure can make it repeat without end.
 */
import {
  DAY_MS,
  DAY_SUMMARY_LEVEL,
  dayOf,
  isDaySummary,
  MIN_COVERED_BYTES,
  MIN_COVERED_COUNT,
} from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";
import { datasetSizeOf } from "../block-index/block-record.ts";
import { findRows } from "../block-index/found-rows.ts";
import type { Partition } from "../block-index/partition.ts";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import { MAX_LEVEL } from "./compaction-settings.ts";
import type { DueTierJob } from "./due-tier-jobs.ts";
import { GATHERED_LEVEL } from "./gather-days.ts";

/** One command looks at no more days than this, so that it is quick to apply. */
const MAX_DAYS_PER_PLAN = 20;

/** The inputs for deciding which days to sum up. */
export interface DayRule {
  /** Days that ended by this time are due. */
  readonly beforeMs: number;
  readonly maxJobs: number;
  readonly maxBlocks: number;
  /** Tells whether a block is in a job, or is about to be rewritten. Its day then has to wait. */
  readonly isChanging: (id: string) => boolean;
  readonly isQuarantined: (id: string) => boolean;
}

export interface DueDays {
  readonly jobs: DueTierJob[];
  /** The summaries that the jobs will replace. The caller must remove them from the index. */
  readonly outdated: BlockPlace[];
  readonly isComplete: boolean;
}

/** Tracks the days that have to be summed up, and the summaries of all days. */
export class ChangedDays {
  readonly #index: BlockIndex;
  /** The keys `<day>/<shard>/<tenant>`, in the order in which the days get their turn. */
  readonly #changed = new Set<string>();
  /** The registered summaries by key. They are not saved in snapshots, since the index has them. */
  readonly #summaries = new Map<string, readonly BlockPlace[]>();
  readonly #digest = new DigestSum();

  constructor(index: BlockIndex) {
    this.#index = index;
  }

  get digest(): HashWords {
    return this.#digest;
  }

  all(): string[] {
    return [...this.#changed];
  }

  /** Returns the keys of the changed days that ended by `beforeMs`. */
  endedBy(beforeMs: number): string[] {
    return this.all().filter((key) => Number.parseInt(key) < dayOf(beforeMs));
  }

  mark(key: string): void {
    if (!this.#changed.has(key)) this.#digest.add(hashDay(key));
    this.#changed.add(key);
  }

  /** Call this once a block is in the index. */
  noteAdded(block: BlockPlace): void {
    const key = this.#keyOf(block);
    if (key === undefined) return;
    if (isDaySummary(block)) this.#summaries.set(key, [...(this.#summaries.get(key) ?? []), block]);
    else this.mark(key);
  }

  /**
   * Call this before a block leaves the index. Returns the summaries that must leave with it.
   *
   * @param isExpired - the rest of such a day is about to follow, so it is not summed up again.
   */
  noteLeaving(block: BlockPlace, isExpired: boolean): BlockPlace[] {
    const key = this.#keyOf(block);
    if (key === undefined) return [];
    if (!isExpired) this.mark(key);
    return this.#takeSummaries(key).filter(({ id }) => id !== block.id);
  }

  /** Returns the jobs for the days that are due, which then no longer count as changed. */
  takeDue(rule: DayRule): DueDays {
    const due = this.endedBy(rule.beforeMs);
    const jobs: DueTierJob[] = [];
    const outdated: BlockPlace[] = [];
    for (const key of due.slice(0, MAX_DAYS_PER_PLAN)) {
      if (jobs.length >= rule.maxJobs) return { jobs, outdated, isComplete: false };
      const blocks = this.#blocksOf(key).filter(({ id }) => !rule.isQuarantined(id));
      this.#changed.delete(key);
      this.#digest.subtract(hashDay(key));
      // A day that has to wait goes to the end, so that it cannot keep others from their turn.
      if (blocks.some(({ id }) => rule.isChanging(id))) this.mark(key);
      else {
        outdated.push(...this.#takeSummaries(key));
        jobs.push(...jobsOf(blocks, rule.maxBlocks));
      }
    }
    return { jobs, outdated, isComplete: due.length <= MAX_DAYS_PER_PLAN };
  }

  /** They are sorted, because a node that has read a snapshot has them in another order. */
  #takeSummaries(key: string): readonly BlockPlace[] {
    const summaries = this.#summaries.get(key) ?? [];
    this.#summaries.delete(key);
    return summaries.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** Returns the key of a registered block's day, or undefined if the block doesn't count. */
  #keyOf(block: BlockPlace): string | undefined {
    const found = block.level >= MAX_LEVEL && this.#index.locate(block.id);
    if (!found || !(isDaySummary(block) || isWorthSumming(found.partition, found.row))) return undefined;
    return `${dayOf(found.partition.maxTimeOf(found.row))}/${block.shard}/${block.tenant}`;
  }

  /** Returns the blocks of a day that count, sorted by ID. */
  #blocksOf(key: string): BlockPlace[] {
    const [day, shard, tenant] = key.split("/") as [string, string, string];
    const range = { startMs: Number(day) * DAY_MS, endMs: (Number(day) + 1) * DAY_MS };
    const blocks: BlockPlace[] = [];
    for (const found of findRows(this.#index.partitionsOverlapping(range), { ...range, tenants: [tenant] })) {
      const { partition } = found;
      for (const row of found.shard === Number(shard) ? found.rows : [])
        if (partition.rowEndsBefore(row, range.endMs) && isWorthSumming(partition, row))
          blocks.push(partition.place(row));
    }
    return blocks;
  }
}

/** Hashes a changed day for the state digest. */
export function hashDay(key: string): HashWords {
  return new ElementHash().begin(ELEMENT.changedDay).text(key).end();
}

/** The datasets of gathered blocks are those of small services, however large they have become. */
function isWorthSumming(partition: Partition, row: number): boolean {
  const level = partition.levelOf(row);
  if (level < MAX_LEVEL || level === GATHERED_LEVEL || level === DAY_SUMMARY_LEVEL) return false;
  let hasLarge = false;
  partition.forEachDataset(
    row,
    (_, numbers) => (hasLarge = datasetSizeOf(numbers) >= MIN_COVERED_BYTES),
    () => !hasLarge,
  );
  return hasLarge;
}

function* jobsOf(all: readonly BlockPlace[], maxBlocks: number): Generator<DueTierJob> {
  for (const [level, ofLevel] of Map.groupBy(all, (block) => block.level)) {
    for (let start = 0; start + MIN_COVERED_COUNT <= ofLevel.length; start += maxBlocks) {
      const blocks = ofLevel.slice(start, start + maxBlocks);
      const { tenant, shard } = blocks[0]!;
      const sizeBytes = blocks.reduce((sum, block) => sum + block.sizeBytes, 0);
      yield { tenant, shard, level, outputLevel: DAY_SUMMARY_LEVEL, blocks, sizeBytes };
    }
  }
}
