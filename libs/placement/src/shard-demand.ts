/**
 * Decides how many shards a cluster uses. Each shard in use stores its own segments, and a bucket
 * bills each of them, however small it is. So the number follows the load of all distributors, and
 * not the number of segment writers.
 *
 * Every change moves series to other shards, so that they are in more blocks. To keep changes rare,
 * the number is a power of two. It grows at once, but only shrinks when half of the remaining
 * capacity has been enough for a while.
 */
import { latestShardCount, type ShardSchedule, withShardCount } from "./shard-schedule.ts";

/**
 * The load of a shard, in profiles per second. Half of it still gives a segment the ten profiles
 * with which a writer flushes it on time, and a writer can take several times as much.
 */
const SHARD_LOAD = 40;
/** Larger profiles count as several. */
const PROFILE_BYTES = 256 << 10;
/** The load is averaged over about this time, because many agents push at the same moment. */
const AVERAGING_MS = 20_000;
const SHRINK_AFTER_MS = 120_000;
/** After this long without reports, another node has probably been the leader. */
const OUTDATED_MS = 10_000;
/** Within this time, every distributor has told a new leader which schedule it uses. */
const ADOPTING_MS = 5_000;
const MAX_SHARDS = 2 ** 16;

/** Returns the load of a batch of profiles. */
export function loadOf(sizeBytes: number): number {
  return Math.max(1, sizeBytes / PROFILE_BYTES);
}

/** A distributor's schedule, and its load since its last report. */
export interface LoadReport {
  readonly schedule: ShardSchedule;
  readonly load: number;
}

/** The load is measured on the monotonic clock. Only the schedule's times come from the other. */
export class ShardDemand {
  #schedule: ShardSchedule = [];
  #loadPerSecond = 0;
  #reportedMs = -Infinity;
  #startMs = -Infinity;
  /** The last time at which fewer shards would not have been enough. */
  #neededMs = -Infinity;

  /** Returns the schedule to use, whose numbers of shards may exceed that of the writers. */
  report(
    { schedule, load }: LoadReport,
    { monotonicMs, unixMs }: { monotonicMs: number; unixMs: number },
  ): ShardSchedule {
    if (monotonicMs - this.#reportedMs > OUTDATED_MS) {
      this.#startMs = monotonicMs;
      this.#schedule = [];
    }
    const kept = Math.exp((this.#reportedMs - monotonicMs) / AVERAGING_MS);
    this.#loadPerSecond = kept * this.#loadPerSecond + load / (AVERAGING_MS / 1000);
    this.#reportedMs = monotonicMs;
    const isAdopting = monotonicMs - this.#startMs <= ADOPTING_MS;
    if (isAdopting && lastChangeMs(schedule) > lastChangeMs(this.#schedule)) this.#schedule = schedule;

    let shardCount = Math.max(latestShardCount(this.#schedule), shardsFor(this.#loadPerSecond));
    const generousCount = shardsFor(2 * this.#loadPerSecond);
    if (isAdopting || generousCount >= shardCount) this.#neededMs = monotonicMs;
    else if (monotonicMs - this.#neededMs >= SHRINK_AFTER_MS) shardCount = generousCount;
    this.#schedule = withShardCount(this.#schedule, shardCount, unixMs);
    return this.#schedule;
  }
}

function lastChangeMs(schedule: ShardSchedule): number {
  return schedule.at(-1)?.fromUnixMs ?? -Infinity;
}

function shardsFor(loadPerSecond: number): number {
  let count = 1;
  while (count * SHARD_LOAD < loadPerSecond && count < MAX_SHARDS) count *= 2;
  return count;
}
