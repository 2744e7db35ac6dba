import { crc32 } from "node:zlib";

import { seededRandom } from "@hearth/runtime";

/**
 * Returns a pseudo-random number in `[0, 1)` that depends only on the keys. A profile therefore has
 * the same contents in whichever order the profiles are generated.
 */
export function noise(...keys: readonly (string | number)[]): number {
  return seededRandom(crc32(keys.join("/"))).next();
}

/** Returns a pseudo-random factor between `1 - spread` and `1 + spread`. */
export function jitter(spread: number, ...keys: readonly (string | number)[]): number {
  return 1 + spread * (2 * noise(...keys) - 1);
}
