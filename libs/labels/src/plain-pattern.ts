import type { MatchWork } from "./pattern-machine.ts";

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
export function plainPredicate(pattern: string): PatternPredicate | undefined {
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
