import { randomFillSync } from "node:crypto";

/** A source of random numbers. It is passed in as a dependency so that tests can be repeatable. */
export interface Random {
  /** Returns a number uniformly distributed in `[0, 1)`. */
  next(): number;
  /** Fills `bytes` with random values and returns the same array. */
  fill(bytes: Uint8Array): Uint8Array;
}

/**
 * The source of randomness used in production. Its `fill` method is cryptographically secure, and
 * is therefore suitable for generating IDs.
 */
export const systemRandom: Random = {
  next: () => Math.random(),
  fill: (bytes) => randomFillSync(bytes),
};

/**
 * Returns a deterministic generator (Mulberry32) for tests and simulations. It is not
 * cryptographically secure.
 */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0;
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
  return {
    next,
    fill(bytes) {
      for (let i = 0; i < bytes.length; i++) bytes[i] = next() * 256;
      return bytes;
    },
  };
}
