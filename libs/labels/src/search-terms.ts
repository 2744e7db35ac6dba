/*
 * The part of a search for names that needs no regular expressions. A browser loads the engine for
 * them only when a search needs it. `name-search.ts` has the rules.
 */

/** A search with more terms is taken as one, since each term reads every name again. */
const MAX_TERMS = 100;

/** The dot is missing, because it is in most names, and hardly ever meant as a wildcard alone. */
const OPERATOR = /[\\+*?()|[\]{}^$]/u;

/** Splits a search at each `|` that is neither escaped nor in brackets, and drops empty terms. */
export function searchTerms(search: string): string[] {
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

/** Returns the terms of a search that may also be meant as regular expressions. */
export function patternTerms(search: string): string[] {
  return searchTerms(search).filter((term) => OPERATOR.test(term));
}

/** Tells for each name whether it contains a term of the search as it is, ignoring case. */
export function searchAsText(names: readonly string[], search: string): boolean[] {
  const terms = searchTerms(search).map((term) => term.toLowerCase());
  return names.map((name) => {
    const lower = name.toLowerCase();
    return terms.some((term) => lower.includes(term));
  });
}
