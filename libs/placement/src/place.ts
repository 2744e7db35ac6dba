import xxhash from "xxhash-wasm";
import { invariant } from "@hearth/errors";

/**
 * The hasher is a WebAssembly module, which loads asynchronously. We await it at import time so
 * that {@link hashKey} can be synchronous.
 */
const hasher = await xxhash();

/** The hashes that determine which shard a profile goes to. Each is an unsigned 64-bit xxHash64. */
export interface PlacementKey {
  readonly tenant: bigint;
  /** The hash of the service name, since a dataset is one service's profiles within a tenant. */
  readonly dataset: bigint;
  /** The hash of the series' labels, which are sorted bytewise before hashing. */
  readonly fingerprint: bigint;
}

/** Limits the number of shards over which a tenant and each of its datasets are spread. */
export interface PlacementPolicy {
  /** The maximum number of shards for the tenant, or 0 to use all shards. */
  readonly tenantShards: number;
  /** The maximum number of shards for each dataset. A value of 0 is treated as 1. */
  readonly datasetShards: number;
  readonly balancing: LoadBalancing;
}

/**
 * How profiles are distributed among a dataset's shards. With `fingerprint`, each series always
 * goes to the same shard. With `round-robin`, even a single busy series is spread across shards.
 */
export type LoadBalancing = "fingerprint" | "round-robin";

export interface Placement {
  /**
   * The shard number, starting at 1. It stays the same no matter which writer ends up receiving the
   * profiles.
   */
  readonly shard: number;
  /**
   * The writer slots to try, in order of preference. Slot `n` stands for shard `n + 1`, and belongs
   * to one segment writer. The dataset's slots come first, then the tenant's remaining slots, and
   * then all other slots.
   */
  readonly slots: readonly number[];
}

/** Hashes the name of a tenant or service: xxHash64 of its UTF-8 bytes, with seed 0. */
export function hashKey(text: string): bigint {
  return hasher.h64(text);
}

/**
 * Chooses the shard and the writer slots for a profile, in three steps:
 *
 * 1. The tenant's hash selects a window of consecutive slots.
 * 2. The dataset's hash selects a smaller window within the tenant's window.
 * 3. The fingerprint, or a random number, selects a slot within the dataset's window.
 *
 * Both windows wrap around at the end.
 *
 * @param slotCount - the total number of slots, at least 1.
 * @param shardCount - how many slots the cluster's load needs. The windows lie within these first
 *   slots, unless the dataset needs more. The others only take over from writers that fail.
 * @param randomUnit - a uniform random number in `[0, 1)`. It is only used for `round-robin`.
 * @param maxSlots - how many slots to return, at least 1. By default, all slots are returned.
 * @remarks The algorithm must never change. If distributors disagreed about placement, a series
 *   would end up in several shards.
 */
export function place(
  key: PlacementKey,
  policy: PlacementPolicy,
  {
    slotCount,
    shardCount = slotCount,
    randomUnit,
    maxSlots = slotCount,
  }: { slotCount: number; shardCount?: number; randomUnit: number; maxSlots?: number },
): Placement {
  const usedCount = Math.min(slotCount, Math.max(shardCount, policy.datasetShards));
  const tenantSize = windowSize(policy.tenantShards, usedCount);
  const datasetSize = Math.min(tenantSize, Math.max(1, policy.datasetShards));
  const tenantStart = jumpHash(key.tenant, usedCount);
  const datasetOffset = jumpHash(key.dataset, tenantSize);
  const chosen =
    policy.balancing === "round-robin"
      ? Math.floor(randomUnit * datasetSize)
      : Number(key.fingerprint % BigInt(datasetSize));

  const slots: number[] = [];
  const slotAt = (offsetInTenant: number): number =>
    (tenantStart + (offsetInTenant % tenantSize)) % usedCount;
  for (let i = 0; i < Math.min(slotCount, maxSlots); i++) {
    if (i < datasetSize) slots.push(slotAt(datasetOffset + ((chosen + i) % datasetSize)));
    else if (i < tenantSize) slots.push(slotAt(datasetOffset + i));
    else slots.push(i < usedCount ? (tenantStart + i) % usedCount : i);
  }
  return { shard: slots[0]! + 1, slots };
}

/**
 * Maps a key to a bucket with jump consistent hashing. When the number of buckets grows from n - 1
 * to n, only 1/n of the keys move.
 *
 * @param key - an unsigned 64-bit hash.
 * @param bucketCount - the number of buckets, at least 1.
 * @returns the bucket index, where `0 <= index < bucketCount`.
 * @remarks The function is pure and runs in O(log n). Its results must never change, because shard
 *   ownership depends on them. Source: Lamping and Veach, "A Fast, Minimal Memory, Consistent Hash
 *   Algorithm" (2014).
 */
export function jumpHash(key: bigint, bucketCount: number): number {
  invariant(Number.isSafeInteger(bucketCount) && bucketCount > 0, "jump hash needs at least one bucket");
  let state = key;
  let bucket = -1;
  let next = 0;
  while (next < bucketCount) {
    bucket = next;
    state = BigInt.asUintN(64, state * 2862933555777941757n + 1n);
    next = Math.floor((bucket + 1) * (2 ** 31 / (Number(state >> 33n) + 1)));
  }
  return bucket;
}

function windowSize(shards: number, slotCount: number): number {
  return shards <= 0 || shards > slotCount ? slotCount : shards;
}
