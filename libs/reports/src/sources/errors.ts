import type { Estimate } from "@hearth/analysis/estimate";
import { closest, InvalidArgumentError, NotFoundError, shorten } from "@hearth/errors";

import type { Json } from "../text/api.ts";
import { describeDetectionLimit } from "../text/estimates.ts";

/*
 * AI assistants get the messages of these errors through MCP, and trust them. Names from profiles
 * are untrusted, so every name in a message must go through `quote`.
 */

/** The query is valid, but matches no samples. */
export class NoDataError extends NotFoundError {}

/** The query is ambiguous or contradictory, so the user must change it. */
export class InvalidQueryError extends InvalidArgumentError {}

const MAX_SUGGESTIONS = 5;
/** Long names are not compared, because the time grows with the square of the length. */
const MAX_COMPARED_LENGTH = 64;
const MAX_COMPARED_NAMES = 2000;

/**
 * Returns the end of a message about an unknown name, such as `; did you mean "checkout"?`. If no
 * name is similar, it lists the first ones.
 */
export function suggest(wanted: string, names: readonly string[]): string {
  if (names.length === 0) return "";
  const lower = wanted.toLowerCase();
  const similar = names.filter((name) => name.toLowerCase().includes(lower));
  const nearest =
    wanted.length > MAX_COMPARED_LENGTH ? undefined : closest(wanted, names.slice(0, MAX_COMPARED_NAMES));
  const guesses = [...new Set(nearest === undefined ? similar : [nearest, ...similar])];
  if (guesses.length > 0) return `; did you mean ${quoted(guesses, " or ")}?`;
  const more = names.length > MAX_SUGGESTIONS ? `, and ${names.length - MAX_SUGGESTIONS} more` : "";
  return `; there ${names.length > 1 ? "are" : "is"} ${quoted(names, ", ")}${more}`;
}

/** For a "not found" message, says how much an estimate may have missed. Empty if it is exact. */
export function estimateCaveat(estimate: Json<Estimate> | undefined): string {
  return estimate ? `, but this ${describeDetectionLimit(estimate as Estimate)}` : "";
}

/** Quotes and shortens an untrusted name, and escapes the quotes and backticks in it. */
export function quote(name: string): string {
  return JSON.stringify(shorten(name)).replaceAll("`", String.raw`\u0060`);
}

/** Quotes a name unless it is a single plain word, as the names of types and labels usually are. */
export function quoteIfNeeded(name: string): string {
  return /^[\w.:/-]{1,100}$/u.test(name) ? name : quote(name);
}

function quoted(names: readonly string[], separator: string): string {
  return names.slice(0, MAX_SUGGESTIONS).map(quote).join(separator);
}
