import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote, compileSearch, MatcherBudget } from "@hearth/labels";
import type { StackFrameFilter, StackTraceSelector } from "@hearth/proto/types/v1";

const FIELD = "stack_trace_selector.frame_filter";
/** A backend tests every function name against each entry. */
const MAX_ENTRIES = 100;

/**
 * Checks the frame filter of a request, and returns it unless it is empty.
 *
 * @throws {InvalidArgumentError} if a pattern is invalid, or if the filter exceeds a limit.
 */
export function frameFilter(selector: StackTraceSelector | undefined): StackFrameFilter | undefined {
  const filter = selector?.frameFilter;
  if (!filter) return undefined;
  const patternLists = {
    include_function_name_regexes: filter.includeFunctionNameRegexes,
    exclude_function_name_regexes: filter.excludeFunctionNameRegexes,
  };
  const lists = Object.entries({
    include_function_names: filter.includeFunctionNames,
    exclude_function_names: filter.excludeFunctionNames,
    ...patternLists,
  });
  for (const [name, list] of lists) checkCount(`${FIELD}.${name}`, list, MAX_ENTRIES);
  const budget = MatcherBudget.ofUser();
  for (const [name, patterns] of Object.entries(patternLists))
    for (const pattern of patterns) checkPattern(`${FIELD}.${name}`, pattern, budget);
  return lists.some(([, list]) => list.length > 0) ? filter : undefined;
}

/** @throws {InvalidArgumentError} if a list of a request has more than `limit` entries. */
export function checkCount(field: string, items: readonly string[], limit: number): readonly string[] {
  if (items.length <= limit) return items;
  throw new InvalidArgumentError(
    `${field} has too many entries: count=${items.length} limit=${limit} (not configurable)`,
  );
}

function checkPattern(field: string, pattern: string, budget: MatcherBudget): void {
  try {
    compileSearch(pattern, budget);
  } catch (cause) {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    throw new InvalidArgumentError(`${field} cannot use ${briefQuote(pattern)}: ${cause.message}`, { cause });
  }
}
