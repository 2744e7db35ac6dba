/*
 * Searches the names of functions, on servers and in browsers. Names are full of operators, as in
 * `(*Mutex).Lock`, so we never decide whether the user meant text or a regular expression: a name
 * matches if it does in either reading. That also makes the result for one name independent of the
 * others, which matters because each backend sees only some of them.
 */
import { InvalidArgumentError } from "@hearth/errors";
import { RE2JS, RE2JSException } from "re2js";

import { PatternMachine, type MatchWork } from "./pattern-machine.ts";
import { patternSize } from "./pattern-size.ts";

/** A search with more terms is taken as one, since each term reads every name again. */
const MAX_TERMS = 100;

/** The dot is missing, because it is in most names, and hardly ever meant as a wildcard alone. */
const OPERATOR = /[\\+*?()|[\]{}^$]/u;

/** Compiling takes a few milliseconds per thousand instructions. */
const MAX_INSTRUCTIONS = 10_000;
/** The memory for the cached states of all terms together. */
const STATE_BYTES = 4 * 2 ** 20;
/**
 * A search may take this many steps, or about 0.1 s, and one more for each character that it has
 * read. So any number of names can be searched, while a hostile pattern is stopped early.
 */
const BASE_STEPS = 1_000_000;

/** A query searches many partial trees for the same text, so the latest search stays compiled. */
let latest: { readonly search: string; readonly machines: readonly PatternMachine[] } | undefined;

/**
 * Tells for each name whether it matches one of the terms that `|` separates, ignoring case. A term
 * matches the names that contain it. If it has other operators than dots and is valid RE2 syntax,
 * it also matches as a regular expression.
 *
 * @throws {InvalidArgumentError} if the regular expressions are too large or too slow.
 */
export function searchNames(names: readonly string[], search: string): boolean[] {
  const terms = searchTerms(search);
  if (latest?.search !== search)
    latest = { search, machines: compileTerms(terms.filter((term) => OPERATOR.test(term))) };
  const { machines } = latest;
  const texts = terms.map((term) => term.toLowerCase());
  let stepsLeft = BASE_STEPS;
  const work: MatchWork = {
    spend(steps) {
      stepsLeft -= steps;
      if (stepsLeft < 0) throw tooComplex();
    },
  };
  return names.map((name) => {
    stepsLeft += name.length;
    const lower = name.toLowerCase();
    return (
      texts.some((text) => lower.includes(text)) || machines.some((machine) => machine.matches(name, work))
    );
  });
}

/** Splits a search at each `|` that is neither escaped nor in brackets, and drops empty terms. */
function searchTerms(search: string): string[] {
  const terms = new Set<string>();
  let [start, depth, isInClass] = [0, 0, false];
  for (let at = 0; at < search.length; at++) {
    const character = search[at];
    if (character === "\\") at++;
    else if (isInClass || character === "[") isInClass = character !== "]";
    else if (character === "(") depth++;
    else if (character === ")") depth = Math.max(0, depth - 1);
    else if (character === "|" && depth === 0) {
      terms.add(search.slice(start, at));
      start = at + 1;
    }
  }
  terms.add(search.slice(start)).delete("");
  return terms.size > 0 && terms.size <= MAX_TERMS ? [...terms] : [search];
}

function compileTerms(terms: readonly string[]): PatternMachine[] {
  if (terms.reduce((sum, term) => sum + patternSize(`(?i)${term}`), 0) > MAX_INSTRUCTIONS) throw tooComplex();
  return terms.flatMap((term) => {
    try {
      const pattern = RE2JS.compile(term, RE2JS.CASE_INSENSITIVE);
      return new PatternMachine(pattern, STATE_BYTES / terms.length, true);
    } catch (error) {
      if (error instanceof RE2JSException) return [];
      throw error;
    }
  });
}

function tooComplex(): InvalidArgumentError {
  return new InvalidArgumentError(
    "the regular expression of the search is too complex; use a shorter one, without repetitions such as {100}",
  );
}
