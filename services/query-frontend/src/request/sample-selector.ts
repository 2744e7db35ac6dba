import type { MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote, compileSearch, MatcherBudget } from "@hearth/labels";
import type { SampleSelectorSchema } from "@hearth/proto/hearth/query/v1";
import type { StackFrameFilter, StackTraceSelector } from "@hearth/proto/types/v1";

/** The sample filters as they appear in a client's request, with the IDs still in text form. */
export interface RequestedSamples {
  readonly spanSelector?: readonly string[];
  readonly traceIdSelector?: readonly string[];
  readonly profileIdSelector?: readonly string[];
  readonly stackTraceSelector?: StackTraceSelector | undefined;
}

/**
 * Parses the filters that restrict a tree or pprof query to a subset of the samples.
 *
 * @throws {InvalidArgumentError} if an ID is malformed, or the frame filter is invalid.
 */
export function sampleSelector(requested: RequestedSamples): MessageInitShape<typeof SampleSelectorSchema> {
  return {
    spanIds: (requested.spanSelector ?? []).map(spanId),
    traceIds: (requested.traceIdSelector ?? []).map(traceId),
    profileIds: (requested.profileIdSelector ?? []).map(profileId),
    callSite: callSite(requested.stackTraceSelector),
    frameFilter: frameFilter(requested.stackTraceSelector),
  };
}

/** Returns the selector's call site as a list of function names, starting from the root. */
export function callSite(selector: StackTraceSelector | undefined): string[] {
  return (selector?.callSite ?? []).map(({ name }) => name);
}

export function spanId(text: string): Uint8Array<ArrayBuffer> {
  if (text.length !== 16) throw invalidId("span id length", text, "16 hex digits");
  return hexBytes(text, "span id");
}

export function traceId(text: string): Uint8Array<ArrayBuffer> {
  if (text.length !== 32) throw invalidId("trace id length", text, "32 hex digits");
  return hexBytes(text, "trace id");
}

/**
 * Parses a profile ID, which is a UUID. The dashes are optional, and the UUID may be wrapped in
 * braces or prefixed with `urn:uuid:`.
 */
export function profileId(text: string): Uint8Array<ArrayBuffer> {
  const bare = text.replace(/^urn:uuid:/iu, "").replace(/^\{(.*)\}$/u, "$1");
  const digits = /^[^-]{8}-[^-]{4}-[^-]{4}-[^-]{4}-[^-]{12}$/u.test(bare) ? bare.replaceAll("-", "") : bare;
  if (digits.length !== 32) throw invalidId("profile id", text, "a UUID");
  return hexBytes(digits, "profile id");
}

function hexBytes(text: string, what: string): Uint8Array<ArrayBuffer> {
  if (!/^[0-9a-f]*$/iu.test(text)) throw invalidId(what, text, "hex digits");
  return Uint8Array.from({ length: text.length / 2 }, (_, i) =>
    Number.parseInt(text.slice(i * 2, i * 2 + 2), 16),
  );
}

function invalidId(what: string, text: string, expected: string): InvalidArgumentError {
  return new InvalidArgumentError(`invalid ${what}: ${briefQuote(text)}; expected ${expected}`);
}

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
