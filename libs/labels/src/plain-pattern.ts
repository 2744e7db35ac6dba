import type { MatchWork } from "./pattern-machine.ts";

/**
 * Most regular expressions that users write are a literal, a list of literals, a prefix or a
 * suffix. These need no engine. Every form recognized here means the same in RE2.
 */

/** Returns whether a text matches, and counts the work. */
export type PatternPredicate = (text: string, work: MatchWork) => boolean;

/**
 * Longest text to search for. Searching for a longer one may take time proportional to the product
 * of both lengths.
 */
const MAX_CONTAINED = 64;
/** Maximum number of alternatives that are tried one by one. */
const MAX_TRIED = 20;
/** In a substring search, this many characters count as one step. */
const SEARCHED_CHARACTERS_PER_STEP = 10;

/** The predicate for a pattern, or `undefined` if it needs an engine. */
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

/** Handles patterns such as `a.*|b|.*c`. Lists of services can be long. */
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

/** Returns a function that finds out by binary search whether a text begins with a prefix. */
function anyPrefix(prefixes: readonly string[]): (text: string) => boolean {
  // Prefixes that begin with another prefix are redundant. Once they are removed, the only
  // candidate is the greatest prefix that is less than or equal to the text.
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

/** Removes the group around `(a|b)` or `(?:a|b)`. */
function withoutGroup(pattern: string): string {
  return /^\((?:\?:)?([^()?][^()]*)\)$/.exec(pattern)?.[1] ?? pattern;
}

const OPERATOR = /[\\.+*?()|[\]{}^$]/;
const ESCAPED = /\\([\\.+*?()|[\]{}^$/-])/g;

/** The text that a pattern matches, or `undefined` if it contains operators. */
function literalOf(pattern: string): string | undefined {
  if (!pattern.isWellFormed() || OPERATOR.test(pattern.replace(ESCAPED, ""))) return undefined;
  return pattern.replace(ESCAPED, "$1");
}
