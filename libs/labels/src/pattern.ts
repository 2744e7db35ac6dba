import { RE2JS, RE2JSException } from "re2js";
import { InvalidArgumentError, shorten } from "@hearth/errors";
import { RecentMap } from "@hearth/runtime";
import { MatcherBudget } from "./matcher-budget.ts";
import { PatternMachine } from "./pattern-machine.ts";
import { patternSize } from "./pattern-size.ts";
import { type PatternPredicate, plainPredicate } from "./plain-pattern.ts";

/**
 * Regular expressions that users write: RE2 syntax, linear time, anchored at both ends, dot matches
 * newline.
 */

/** Longest pattern that is compiled by RE2JS, in bytes of UTF-8. */
const MAX_PATTERN_BYTES = 4096;

/** Memory for compiled patterns. A query has few; a relabeling configuration has more. */
const CACHE_BYTES = 32 * 2 ** 20;
/** Estimated memory of a cached pattern, and of each of its instructions. */
const ENTRY_BYTES = 500;
const INSTRUCTION_BYTES = 500;
/** Memory for the cached states of one pattern. */
const MIN_STATE_BYTES = 64 * 2 ** 10;
const STATE_BYTES_PER_INSTRUCTION = 1024;
const MAX_STATE_BYTES = 8 * 2 ** 20;

export type TextPredicate = (text: string) => boolean;

interface CompiledPattern {
  readonly matches: PatternPredicate;
  /** 0 for a pattern that is not compiled by RE2JS. */
  readonly instructionCount: number;
  /** Memory in addition to the pattern's text. */
  readonly sizeBytes: number;
}

const cache = new RecentMap<string, CompiledPattern>(CACHE_BYTES);

/**
 * Compiles a pattern to a predicate. Recent patterns are cached.
 *
 * @param budget - limits the total cost of all patterns of a request, for compiling and for
 * matching.
 * @throws {InvalidArgumentError} if the pattern is invalid, longer than 4 KiB, or exceeds the
 * budget.
 */
export function compilePattern(pattern: string, budget = MatcherBudget.ofUser()): TextPredicate {
  budget.addPattern(pattern);
  let compiled = cache.get(pattern);
  if (compiled) budget.addInstructions(compiled.instructionCount);
  else {
    const plain = plainPredicate(pattern);
    compiled = plain ? { matches: plain, instructionCount: 0, sizeBytes: 0 } : enginePattern(pattern, budget);
    cache.set(pattern, compiled, ENTRY_BYTES + pattern.length * 2 + compiled.sizeBytes);
  }
  const { matches } = compiled;
  return (text) => matches(text, budget);
}

/**
 * Compiles a pattern for callers that need its groups. Dot matches newline; the pattern is not
 * anchored.
 *
 * @throws {InvalidArgumentError} if the pattern is invalid or too large.
 */
export function compileEngine(pattern: string): RE2JS {
  measurePattern(pattern, MatcherBudget.ofUser());
  return compileMeasured(pattern);
}

/**
 * Estimates the size of a pattern from its text, since compiling a large one takes seconds.
 *
 * @returns the number of instructions.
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

function compileMeasured(pattern: string): RE2JS {
  try {
    return RE2JS.compile(pattern, RE2JS.DOTALL);
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    throw new InvalidArgumentError(shorten(error.message), { cause: error });
  }
}

function enginePattern(pattern: string, budget: MatcherBudget): CompiledPattern {
  const instructionCount = measurePattern(pattern, budget);
  const stateBytes = Math.min(
    MIN_STATE_BYTES + instructionCount * STATE_BYTES_PER_INSTRUCTION,
    MAX_STATE_BYTES,
  );
  const machine = new PatternMachine(compileMeasured(pattern), stateBytes);
  const prefix = literalPrefix(pattern);
  const matches: PatternPredicate = (text, work) => {
    work.spend(1);
    return text.startsWith(prefix) && machine.matches(text, work);
  };
  return { instructionCount, matches, sizeBytes: instructionCount * INSTRUCTION_BYTES + stateBytes };
}

/** Text that every match begins with. Checking it first saves running the engine on most texts. */
function literalPrefix(pattern: string): string {
  if (pattern.includes("|")) return "";
  const plain = /^[^.+*?()|[\]{}^$\\]*/u.exec(pattern)?.[0] ?? "";
  // A quantifier that allows zero repetitions makes the last character optional. The quantifier may
  // also follow something that matches no text itself, such as `(?i)` or `\Q\E`.
  const isOptional = /^(?:[*?{]|\(\?|\\Q)/.test(pattern.slice(plain.length));
  return isOptional ? Array.from(plain).slice(0, -1).join("") : plain;
}
