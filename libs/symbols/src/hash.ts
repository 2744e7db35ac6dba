/**
 * The secret key for hashing client data. Each thread generates its own key at startup and uses it
 * for all such hash tables. Without a secret key, an attacker could craft names or numbers that all
 * hash to the same slot, turning every lookup into a linear scan.
 *
 * Randomly seeding an ordinary hash would not be enough, because functions such as MurmurHash3 have
 * inputs that collide under every seed. We use the NH hash from the UMAC paper (Black et al.,
 * 1999). It splits a word in half, adds part of the key to each half, and multiplies the two sums.
 * With a random key, the chance that two distinct words have equal hashes (or hashes that differ by
 * a chosen amount) is at most 2^-15.
 *
 * Because hashes differ between threads, they must never be stored, sent elsewhere, or used for
 * ordering.
 */
export interface HashKey {
  readonly low: number;
  readonly high: number;
}

export function newHashKey(): HashKey {
  const [low, high] = crypto.getRandomValues(new Int32Array(2));
  return { low: low!, high: high! };
}

const { low: KEY_LOW, high: KEY_HIGH } = newHashKey();

/** Mixes a 32-bit value into a 32-bit hash. */
export function mix(hash: number, value: number): number {
  return mixWithKey(KEY_LOW, KEY_HIGH, hash, value);
}

/** Like {@link mix}, but takes the two halves of the key, so that tests can try many keys. */
export function mixWithKey(keyLow: number, keyHigh: number, hash: number, value: number): number {
  const sum = (hash + value) | 0;
  const product = Math.imul((sum & 0xffff) + keyLow, (sum >>> 16) + keyHigh);
  // The low bits of a product are often zero, which makes them poor input for the next
  // multiplication. Rotate the product so that better-mixed bits take their place.
  return (product << 15) | (product >>> 17);
}

/** Like {@link mix} and {@link finish} together, but the same in every thread and process. */
export function stableMix(hash: number, value: number): number {
  return finish((Math.imul(hash, 31) + value) | 0);
}

/**
 * Finalizes a hash built with {@link mix}, using MurmurHash3's finalizer to spread its bits.
 * Returns a signed 32-bit number, which V8 can store without boxing.
 */
export function finish(hash: number): number {
  let h = hash ^ (hash >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return h ^ (h >>> 16);
}

/** Returns a signed 32-bit hash of two 32-bit numbers. */
export function hashPair(first: number, second: number): number {
  return finish(mix(mix(0, first), second));
}

/**
 * Returns a signed 32-bit hash of `bytes[start, end)`, reading four bytes at a time. If the length
 * is not a multiple of four, the final read overlaps the previous read. A separate loop for the
 * leftover bytes would double the running time, because the CPU's branch predictor cannot guess the
 * number of iterations.
 */
export function hashView(bytes: DataView, start: number, end: number): number {
  const last = end - 4;
  if (last < start) return finish(mix(end - start, fewBytes(bytes, start, end)));
  let hash = end - start;
  for (let at = start; at < last; at += 4) hash = mix(hash, bytes.getInt32(at, true));
  return finish(mix(hash, bytes.getInt32(last, true)));
}

/** Returns whether two ranges of `length` bytes are equal. */
export function equalViews(
  a: DataView,
  aStart: number,
  b: DataView,
  bStart: number,
  length: number,
): boolean {
  const last = length - 4;
  if (last < 0) return fewBytes(a, aStart, aStart + length) === fewBytes(b, bStart, bStart + length);
  for (let at = 0; at < last; at += 4) {
    if (a.getInt32(aStart + at, true) !== b.getInt32(bStart + at, true)) return false;
  }
  return a.getInt32(aStart + last, true) === b.getInt32(bStart + last, true);
}

/** Combines up to three bytes into a number. */
function fewBytes(bytes: DataView, start: number, end: number): number {
  let number = 0;
  for (let at = start; at < end; at++) number = (number << 8) | bytes.getUint8(at);
  return number;
}
