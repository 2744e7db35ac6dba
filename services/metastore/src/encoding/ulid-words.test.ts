import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { compareUlidWords, readUlidWords, ULID_WORDS, writeUlidWords } from "./ulid-words.ts";

const ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const ulid = fc
  .tuple(
    fc.constantFrom(...ALPHABET.slice(0, 8).split("")),
    fc.string({ unit: fc.constantFrom(...ALPHABET.split("")), minLength: 25, maxLength: 25 }),
  )
  .map(([head, tail]) => head + tail);

function wordsOf(text: string): Uint32Array {
  const words = new Uint32Array(ULID_WORDS);
  writeUlidWords(text, words, 0);
  return words;
}

describe("ULIDs as words", () => {
  it("can be converted back to text", () => {
    fc.assert(fc.property(ulid, (text) => expect(readUlidWords(wordsOf(text), 0)).toBe(text)));
  });

  it("sort like their text", () => {
    fc.assert(
      fc.property(ulid, ulid, (a, b) => {
        const byText = a < b ? -1 : Number(a > b);
        expect(Math.sign(compareUlidWords(wordsOf(a), 0, wordsOf(b), 0))).toBe(byText);
      }),
    );
  });
});
