import { createMatcher, labelValue, type Labels, type Matcher, MatcherBudget } from "@hearth/labels";

/** A label matcher in serializable form, so that it can be passed to another thread. */
export type LabelCondition = Pick<Matcher, "name" | "operator" | "value">;

/**
 * A request to delete some of a tenant's rows. It selects rows by labels and time rather than by
 * block, so it also applies to matching data that arrives later. Timestamps are compared at
 * millisecond precision.
 */
export interface DataDeletion {
  /** The deletion's sequence number, which increases with each new request. */
  readonly number: number;
  readonly tenant: string;
  /** A series is deleted if it satisfies all matchers. An empty list selects every series. */
  readonly matchers: readonly LabelCondition[];
  /** The time range to delete, `[startMs, endMs)` in Unix milliseconds. */
  readonly startMs: number;
  readonly endMs: number;
}

/** A deletion whose matchers are ready to be evaluated. */
export interface CompiledDeletion extends DataDeletion {
  readonly matchers: readonly Matcher[];
}

/**
 * Compiles the label matchers of a deletion. We apply no cost limit here, because an accepted
 * deletion must always compile. The metastore already checked the cost when the deletion was
 * requested.
 *
 * @throws {InvalidArgumentError} if a regular expression is invalid.
 */
export function compileDeletion<D extends DataDeletion>(deletion: D): D & CompiledDeletion {
  const budget = MatcherBudget.unlimited();
  return { ...deletion, matchers: deletion.matchers.map((matcher) => createMatcher(matcher, budget)) };
}

/** Returns whether the given labels satisfy all of the matchers. */
export function coversLabels(matchers: readonly Matcher[], labels: Labels): boolean {
  return matchers.every((matcher) => matcher.matches(labelValue(labels, matcher.name)));
}
