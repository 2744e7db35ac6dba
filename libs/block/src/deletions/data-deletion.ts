import { InvalidArgumentError } from "@hearth/errors";
import {
  createMatcher,
  withHeapAliases,
  type Labels,
  labelValue,
  type Matcher,
  MatcherBudget,
  type MatchOperator,
} from "@hearth/labels";
import {
  type BlockDeletions,
  type DataDeletion as WireDeletion,
  type DeletionInForce as WireDeletionInForce,
  type LabelMatcher as WireMatcher,
  MatchType,
} from "@hearth/proto/hearth/metastore/v1";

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
  const matchers = deletion.matchers.map((matcher) => withHeapAliases(createMatcher(matcher, budget)));
  return { ...deletion, matchers };
}

/** Returns whether the given labels satisfy all of the matchers. */
export function coversLabels(matchers: readonly Matcher[], labels: Labels): boolean {
  return matchers.every((matcher) => matcher.matches(labelValue(labels, matcher.name)));
}

/** An accepted deletion, for services that must remove stored results and settings too. */
export interface DeletionInForce extends CompiledDeletion {
  /** When the deletion was requested, in Unix milliseconds by the metastore's clock. */
  readonly requestedMs: number;
}

/**
 * A matcher that every series satisfies. A deletion without matchers can delete the whole tenant,
 * including its settings (see `deletesTenant`). To delete only the profiles, use this matcher.
 */
export const EVERY_SERIES: LabelCondition = { name: "service_name", operator: "=~", value: ".*" };

/** Describes the profiles that some other data was derived from. */
export interface ProfileExtent {
  /** The profiles lie within `[startMs, endMs]`. */
  readonly startMs: number;
  readonly endMs: number;
  /** Returns the values that a label has in the profiles, or undefined if they are not known. */
  readonly valuesOf: (labelName: string) => readonly string[] | undefined;
}

interface DeletionScope extends Pick<DeletionInForce, "startMs" | "endMs" | "requestedMs"> {
  readonly matchers: readonly unknown[];
}

/** Returns whether a deletion covers the tenant as a whole, rather than only profiles. */
export function deletesTenant({ matchers, startMs, endMs, requestedMs }: DeletionScope): boolean {
  return matchers.length === 0 && startMs === 0 && endMs > requestedMs;
}

/**
 * Returns the time before which all of a tenant's data is deleted, or 0 if none of the deletions
 * covers the tenant as a whole.
 */
export function tenantDeletedMs(deletions: readonly DeletionScope[]): number {
  return deletions.filter(deletesTenant).reduce((latestMs, { endMs }) => Math.max(latestMs, endMs), 0);
}

/** Returns whether a deletion may affect any profile in `extent`. If in doubt, it returns true. */
export function mayCover(deletion: DeletionInForce, { startMs, endMs, valuesOf }: ProfileExtent): boolean {
  if (deletesTenant(deletion)) return true;
  if (startMs >= deletion.endMs || endMs < deletion.startMs) return false;
  return deletion.matchers.every(
    (matcher) => valuesOf(matcher.name)?.some((value) => matcher.matches(value)) ?? true,
  );
}

/** @throws {InvalidArgumentError} if a matcher is invalid or a number is out of range. */
export function deletionInForceFromWire({
  deletion,
  requestedMs,
}: WireDeletionInForce): DeletionInForce | undefined {
  return deletion && compileDeletion({ ...deletionFromWire(deletion), requestedMs: Number(requestedMs) });
}

const OPERATORS: ReadonlyMap<MatchType, MatchOperator> = new Map([
  [MatchType.EQUAL, "="],
  [MatchType.NOT_EQUAL, "!="],
  [MatchType.REGEX, "=~"],
  [MatchType.NOT_REGEX, "!~"],
]);
const MATCH_TYPES: Readonly<Record<MatchOperator, MatchType>> = {
  "=": MatchType.EQUAL,
  "!=": MatchType.NOT_EQUAL,
  "=~": MatchType.REGEX,
  "!~": MatchType.NOT_REGEX,
};

/**
 * Converts a protobuf label matcher to a {@link LabelCondition}.
 *
 * @throws {InvalidArgumentError} if the match type is unknown to this version of Hearth.
 */
export function conditionFromWire({ name, value, type }: WireMatcher): LabelCondition {
  const operator = OPERATORS.get(type);
  if (!operator) throw new InvalidArgumentError(`unknown match type: type=${type}`);
  return { name, operator, value };
}

export function conditionToWire({ name, operator, value }: LabelCondition): WireMatcher {
  return { $typeName: "hearth.metastore.v1.LabelMatcher", name, value, type: MATCH_TYPES[operator] };
}

/**
 * Converts a protobuf message to a {@link DataDeletion}.
 *
 * @throws {InvalidArgumentError} if a match type is unknown or a number is out of range.
 */
export function deletionFromWire(wire: WireDeletion): DataDeletion {
  return {
    number: exact("number", wire.number),
    tenant: wire.tenant,
    matchers: wire.matchers.map(conditionFromWire),
    startMs: exact("start_time_ms", wire.startTimeMs),
    endMs: exact("end_time_ms", wire.endTimeMs),
  };
}

export function deletionToWire({ number, tenant, matchers, startMs, endMs }: DataDeletion): WireDeletion {
  return {
    $typeName: "hearth.metastore.v1.DataDeletion",
    number: BigInt(number),
    tenant,
    matchers: matchers.map(conditionToWire),
    startTimeMs: BigInt(startMs),
    endTimeMs: BigInt(endMs),
  };
}

/**
 * Looks up the deletions that affect each block.
 *
 * @returns the deletions for each block, keyed by the block's position. Unaffected blocks have no
 *   entry.
 * @throws {InvalidArgumentError} if an entry in `links` refers to an index outside of `deletions`.
 */
export function deletionsOfBlock<D>(
  links: readonly BlockDeletions[],
  deletions: readonly D[],
): ReadonlyMap<number, readonly D[]> {
  return new Map(
    links.map((link) => [
      link.block,
      link.deletions.map((position) => {
        const deletion = deletions[position];
        if (deletion === undefined) throw new InvalidArgumentError(`no such deletion: position=${position}`);
        return deletion;
      }),
    ]),
  );
}

function exact(field: string, value: bigint): number {
  const number = Number(value);
  if (!Number.isSafeInteger(number)) {
    throw new InvalidArgumentError(`a number of a deletion is out of range: ${field}=${value}`);
  }
  return number;
}
