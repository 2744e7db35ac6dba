import { create } from "@bufbuild/protobuf";
import { type Matcher, PROFILE_TYPE_LABEL } from "@hearth/analysis/selections";
import { conditionFromWire } from "@hearth/block/deletions";
import { InvalidArgumentError } from "@hearth/errors";
import {
  asProfileType,
  briefQuote,
  createMatchers,
  formatProfileType,
  type Matcher as LabelMatcher,
  MatcherBudget,
  type MatcherCondition,
  type MatchOperator,
  MAX_MATCHING_STEPS,
  parseProfileType,
  parseUserSelector,
  type ProfileType,
} from "@hearth/labels";
import { LabelMatcherSchema, MatchType } from "@hearth/proto/hearth/metastore/v1";

export {
  HAS_STACK_TRACES,
  type Matcher,
  PROFILE_TYPE_LABEL,
  SERVICE_NAME_LABEL,
} from "@hearth/analysis/selections";
export { parseProfileType, type ProfileType } from "@hearth/labels";

const METRIC_NAME_LABEL = "__name__";

const EXAMPLE_QUERY = 'process_cpu:cpu:nanoseconds:cpu:nanoseconds{service_name="my-service"}';

/**
 * The maximum number of selectors in one request. A series must match all of the selectors, so a
 * legitimate query never needs this many.
 */
const MAX_SELECTORS = 100;

/** Selects profiles of one type. */
export interface ProfileSelection {
  readonly profileType: ProfileType;
  /** The matchers from the label selector, followed by a matcher for the profile type. */
  readonly matchers: readonly Matcher[];
}

/**
 * Parses a profile type ID and a label selector into a {@link ProfileSelection}.
 *
 * @throws {InvalidArgumentError} if either is malformed.
 */
export function profileSelection(profileTypeId: string, selector: string): ProfileSelection {
  const profileType = parseProfileType(profileTypeId);
  return selectionOf(
    profileType,
    parseUserSelector(selector, `parsing label selector ${briefQuote(selector)}`),
  );
}

/**
 * Parses a query parameter of the form `<profile type ID>{selector}` or `{__name__="<profile type
 * ID>",...}`.
 *
 * @param parameter - the name of the parameter, for error messages.
 * @throws {InvalidArgumentError} if the query is malformed or has no profile type.
 */
export function profileSelectionOfQuery(query: string, parameter = "query"): ProfileSelection {
  if (query === "")
    throw new InvalidArgumentError(`"${parameter}" is required, for example ${EXAMPLE_QUERY}`);
  const matchers = parseUserSelector(query, `failed to parse "${parameter}"`);
  const typeMatcher = matchers.find(({ name, operator }) => name === METRIC_NAME_LABEL && operator === "=");
  if (!typeMatcher) {
    throw new InvalidArgumentError(
      `"${parameter}" must contain a profile-type selection, for example ${EXAMPLE_QUERY}; got ${briefQuote(query)}`,
    );
  }
  return selectionOf(
    parseProfileType(typeMatcher.value),
    matchers.filter((matcher) => matcher !== typeMatcher),
  );
}

/**
 * Parses the selectors of a label query into a single list of matchers, all of which must match.
 *
 * Dashboards send selectors of the form `<profile type ID>{}`. To support them, we treat a
 * selector's metric name as a profile type whenever it is a valid profile type ID.
 *
 * @param failure - the prefix for error messages.
 */
export function labelMatchers(selectors: readonly string[], failure: string): Matcher[] {
  if (selectors.length > MAX_SELECTORS) {
    throw new InvalidArgumentError(
      `too many label selectors: count=${selectors.length} limit=${MAX_SELECTORS}`,
    );
  }
  const budget = MatcherBudget.ofUser();
  return selectors
    .flatMap((selector) => parseUserSelector(selector, `${failure} ${briefQuote(selector)}`, budget))
    .map((matcher) => wireMatcher(asProfileType(matcher)));
}

/** Compiles matchers that have been parsed before, to evaluate them on the main thread. */
export function compileMatchers(matchers: readonly Matcher[]): LabelMatcher[] {
  const conditions = matchers.map((matcher) => conditionFromWire(create(LabelMatcherSchema, matcher)));
  return createMatchers(conditions, MAX_MATCHING_STEPS.mainThread);
}

function selectionOf(profileType: ProfileType, matchers: readonly LabelMatcher[]): ProfileSelection {
  const typeMatcher = {
    name: PROFILE_TYPE_LABEL,
    value: formatProfileType(profileType),
    type: MatchType.EQUAL,
  };
  const others = matchers.map((matcher) => wireMatcher(asProfileType(matcher)));
  return { profileType, matchers: [...others, typeMatcher] };
}

const MATCH_TYPES: Readonly<Record<MatchOperator, MatchType>> = {
  "=": MatchType.EQUAL,
  "!=": MatchType.NOT_EQUAL,
  "=~": MatchType.REGEX,
  "!~": MatchType.NOT_REGEX,
};

function wireMatcher({ name, operator, value }: MatcherCondition): Matcher {
  return { name, value, type: MATCH_TYPES[operator] };
}
