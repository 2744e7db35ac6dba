import type { Estimate } from "@hearth/analysis/estimate";
import { InvalidArgumentError, NotFoundError } from "@hearth/errors";

import type { Json } from "../text/api.ts";
import { describeDetectionLimit } from "../text/estimates.ts";
import { quote, suggest } from "../text/suggestions.ts";

export { quote, suggest };

/*
 * AI assistants get the messages of these errors through MCP, and trust them. Names from profiles
 * are untrusted, so every name in a message must go through `quote`.
 */

/** The query is valid, but matches no samples. */
export class NoDataError extends NotFoundError {}

/** The query is ambiguous or contradictory, so the user must change it. */
export class InvalidQueryError extends InvalidArgumentError {}

/** For a "not found" message, says how much an estimate may have missed. Empty if it is exact. */
export function estimateCaveat(estimate: Json<Estimate> | undefined): string {
  return estimate ? `, but this ${describeDetectionLimit(estimate as Estimate)}` : "";
}

/** Quotes a name unless it is a single plain word, as the names of types and labels usually are. */
export function quoteIfNeeded(name: string): string {
  return /^[\w.:/-]{1,100}$/u.test(name) ? name : quote(name);
}
