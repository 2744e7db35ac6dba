import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { RE2JS, RE2JSException } from "re2js";

import { createMatchers } from "./matcher.ts";
import { MAX_MATCHING_STEPS } from "./matcher-budget.ts";
import { PatternMachine } from "./pattern-machine.ts";

const PIECES =
  "a b . é 😀 \n * + ? *? | ( ) (?: (?i) (?m) (?-s) {2} {0,2} [ab] [^a] [[:alpha:]] \\pL \\W \\b \\B ^ $ \\A \\z".split(
    " ",
  );
const CHARACTERS = ["a", "b", "A", " ", "\n", "é", "😀", "\ud800", "_"];

const patterns = fc
  .array(fc.constantFrom(...PIECES), { maxLength: 12 })
  .map((pieces) => compile(pieces.join("")))
  .filter((pattern) => pattern !== undefined);
const texts = fc.array(fc.array(fc.constantFrom(...CHARACTERS), { maxLength: 9 }).map((all) => all.join("")));

const noLimit = { spend: () => undefined };

describe("PatternMachine", () => {
  it.each([
    { what: "with all states cached", maxStateBytes: 2 ** 20 },
    { what: "without room for cached states", maxStateBytes: 0 },
  ])("matches the same texts as RE2JS $what", ({ maxStateBytes }) => {
    fc.assert(
      fc.property(patterns, texts, (pattern, all) => {
        const machine = new PatternMachine(pattern, maxStateBytes);
        const matching = all.filter((text) => machine.matches(text, noLimit));
        expect(matching).toEqual(all.filter((text) => pattern.matches(text)));
      }),
      { numRuns: 2000 },
    );
  });

  it("finds a pattern in the same texts as RE2JS", () => {
    fc.assert(
      fc.property(patterns, texts, (pattern, all) => {
        const machine = new PatternMachine(pattern, 2 ** 20, true);
        const matching = all.filter((text) => machine.matches(text, noLimit));
        expect(matching).toEqual(all.filter((text) => pattern.matcher(text).find()));
      }),
      { numRuns: 1000 },
    );
  });
});

describe("matching many values against a regular expression", () => {
  const words = Array.from({ length: 5000 }, (_, n) => `checkout-service-${n}-of-production`);
  const long = Array.from({ length: 1000 }, (_, n) => "a".repeat(2000) + String(n));

  it.each([
    { what: "a substring", value: ".*service.*" },
    {
      what: "alternatives, wildcards and classes",
      value: "(checkout|payment)-.*-[0-9]+-of-(staging|production)",
    },
    { what: "two substrings", value: ".*-99.*prod.*" },
    { what: "a long list before .*", value: `(${words.slice(0, 100).join("|")})?.*x` },
    { what: "a long list of prefixes", value: words.slice(0, 110).join(".*|") },
  ])("stays far below the limit for ordinary expressions: $what", ({ value }) => {
    expect(() =>
      compareAll(value, { values: words, limit: MAX_MATCHING_STEPS.mainThread / 3 }),
    ).not.toThrow();
  });

  it.each([
    { what: "optional parts", value: "a?".repeat(2000) },
    { what: "several .*", value: "(.*a)".repeat(800) },
    { what: "a repetition after .*", value: `.*a${".".repeat(2000)}` },
    { what: "many substrings", value: Array.from({ length: 20 }, (_, n) => `.*aab${n}.*`).join("|") },
  ])("stops at the limit: $what", ({ value }) => {
    const compare = () => compareAll(value, { values: long, limit: MAX_MATCHING_STEPS.mainThread });
    expect(compare).toThrow("against the label values in its time range takes too long");
  });
});

function compareAll(
  value: string,
  given: { readonly values: readonly string[]; readonly limit: number },
): void {
  const [matcher] = createMatchers([{ name: "a", operator: "=~", value }], given.limit);
  for (const text of given.values) matcher!.matches(text);
}

function compile(pattern: string): RE2JS | undefined {
  try {
    return RE2JS.compile(pattern, RE2JS.DOTALL);
  } catch (error) {
    if (error instanceof RE2JSException) return undefined;
    throw error;
  }
}
