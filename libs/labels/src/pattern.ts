import { InvalidArgumentError, shorten } from "@hearth/errors";
import { scaledLimit, ByteCache } from "@hearth/runtime";
import { RE2JS, RE2JSException } from "re2js";
import { MatcherBudget } from "./matcher-budget.ts";
import { PatternMachine, type MatchWork } from "./pattern-machine.ts";
import { patternSize } from "./pattern-size.ts";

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

let cache: ByteCache<CompiledPattern> | undefined;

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
  cache ??= new ByteCache(scaledLimit(CACHE_BYTES));
  // A search ("s") and a match of the whole text ("m") compile differently.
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

/**
 * Fast paths for simple regular expressions. Most patterns that users write are a literal, a list
 * of literals, a prefix or a suffix, all of which can be matched without a regex engine. The
 * results are the same as with RE2.
 */

/** Returns whether `text` matches a pattern, and charges the cost of matching to `work`. */
export type PatternPredicate = (text: string, work: MatchWork) => boolean;

/**
 * The maximum length of the literal in a `.*literal.*` pattern for which we use a plain substring
 * search. We limit the length because the search takes O(literal length × input length) time in the
 * worst case.
 */
const MAX_CONTAINED = 64;
/**
 * The maximum number of alternatives, such as `.*suffix`, that we test one by one. A pattern that
 * exceeds this limit falls back to the regex engine.
 */
const MAX_TRIED = 20;
/** The number of input characters that a substring search can scan per step of its work budget. */
const SEARCHED_CHARACTERS_PER_STEP = 10;

/** Returns a fast predicate for a simple pattern, or `undefined` if it needs the regex engine. */
function plainPredicate(pattern: string): PatternPredicate | undefined {
  if (pattern === ".*") return () => true;
  if (pattern === ".+") return (text) => text !== "";
  return alternatives(pattern.split("|")) ?? alternatives(withoutGroup(pattern).split("|"));
}

/** A literal with optional wildcards around it: `a.*`, `a.+`, `.*a`, `.+a`, `.*a.*`. */
interface PlainText {
  readonly before: string;
  readonly text: string;
  readonly after: string;
}

/**
 * Builds a predicate for an alternation such as `a.*|b|.*c`, or returns `undefined` if the
 * alternation is too complex. Such a pattern may list many services, so we index its literals and
 * prefixes instead of testing them one by one.
 */
function alternatives(patterns: readonly string[]): PatternPredicate | undefined {
  const exact = new Set<string>();
  const prefixes: string[] = [];
  const tried: PatternPredicate[] = [];
  for (const pattern of patterns) {
    const plain = plainText(pattern);
    if (!plain) return undefined;
    if (plain.before === "" && plain.after === "") exact.add(plain.text);
    else if (plain.before === "" && plain.after === ".*") prefixes.push(plain.text);
    else {
      const predicate = containment(plain);
      if (!predicate || tried.push(predicate) > MAX_TRIED) return undefined;
    }
  }
  const hasPrefix = anyPrefix(prefixes);
  return (text, work) => {
    work.spend(1);
    return exact.has(text) || hasPrefix(text) || tried.some((matches) => matches(text, work));
  };
}

function plainText(pattern: string): PlainText | undefined {
  const [, before = "", middle = "", after = ""] = /^(\.[*+])?(.*?)(\.[*+])?$/su.exec(pattern) ?? [];
  const text = literalOf(middle);
  const isAnything = text === "" && before + after !== "";
  return text === undefined || isAnything ? undefined : { before, text, after };
}

function containment({ before, text: wanted, after }: PlainText): PatternPredicate | undefined {
  if (before !== "" && after !== "") {
    if (before !== ".*" || after !== ".*" || wanted.length > MAX_CONTAINED) return undefined;
    return (text, work) => {
      work.spend(Math.ceil(text.length / SEARCHED_CHARACTERS_PER_STEP));
      return text.includes(wanted);
    };
  }
  const minLength = wanted.length + (before === ".+" || after === ".+" ? 1 : 0);
  if (before === "") return (text) => text.length >= minLength && text.startsWith(wanted);
  return (text) => text.length >= minLength && text.endsWith(wanted);
}

/** Returns a function that tests by binary search whether a string has any of the prefixes. */
function anyPrefix(prefixes: readonly string[]): (text: string) => boolean {
  // Drop redundant prefixes, such as "ab" when "a" is also present. After that, only one prefix can
  // match a given string: the last prefix that sorts at or before the string.
  const shortest: string[] = [];
  for (const prefix of [...prefixes].sort()) {
    const last = shortest.at(-1);
    if (last === undefined || !prefix.startsWith(last)) shortest.push(prefix);
  }
  return (text) => {
    let low = 0;
    let high = shortest.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (shortest[middle]! <= text) low = middle + 1;
      else high = middle;
    }
    return low > 0 && text.startsWith(shortest[low - 1]!);
  };
}

/** Strips the outer parentheses from a pattern such as `(a|b)` or `(?:a|b)`. */
function withoutGroup(pattern: string): string {
  return /^\((?:\?:)?([^()?][^()]*)\)$/.exec(pattern)?.[1] ?? pattern;
}

const OPERATOR = /[\\.+*?()|[\]{}^$]/;
const ESCAPED = /\\([\\.+*?()|[\]{}^$/-])/g;

/** Returns the unescaped text of a pattern, or `undefined` if it contains regex operators. */
function literalOf(pattern: string): string | undefined {
  if (!pattern.isWellFormed() || OPERATOR.test(pattern.replace(ESCAPED, ""))) return undefined;
  return pattern.replace(ESCAPED, "$1");
}
