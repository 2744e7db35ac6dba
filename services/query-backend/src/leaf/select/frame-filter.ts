import { InvalidArgumentError } from "@hearth/errors";
import { compileSearch, MatcherBudget, MAX_MATCHING_STEPS } from "@hearth/labels";
import type { StackFrameFilter } from "@hearth/proto/types/v1";
import type { CallTree } from "../call-table.ts";
import { StackMatcher, MAX_MATCH_BITS } from "./stack-matcher.ts";
import type { IndexedStacks } from "../selection.ts";
import type { SharedTables } from "../stacks/shared-tables.ts";

/** Keeps the stack traces for which `matcher` returns `wanted`. */
export interface StackTest {
  readonly matcher: Pick<StackMatcher, "of">;
  readonly wanted: number;
}

type NameTest = (name: string) => boolean;

/**
 * Turns a frame filter into tests that a stack trace must all pass. It matches only the stored
 * names, which are those that a flame graph shows.
 *
 * @throws {InvalidArgumentError} if a pattern is invalid. The tests throw it if matching is slow.
 */
export function frameTests(filter: StackFrameFilter, tables: SharedTables): StackTest[] {
  const budget = MatcherBudget.ofUser();
  const work = new SearchWork();
  const search = (pattern: string): NameTest => {
    const finds = compileSearch(pattern, budget);
    return (name) => finds(name, work);
  };
  const required: NameTest[] = [
    // A stack trace without frames fails even a filter that only excludes.
    () => true,
    ...filter.includeFunctionNames.map((wanted) => (name: string) => name === wanted),
    ...filter.includeFunctionNameRegexes.map(search),
  ];
  const names = new Set(filter.excludeFunctionNames);
  const patterns = filter.excludeFunctionNameRegexes.map(search);
  const isExcluded: NameTest = (name) => names.has(name) || patterns.some((finds) => finds(name));

  const tests: StackTest[] = [];
  // Each condition takes a bit, so we may need several matchers. The first also has an exclusion
  // bit.
  for (let start = 0; start < required.length; start += MAX_MATCH_BITS - 1) {
    const some = required.slice(start, start + MAX_MATCH_BITS - 1);
    const matcher = StackMatcher.matching(start === 0 ? [...some, isExcluded] : some, tables);
    const of = (calls: IndexedStacks<CallTree>): Int32Array => {
      work.steps = 0;
      return matcher.of(calls);
    };
    tests.push({ matcher: { of }, wanted: 2 ** some.length - 1 });
  }
  return tests;
}

/** Limits the matching for each dataset rather than in total, so that long ranges still work. */
class SearchWork {
  steps = 0;

  spend(steps: number): void {
    this.steps += steps;
    if (this.steps <= MAX_MATCHING_STEPS.workerThread) return;
    throw new InvalidArgumentError(
      "matching the regular expressions of frame_filter against the function names takes too long: " +
        `limit=${MAX_MATCHING_STEPS.workerThread} steps (not configurable); use fewer or simpler expressions`,
    );
  }
}
