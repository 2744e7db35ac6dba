import type { RejectionFacts } from "@hearth/errors";
import type { TypeAndUnit } from "./series-labels.ts";

/**
 * The limit on a profile's total value for any one sample type. It is 2^60, an eighth of the
 * largest sum that a query can return.
 *
 * The limit rejects values that are clearly bugs, such as an underflowed counter, before they
 * distort every query that includes them. It cannot prevent overflow when many profiles are summed,
 * so queries also use saturating arithmetic.
 *
 * The limit has to be this high because some profiles accumulate over the lifetime of a process.
 * For example, a Go block profile reaches 2^60 ns when a thousand goroutines have each waited for
 * 13 days. For memory profiles, 2^60 bytes is an exbibyte.
 */
export const MAX_PROFILE_TOTAL = 2 ** 60;

/** Maximum length of a type name in an error message. */
const MAX_QUOTED_LENGTH = 64;

/**
 * Checks a profile's total against `MAX_PROFILE_TOTAL`.
 *
 * @param total - the sum of the positive sample values. It doesn't have to be exact, so a double is
 *   sufficient.
 * @returns the reason and message for rejecting a total that is too large, otherwise undefined.
 */
export function validateProfileTotal({ type, unit }: TypeAndUnit, total: number): RejectionFacts | undefined {
  if (total < MAX_PROFILE_TOTAL) return undefined;
  const name = type.length > MAX_QUOTED_LENGTH ? `${type.slice(0, MAX_QUOTED_LENGTH)}…` : type;
  return {
    reason: "malformed_profile",
    problem:
      `values of sample type '${name}' add up to ${total.toPrecision(3)} ${unit.slice(0, MAX_QUOTED_LENGTH)}; ` +
      `a profile must stay below 2^60 (${MAX_PROFILE_TOTAL.toPrecision(3)})`,
    separator: ". ",
    remedy:
      "Look for a counter that was not initialized or fell below zero in the program that writes the profile",
  };
}
