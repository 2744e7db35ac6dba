import { DAY_MS, DAY_SUMMARY_LEVEL, MIN_COVERED_BYTES, MIN_COVERED_COUNT } from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";
import type { Decision } from "../compaction/decision.ts";
import { GATHERED_LEVEL } from "./gather-days.ts";
import { MAX_LEVEL } from "../compaction/compaction-settings.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import type { Partition } from "../block-index/partition.ts";
import { type TierDecisions, roomFor } from "./due-tier-jobs.ts";
import { datasetSizeOf } from "../block-index/block-record.ts";
import { findRows } from "../block-index/found-rows.ts";
import type { TierPlan } from "../compaction/tier-plan.ts";

/** One plan settles no more days than this, so that it is quick to apply. */
const MAX_DAYS_PER_PLAN = 500;

/**
 * Plans the summaries of the changed days that are over. Only blocks with a large dataset are
 * summed up, so the days of small services get no job.
 */
export function planDaySummaries(
  { index, compaction, deletions }: MetastoreState,
  plan: TierPlan,
): TierDecisions {
  const { days, jobs, notes } = compaction;
  const decisions: Decision[] = [];
  let room = roomFor(jobs, plan);
  for (const day of days.endedBy(plan.summariesBeforeMs ?? 0)) {
    if (room <= 0 || decisions.length === MAX_DAYS_PER_PLAN) return { decisions, isComplete: false };
    const blocks = blocksOf(index, day).filter(({ id }) => !notes.isQuarantined(id));
    // A day waits while one of its blocks is in a job, or is about to be rewritten.
    if (blocks.some(({ id }) => jobs.ofBlock(id) || deletions.touched.has(id))) continue;
    const ofDay = [...jobsOf(blocks, plan.maxBlocks)];
    decisions.push({ type: "sum-up-day", day, jobs: ofDay });
    room -= ofDay.length;
  }
  return { decisions, isComplete: true };
}

/** Returns the blocks of a day that count, sorted by ID. */
function blocksOf(index: BlockIndex, key: string): BlockPlace[] {
  const [day, shard, tenant] = key.split("/") as [string, string, string];
  const range = { startMs: Number(day) * DAY_MS, endMs: (Number(day) + 1) * DAY_MS };
  const blocks: BlockPlace[] = [];
  for (const found of findRows(index.partitionsOverlapping(range), { ...range, tenants: [tenant] })) {
    const { partition } = found;
    for (const row of found.shard === Number(shard) ? found.rows : [])
      if (partition.rowEndsBefore(row, range.endMs) && isWorthSumming(partition, row))
        blocks.push(partition.place(row));
  }
  return blocks;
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

function* jobsOf(blocks: readonly BlockPlace[], maxBlocks: number): Generator<string[]> {
  for (const ofLevel of Map.groupBy(blocks, ({ level }) => level).values()) {
    for (let start = 0; start + MIN_COVERED_COUNT <= ofLevel.length; start += maxBlocks)
      yield ofLevel.slice(start, start + maxBlocks).map(({ id }) => id);
  }
}
