import type { DeletionInForce as WireDeletion } from "@hearth/proto/hearth/metastore/v1";
import { compileDeletion, type CompiledDeletion, type LabelCondition } from "./data-deletion.ts";
import { deletionFromWire } from "./deletion-codec.ts";

/** An accepted deletion, for services that must remove stored results and settings too. */
export interface DeletionInForce extends CompiledDeletion {
  /** When the deletion was requested, in Unix milliseconds by the metastore's clock. */
  readonly requestedMs: number;
}

/**
 * A matcher that every series satisfies. A deletion without matchers deletes the whole tenant, so a
 * deletion of all profiles, and of nothing else, carries this matcher.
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
}: WireDeletion): DeletionInForce | undefined {
  return deletion && compileDeletion({ ...deletionFromWire(deletion), requestedMs: Number(requestedMs) });
}
