/*
 * The profile types that are checked unless a request names one. This module is small, so that the
 * query frontend's main thread can load it without the statistics.
 */
export { isWaiting } from "@hearth/analysis/usage";

export interface CheckedKind {
  /** How a sentence calls the kind. */
  readonly noun: string;
  /** Matches the start of the IDs of the kind's profile types. */
  readonly pattern: string;
  /**
   * Every release is checked. This field says what else we look for:
   * - `all`: steps and spikes of the totals, and lasting changes in any function.
   * - `growth`: leaks, but only once the total has grown.
   * - `nothing`: waiting changes with the load and with other services, so only releases count.
   */
  readonly betweenReleases: "all" | "growth" | "nothing";
}

function kind(noun: string, pattern: string, betweenReleases: CheckedKind["betweenReleases"]): CheckedKind {
  return { noun, pattern, betweenReleases };
}

export const GOROUTINES = kind("the number of goroutines", "[^:]*:goroutines?:count:", "growth");
export const HEAP = kind("the live heap", "[^:]*:inuse_space:bytes:", "all");
export const CPU_TIME = kind("CPU time", "[^:]*:cpu:nanoseconds:", "all");
export const LOCKS = kind("lock waits", "mutex:delay:nanoseconds:", "nothing");

/** If several kinds show one cause, the earlier one says more about it. */
export const CHECKED_KINDS: readonly CheckedKind[] = [
  GOROUTINES,
  HEAP,
  CPU_TIME,
  LOCKS,
  kind("blocked time", "block:delay:nanoseconds:", "nothing"),
  kind("wall time", "[^:]*:wall:nanoseconds:", "nothing"),
];

/** A regular expression for the whole ID of every type that is checked by default. */
export const CHECKED_TYPES = CHECKED_KINDS.map(({ pattern }) => `${pattern}.*`).join("|");

const MATCHERS = CHECKED_KINDS.map(({ pattern }) => new RegExp(`^${pattern}`, "u"));

/** Returns undefined for a type that is checked only on request. */
export function kindOf(profileTypeId: string): CheckedKind | undefined {
  return CHECKED_KINDS[MATCHERS.findIndex((matcher) => matcher.test(profileTypeId))];
}
