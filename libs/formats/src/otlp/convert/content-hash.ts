/**
 * MurmurHash3 helpers for hashing the content of stack traces. The hashes become part of profile
 * IDs, so they must be the same in every process and every release. For hash tables, use the keyed
 * hash from `@hearth/symbols` instead.
 */

/** Mixes `value` into `hash` (the mixing step of MurmurHash3). Both are 32-bit numbers. */
export function mix(hash: number, value: number): number {
  let k = Math.imul(value, 0xcc9e2d51);
  k = (k << 15) | (k >>> 17);
  let h = hash ^ Math.imul(k, 0x1b873593);
  h = (h << 13) | (h >>> 19);
  return (Math.imul(h, 5) + 0xe6546b64) | 0;
}

/**
 * Applies MurmurHash3's finalizer to a hash. The result is a signed 32-bit integer, which V8 can
 * hold without a heap allocation.
 */
export function finish(hash: number): number {
  let h = hash ^ (hash >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return h ^ (h >>> 16);
}

/**
 * Hashes `bytes[start, end)`, four bytes at a time. If the length is not a multiple of four, the
 * last read overlaps the previous read, so that it ends exactly at `end`.
 */
export function hashBytes(bytes: DataView, start: number, end: number): number {
  const last = end - 4;
  if (last < start) return finish(mix(end - start, fewBytes(bytes, start, end)));
  let hash = end - start;
  for (let at = start; at < last; at += 4) hash = mix(hash, bytes.getInt32(at, true));
  return finish(mix(hash, bytes.getInt32(last, true)));
}

/** Reads up to three bytes as a number. */
function fewBytes(bytes: DataView, start: number, end: number): number {
  let number = 0;
  for (let at = start; at < end; at++) number = (number << 8) | bytes.getUint8(at);
  return number;
}
