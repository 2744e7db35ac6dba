import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { RE2JS, RE2JSException } from "re2js";
import { patternSize } from "./pattern-size.ts";

/**
 * The fragments from which random patterns are built. They include cases that are tricky for the
 * size estimator, such as literal brackets and braces.
 */
const PIECES =
  "a b . * + ? | ( ) (?: (?P<n> (?i) {3} {2,} {0,9} {4,5} { } [ ] [^ [ab] []a{9}] [[:alpha:]{5}] - \\ \\Q \\E \\] \\{ \\pL \\p{Greek} \\P{L} \\x{41} \\b ^ $ , : 9".split(
    " ",
  );

describe("patternSize", () => {
  it("never returns less than the size of the compiled program", () => {
    const pattern = fc.array(fc.constantFrom(...PIECES), { maxLength: 14 }).map((pieces) => pieces.join(""));
    fc.assert(
      fc.property(pattern, (text) => {
        expect(patternSize(text)).toBeGreaterThanOrEqual(compiledSize(text));
      }),
      { numRuns: 2000 },
    );
  });

  it.each([
    { pattern: "(.{0,1000}b)".repeat(300), atLeast: 600_000 },
    { pattern: "((a{10}){10}){10}", atLeast: 1000 },
    { pattern: "\\Q(a{1000}){1000}\\E", atMost: 30 },
    { pattern: "[(a{1000}){1000}]", atMost: 30 },
    { pattern: "checkout-(eu|us)-[a-z0-9]+\\.internal", atMost: 100 },
  ])("estimates the size of pattern $#", ({ pattern, atLeast = 0, atMost = Infinity }) => {
    const size = patternSize(pattern);
    expect(size).toBeGreaterThanOrEqual(atLeast);
    expect(size).toBeLessThanOrEqual(atMost);
  });
});

/**
 * Returns the number of instructions that RE2JS generates for a pattern, or 0 if the pattern is
 * invalid.
 */
function compiledSize(pattern: string): number {
  try {
    return RE2JS.compile(pattern, RE2JS.DOTALL).programSize();
  } catch (error) {
    if (error instanceof RE2JSException) return 0;
    throw error;
  }
}
