import { closest, shorten } from "@hearth/errors";

const MAX_SUGGESTIONS = 5;
/** Long names are not compared, because the time grows with the square of the length. */
const MAX_COMPARED_LENGTH = 64;
const MAX_COMPARED_NAMES = 2000;

/** The names to offer in place of an unknown one. */
export interface Suggestions {
  readonly names: readonly string[];
  /** If no name is similar to the unknown one, `names` are simply the first ones. */
  readonly areSimilar: boolean;
}

export function suggestionsFor(wanted: string, names: readonly string[]): Suggestions {
  const lower = wanted.toLowerCase();
  const similar = names.filter((name) => name.toLowerCase().includes(lower));
  const nearest =
    wanted.length > MAX_COMPARED_LENGTH ? undefined : closest(wanted, names.slice(0, MAX_COMPARED_NAMES));
  const guesses = [...new Set(nearest === undefined ? similar : [nearest, ...similar])];
  const areSimilar = guesses.length > 0;
  return { names: (areSimilar ? guesses : names).slice(0, MAX_SUGGESTIONS), areSimilar };
}

/**
 * Returns the end of a message about an unknown name, such as `; did you mean "checkout"?`. If no
 * name is similar, it lists the first ones.
 */
export function suggest(wanted: string, names: readonly string[]): string {
  if (names.length === 0) return "";
  const { names: offered, areSimilar } = suggestionsFor(wanted, names);
  if (areSimilar) return `; did you mean ${offered.map(quote).join(" or ")}?`;
  const more = names.length > offered.length ? `, and ${names.length - offered.length} more` : "";
  return `; there ${names.length > 1 ? "are" : "is"} ${offered.map(quote).join(", ")}${more}`;
}

/** Quotes and shortens an untrusted name, and escapes the quotes and backticks in it. */
export function quote(name: string): string {
  return JSON.stringify(shorten(name)).replaceAll("`", String.raw`\u0060`);
}
