/**
 * Compaction matches a retried push with its first attempt only within a shard. So a new number of
 * shards must not move the profiles that were already sent: it applies from a timestamp on, and a
 * profile is placed with the number that applies at its own timestamp.
 */

/** The changes in the number of shards, oldest first. Before the first one, there is one shard. */
export type ShardSchedule = readonly { readonly fromUnixMs: number; readonly shardCount: number }[];

/** A change is announced this long ahead, so that every distributor knows it in time. */
const NOTICE_MS = 3000;
/** By default, a distributor rejects older profiles. */
const HISTORY_MS = 3_600_000;

/** Returns the number of shards for a profile with the timestamp `timeMs`. */
export function shardCountAt(schedule: ShardSchedule, timeMs: number, nowUnixMs: number): number {
  // An import of old data gets as many shards as the present load needs.
  const placedMs = timeMs < nowUnixMs - HISTORY_MS ? Infinity : timeMs;
  return schedule.findLast(({ fromUnixMs }) => fromUnixMs <= placedMs)?.shardCount ?? 1;
}

/** Returns the number of shards after the last change. */
export function latestShardCount(schedule: ShardSchedule): number {
  return schedule.at(-1)?.shardCount ?? 1;
}

/** Returns a schedule that ends with `shardCount`, and has no changes that no longer matter. */
export function withShardCount(
  schedule: ShardSchedule,
  shardCount: number,
  nowUnixMs: number,
): ShardSchedule {
  const fromUnixMs = Math.floor(nowUnixMs) + NOTICE_MS;
  // A change beyond the notice was stamped by a clock that was ahead.
  const kept = schedule.filter(
    (change, index) =>
      change.fromUnixMs <= fromUnixMs &&
      (schedule[index + 1]?.fromUnixMs ?? Infinity) > nowUnixMs - HISTORY_MS,
  );
  return latestShardCount(kept) === shardCount ? kept : [...kept, { fromUnixMs, shardCount }];
}
