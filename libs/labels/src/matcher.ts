import { assertNever } from "@hearth/errors";
import { MatcherBudget } from "./matcher-budget.ts";
import { compilePattern, type TextPredicate } from "./pattern.ts";

export type MatchOperator = "=" | "!=" | "=~" | "!~";

/** A condition on the value of one label. A missing label is treated as having an empty value. */
export interface Matcher {
  readonly name: string;
  readonly operator: MatchOperator;
  /** Literal text for `=` and `!=`, and a regular expression for `=~` and `!~`. */
  readonly value: string;
  matches(value: string): boolean;
}

/** Matches label names that can be written in a selector without quotes. */
const CLASSIC_NAME = /^[a-zA-Z_][a-zA-Z0-9_]*$/;

/** The plain, uncompiled form of a matcher. */
export type MatcherCondition = Pick<Matcher, "name" | "operator" | "value">;

/**
 * Compiles a condition into a matcher and charges its cost to `budget`.
 *
 * @throws {InvalidArgumentError} if the condition has an invalid regular expression or the budget
 *   is exceeded.
 */
export function createMatcher(
  { name, operator, value }: MatcherCondition,
  budget = MatcherBudget.ofUser(),
): Matcher {
  budget.addMatcher();
  return { name, operator, value, matches: predicateOf(operator, value, budget) };
}

/**
 * Compiles the matchers in a request from another Hearth service.
 *
 * @param maxSteps - the limit on matching work, taken from {@link MAX_MATCHING_STEPS}. The returned
 *   matchers share this limit and throw once it is exceeded.
 * @throws {InvalidArgumentError} if a matcher is invalid, or if the matchers together exceed the
 *   request's {@link MatcherBudget}.
 */
export function createMatchers(conditions: readonly MatcherCondition[], maxSteps: number): Matcher[] {
  const budget = MatcherBudget.ofServer(maxSteps);
  return conditions.map((condition) => createMatcher(condition, budget));
}

/** Returns whether a label name matches `[a-zA-Z_][a-zA-Z0-9_]*`, as older clients require. */
export function isClassicLabelName(name: string): boolean {
  return CLASSIC_NAME.test(name);
}

/** Returns the name that a label with dots has in metrics and alerts, such as `k8s_pod_name`. */
export function withoutDots(name: string): string {
  return name.replaceAll(".", "_");
}

function predicateOf(operator: MatchOperator, value: string, budget: MatcherBudget): TextPredicate {
  switch (operator) {
    case "=":
      return (text) => text === value;
    case "!=":
      return (text) => text !== value;
    case "=~":
      return compilePattern(value, budget);
    case "!~":
      return not(compilePattern(value, budget));
    default:
      return assertNever(operator);
  }
}

function not(predicate: TextPredicate): TextPredicate {
  return (text) => !predicate(text);
}
