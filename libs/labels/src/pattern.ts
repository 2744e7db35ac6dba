import { RE2JS, RE2JSException } from "re2js";
import { InvalidArgumentError, shorten } from "@hearth/errors";
import { scaledLimit, RecentMap } from "@hearth/runtime";
import { MatcherBudget } from "./matcher-budget.ts";
import { PatternMachine } from "./pattern-machine.ts";
import { patternSize } from "./pattern-size.ts";
import { type PatternPredicate, plainPredicate } from "./plain-pattern.ts";

/**
 * Compiles user-supplied regular expressions. Patterns use RE2 syntax and match in linear time.
 * Except in a search, they are anchored at both ends, and `.` also matches newlines.
 */

/** The maximum length, in UTF-8 bytes, of a pattern that we pass to RE2JS. */
const MAX_PATTERN_BYTES = 4096;

/**
 * The memory budget for the cache of compiled patterns. A query only uses a few patterns, but a
 * relabeling configuration can contain many more.
 */
const CACHE_BYTES = 32 * 2 ** 20;
/** The estimated memory of a cached pattern: a fixed overhead, and a cost per instruction. */
const ENTRY_BYTES = 500;
const INSTRUCTION_BYTES = 500;
/**
 * These constants set the memory budget for one pattern's cached DFA states. The budget starts at
 * the minimum and grows with the number of instructions in the compiled pattern, up to the maximum.
 */
const MIN_STATE_BYTES = 64 * 2 ** 10;
const STATE_BYTES_PER_INSTRUCTION = 1024;
const MAX_STATE_BYTES = 8 * 2 ** 20;

export type TextPredicate = (text: string) => boolean;

interface CompiledPattern {
  readonly matches: PatternPredicate;
  /** The estimated number of instructions, or 0 for a pattern that does not need RE2JS. */
  readonly instructionCount: number;
  /** The estimated memory usage of the compiled pattern, not counting its source text. */
  readonly sizeBytes: number;
}

let cache: RecentMap<string, CompiledPattern> | undefined;

/**
 * Compiles a regular expression into a predicate. Recently used patterns are cached.
 *
 * @param budget - the request's budget, which is charged both for compiling the pattern and for
 *   every match.
 * @throws {InvalidArgumentError} if the pattern is invalid, exceeds the budget, or needs RE2JS and
 *   is longer than 4 KiB.
 */
export function compilePattern(pattern: string, budget = MatcherBudget.ofUser()): TextPredicate {
  const matches = cachedPattern(pattern, budget, false);
  return (text) => matches(text, budget);
}

/**
 * Compiles a regular expression that may match any part of a text, as in Go's `MatchString`.
 *
 * @param budget - is charged only for compiling. Each match is charged to the predicate's `work`
 *   argument.
 * @throws {InvalidArgumentError} if the pattern is invalid, exceeds the budget, or is longer than
 *   4 KiB.
 */
export function compileSearch(pattern: string, budget: MatcherBudget): PatternPredicate {
  return cachedPattern(pattern, budget, true);
}

/**
 * Compiles a pattern with RE2JS, for callers that need capture groups. The pattern is not anchored,
 * and `.` also matches newlines.
 *
 * @throws {InvalidArgumentError} if the pattern is invalid or too large.
 */
export function compileEngine(pattern: string): RE2JS {
  measurePattern(pattern, MatcherBudget.ofUser());
  return compileMeasured(pattern);
}

function cachedPattern(pattern: string, budget: MatcherBudget, isSearch: boolean): PatternPredicate {
  budget.addPattern(pattern);
  cache ??= new RecentMap(scaledLimit(CACHE_BYTES));
  const key = (isSearch ? "s" : "m") + pattern;
  let compiled = cache.get(key);
  if (compiled) budget.addInstructions(compiled.instructionCount);
  else {
    const plain = isSearch ? undefined : plainPredicate(pattern);
    compiled = plain
      ? { matches: plain, instructionCount: 0, sizeBytes: 0 }
      : enginePattern(pattern, budget, isSearch);
    cache.set(key, compiled, ENTRY_BYTES + compiled.sizeBytes);
  }
  return compiled.matches;
}

/**
 * Estimates the compiled size of a pattern and charges it to the budget. We do this before
 * compiling, because compiling a huge pattern can take seconds.
 *
 * @returns the estimated number of instructions.
 * @throws {InvalidArgumentError} if the pattern is too large.
 */
function measurePattern(pattern: string, budget: MatcherBudget): number {
  const sizeBytes = Buffer.byteLength(pattern);
  if (sizeBytes > MAX_PATTERN_BYTES) {
    throw new InvalidArgumentError(
      `regular expression is too long: it has ${sizeBytes} bytes, and the limit is ${MAX_PATTERN_BYTES}`,
    );
  }
  const instructionCount = patternSize(pattern);
  budget.addInstructions(instructionCount);
  return instructionCount;
}

function compileMeasured(pattern: string, flags = RE2JS.DOTALL): RE2JS {
  try {
    return RE2JS.compile(pattern, flags);
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    throw new InvalidArgumentError(shorten(error.message), { cause: error });
  }
}

function enginePattern(pattern: string, budget: MatcherBudget, isSearch: boolean): CompiledPattern {
  const instructionCount = measurePattern(pattern, budget);
  const stateBytes = Math.min(
    MIN_STATE_BYTES + instructionCount * STATE_BYTES_PER_INSTRUCTION,
    MAX_STATE_BYTES,
  );
  const machine = new PatternMachine(
    compileMeasured(pattern, isSearch ? 0 : RE2JS.DOTALL),
    stateBytes,
    isSearch,
  );
  const prefix = isSearch ? "" : literalPrefix(pattern);
  const matches: PatternPredicate = (text, work) => {
    work.spend(1);
    return text.startsWith(prefix) && machine.matches(text, work);
  };
  return { instructionCount, matches, sizeBytes: instructionCount * INSTRUCTION_BYTES + stateBytes };
}

/**
 * Returns the literal prefix that every match must start with. Checking the prefix first lets us
 * reject most strings without running the regex engine.
 */
function literalPrefix(pattern: string): string {
  if (pattern.includes("|")) return "";
  const plain = /^[^.+*?()|[\]{}^$\\]*/u.exec(pattern)?.[0] ?? "";
  // If the literal is followed by a quantifier such as `*` or `?`, its last character may be
  // optional and must be left out of the prefix. We treat `(?` and `\Q` the same way, because in
  // patterns such as `ab(?i)*` the quantifier still applies to the `b`.
  const isOptional = /^(?:[*?{]|\(\?|\\Q)/.test(pattern.slice(plain.length));
  return isOptional ? Array.from(plain).slice(0, -1).join("") : plain;
}
