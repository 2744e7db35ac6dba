import { createMatcher, MatcherBudget, type MatcherCondition } from "@hearth/labels";

/**
 * The maximum combined size of the regular expressions in a tenant's deletions, in compiled
 * instructions. The limit exists because every new service name is matched against these
 * expressions on the main thread.
 *
 * For scale, `api-[0-9]+` compiles to 10 instructions. Simple prefixes and lists of names do not
 * count toward the limit.
 */
const MAX_INSTRUCTIONS = 500;

/**
 * Returns an error message if adding a deletion would make the tenant's regular expressions too
 * expensive to match. Otherwise, returns undefined.
 *
 * @param inForce - the deletions that are already in force for the tenant.
 */
export function patternsProblem(
  request: { readonly matchers: readonly MatcherCondition[] },
  inForce: readonly { readonly matchers: readonly MatcherCondition[] }[],
): string | undefined {
  const budget = MatcherBudget.unlimited();
  for (const matcher of request.matchers) createMatcher(matcher, budget);
  if (budget.instructionCount === 0) return undefined;
  for (const matcher of inForce.flatMap(({ matchers }) => matchers)) createMatcher(matcher, budget);
  if (budget.instructionCount <= MAX_INSTRUCTIONS) return undefined;
  return (
    `the regular expressions in the tenant's deletions are too expensive together: instructions=${budget.instructionCount} limit=${MAX_INSTRUCTIONS}; ` +
    "list the values (a|b|c), use a prefix (a.*), or wait until earlier deletions have ended"
  );
}
