import { describe, expect, it } from "@jest/globals";
import { equalViews, finish, hashView, mixWithKey, newHashKey, type HashKey } from "./hash.ts";

const LENGTHS = [0, 1, 2, 3, 4, 5, 7, 8, 9, 13];

describe("equalViews and hashView", () => {
  it.each(LENGTHS)("detect a change of any byte in %i bytes", (length) => {
    const bytes = new DataView(Uint8Array.from({ length: length + 6 }, (_, i) => i + 1).buffer);
    const moved = new Uint8Array(length + 9);
    moved.set(new Uint8Array(bytes.buffer, 3, length), 5);
    const movedView = new DataView(moved.buffer);
    const isEqual = (): boolean => equalViews(bytes, 3, movedView, 5, length);
    expect(isEqual()).toBe(true);
    expect(hashView(movedView, 5, 5 + length)).toBe(hashView(bytes, 3, 3 + length));
    for (let at = 5; at < 5 + length; at++) {
      moved[at]! ^= 1;
      expect(isEqual()).toBe(false);
      expect(hashView(movedView, 5, 5 + length)).not.toBe(hashView(bytes, 3, 3 + length));
      moved[at]! ^= 1;
    }
  });
});

/** The number of inputs generated for each of the `FAMILIES` below. */
const COUNT = 1 << 12;
const KEYS = 8;

/**
 * Families of inputs that are designed to collide under a weak hash function. They would expose a
 * hash whose seed is not mixed into every input word, or is mixed in only linearly.
 */
const FAMILIES: readonly { readonly name: string; readonly words: (i: number) => readonly number[] }[] = [
  { name: "small numbers", words: (i) => [i >>> 6, i & 63] },
  { name: "the upper bits of two words", words: (i) => [(i >>> 6) << 26, (i & 63) << 26] },
  { name: "the upper halves of two words", words: (i) => [(i >>> 6) << 16, (i & 63) << 16] },
  { name: "words whose sum is constant", words: (i) => [i << 20, -(i << 20)] },
  { name: "differences in the top bit", words: (i) => bitPairs(i, 31, 31) },
  { name: "an early difference followed by many equal words", words: (i) => [i << 16, ...equalRest] },
  {
    name: "words with the same MurmurHash3 for every seed",
    words: (i) => bitPairs(i, 18, 31).map(unscrambled),
  },
];
const equalRest = Array.from({ length: 30 }, (_, i) => Math.imul(i, 0x01010101));

describe("mix", () => {
  it.each(FAMILIES)("distributes $name evenly for any key", ({ words }) => {
    const inputs = Array.from({ length: COUNT }, (_, i) => words(i));
    const probes = Array.from({ length: KEYS }, () => probesPerInput(inputs, newHashKey()));
    // For comparison, a perfectly random hash would average 1.5 probes per insertion while filling
    // half of the table.
    expect(Math.max(...probes)).toBeLessThan(8);
  });

  it("depends only on the key and the input", () => {
    const hash = ({ low, high }: HashKey): number => mixWithKey(low, high, 1, 2);
    const keys = Array.from({ length: 10 }, newHashKey);
    expect(keys.map(hash)).toEqual(keys.map(hash));
    expect(new Set(keys.map(hash)).size).toBeGreaterThan(1);
  });
});

/**
 * Inserts the inputs into a hash table that has two slots per input, and returns the average number
 * of probes per insertion.
 */
function probesPerInput(inputs: readonly (readonly number[])[], { low, high }: HashKey): number {
  const mask = inputs.length * 2 - 1;
  const isTaken = new Uint8Array(mask + 1);
  let probes = 0;
  for (const words of inputs) {
    let at = finish(words.reduce((hash, word) => mixWithKey(low, high, hash, word), 0)) & mask;
    for (probes++; isTaken[at] === 1; probes++) at = (at + 1) & mask;
    isTaken[at] = 1;
  }
  return probes / inputs.length;
}

/**
 * Expands the low 12 bits of `input` into 12 pairs of words.
 * A set bit becomes `[1 << first, 1 << second]`, and a clear bit becomes `[0, 0]`.
 */
function bitPairs(input: number, first: number, second: number): number[] {
  return Array.from({ length: 24 }, (_, word) => {
    const isSet = (input >>> (word >>> 1)) & 1;
    return isSet << (word % 2 === 0 ? first : second);
  });
}

/** Inverts the scrambling that MurmurHash3 applies to each word before mixing it in. */
function unscrambled(scrambled: number): number {
  return Math.imul(rotated(Math.imul(scrambled, inverse(0x1b873593)), 17), inverse(0xcc9e2d51));
}

function rotated(word: number, by: number): number {
  return (word << by) | (word >>> (32 - by));
}

/**
 * Returns the multiplicative inverse of an odd number modulo 2^32, using Newton's method. Each step
 * doubles the number of correct bits.
 */
function inverse(odd: number): number {
  let found = odd;
  for (let step = 0; step < 4; step++) found = Math.imul(found, 2 - Math.imul(odd, found));
  return found;
}
