import { invariant } from "@hearth/errors";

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
