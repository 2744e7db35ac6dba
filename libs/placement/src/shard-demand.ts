/**
 * Decides how many shards a cluster uses. Each shard in use stores its own segments, and a bucket
 * bills each of them, however small it is. So the number follows the load of all distributors, and
 * not the number of segment writers.
 *
 * Every change moves series to other shards, where compaction cannot match a retried push with its
 * first attempt. To keep changes rare, the number is a power of two. It grows at once, but only
 * shrinks when half of the remaining capacity has been enough for a while.
 */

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
/** Within this time, every distributor has told a new leader how many shards it uses. */
const ADOPTING_MS = 5_000;
const MAX_SHARDS = 2 ** 16;

/** Returns the load of a batch of profiles. */
export function loadOf(sizeBytes: number): number {
  return Math.max(1, sizeBytes / PROFILE_BYTES);
}

/** All times passed to this class must come from a monotonic clock. */
export class ShardDemand {
  #shardCount = 1;
  #loadPerSecond = 0;
  #reportedMs = -Infinity;
  #startMs = -Infinity;
  /** The last time at which fewer shards would not have been enough. */
  #neededMs = -Infinity;

  /**
   * Takes a distributor's report of the shards that it uses, and of its load since its last report.
   *
   * @returns the number of shards to use, which may exceed that of the writers.
   */
  report({ shardCount, load }: { shardCount: number; load: number }, nowMs: number): number {
    if (nowMs - this.#reportedMs > OUTDATED_MS) {
      this.#startMs = nowMs;
      this.#shardCount = 1;
    }
    const kept = Math.exp((this.#reportedMs - nowMs) / AVERAGING_MS);
    this.#loadPerSecond = kept * this.#loadPerSecond + load / (AVERAGING_MS / 1000);
    this.#reportedMs = nowMs;
    const isAdopting = nowMs - this.#startMs <= ADOPTING_MS;
    this.#shardCount = Math.max(
      this.#shardCount,
      shardsFor(this.#loadPerSecond),
      isAdopting ? shardCount : 1,
    );
    const generousCount = shardsFor(2 * this.#loadPerSecond);
    if (isAdopting || generousCount >= this.#shardCount) this.#neededMs = nowMs;
    else if (nowMs - this.#neededMs >= SHRINK_AFTER_MS) this.#shardCount = generousCount;
    return this.#shardCount;
  }
}

function shardsFor(loadPerSecond: number): number {
  let count = 1;
  while (count * SHARD_LOAD < loadPerSecond && count < MAX_SHARDS) count *= 2;
  return count;
}
