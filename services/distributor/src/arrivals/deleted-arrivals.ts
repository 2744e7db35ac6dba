import { mayCover, type DeletionInForce } from "@hearth/block/deletions";
import type { Arrival } from "@hearth/proto/hearth/v1";
import { clip, stringBytes } from "./build-arrival.ts";
import type { ProfileGroup } from "./group-profiles.ts";

/** The times of some profiles, in Unix milliseconds. Both ends are inclusive. */
export interface TimeRange {
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * The details of an arrival (a record of pushed profiles) that users don't see. They tell whether a
 * request to delete profiles also applies to the arrival.
 */
export interface DeletionFields extends TimeRange {
  /** The labels that the stored series have but the arrival doesn't list, such as sample labels. */
  readonly labelNames: readonly string[];
}

const MAX_LABEL_NAMES = 32;

/** Returns the times of a group's profiles. If they were never decoded, we use the arrival time. */
export function timeRangeOf({ minTimeMs, maxTimeMs }: ProfileGroup, nowMs: number): TimeRange {
  return minTimeMs <= maxTimeMs ? { startMs: minTimeMs, endMs: maxTimeMs } : { startMs: nowMs, endMs: nowMs };
}

export function deletionFieldsOf(group: ProfileGroup, { labels, timeMs }: Arrival): DeletionFields {
  const isListed = (name: string): boolean =>
    name.startsWith("__") || name === "service_name" || labels.some((label) => label.name === name);
  const labelNames = group.labelNames.filter((name) => !isListed(name)).slice(0, MAX_LABEL_NAMES);
  return { ...timeRangeOf(group, Number(timeMs)), labelNames: labelNames.map((name) => clip(name)) };
}

/** Estimates the memory of the fields, including a fixed overhead. */
export function deletionFieldsBytes({ labelNames }: DeletionFields): number {
  return labelNames.reduce((sum, name) => sum + stringBytes(name), 100);
}

/** Returns whether an arrival from before a deletion may describe profiles that were deleted. */
export function isDeletedArrival(
  deletion: DeletionInForce,
  {
    timeMs,
    serviceName,
    labels,
    profileTypes,
  }: Pick<Arrival, "timeMs" | "serviceName" | "labels" | "profileTypes">,
  { labelNames, ...timeRange }: DeletionFields,
): boolean {
  // Returns undefined if we don't know the label's values.
  const valuesOf = (name: string): readonly string[] | undefined => {
    if (name === "__profile_type__" && profileTypes.length > 0) return profileTypes;
    if (name.startsWith("__") || labelNames.includes(name)) return undefined;
    const value = name === "service_name" ? serviceName : labels.find((label) => label.name === name)?.value;
    // A shortened value cannot be compared.
    return value?.includes("…") ? undefined : [value ?? ""];
  };
  return timeMs <= deletion.requestedMs && mayCover(deletion, { ...timeRange, valuesOf });
}
