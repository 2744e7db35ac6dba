import { InvalidArgumentError } from "@hearth/errors";

import { MatcherBudget } from "./matcher-budget.ts";
import type { Matcher, MatcherCondition } from "./matcher.ts";
import { formatProfileType, parseProfileType, type ProfileType } from "./profile-type.ts";
import { parseSelector } from "./selector.ts";

/**
 * Parses a selector from a user's request.
 *
 * @param failure - the prefix for error messages.
 * @throws {InvalidArgumentError} if the selector is invalid or exceeds the budget.
 */
export function parseUserSelector(
  selector: string,
  failure: string,
  budget: MatcherBudget = MatcherBudget.ofUser(),
): readonly Matcher[] {
  try {
    return parseSelector(selector, budget);
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    throw new InvalidArgumentError(`${failure}: ${error.message}`, { cause: error });
  }
}

/**
 * Dashboards send selectors of the form `<profile type ID>{}`. If a condition asks for such a
 * metric name, this function returns a condition on the profile type instead.
 */
export function asProfileType(condition: MatcherCondition): MatcherCondition {
  if (condition.name !== "__name__" || condition.operator !== "=") return condition;
  const type = profileTypeOrNone(condition.value);
  return type ? { name: "__profile_type__", operator: "=", value: formatProfileType(type) } : condition;
}

/** Parses a profile type ID, or returns undefined if the ID is malformed. */
export function profileTypeOrNone(id: string): ProfileType | undefined {
  try {
    return parseProfileType(id);
  } catch (error) {
    if (error instanceof InvalidArgumentError) return undefined;
    throw error;
  }
}
