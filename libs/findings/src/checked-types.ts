/*
 * The profile types that are checked for regressions unless a request names one. This module is
 * small, so that the query frontend's main thread can load it without the code for
 * statistical tests.
 */
import { idPattern, KNOWN_TYPES, withEquivalents, type KnownType } from "@hearth/labels/known-types";

export { isWaiting } from "@hearth/analysis/usage";

/** A group of profile types that measure the same thing. */
export interface CheckedKind {
  /** The name for use in sentences, such as "the live heap". */
  readonly noun: string;
  /** Matches the whole IDs of the kind's profile types. */
  readonly pattern: string;
  /**
   * Every release is checked. This field says what else we look for:
   * - `all`: lasting shifts and spikes in the total, and lasting changes in any function.
   * - `growth`: leaks, but only once the total has grown.
   * - `nothing`: for waiting time, which also changes with the load and with other services.
   */
  readonly betweenReleases: "all" | "growth" | "nothing";
}

function kind(noun: string, type: KnownType, betweenReleases: CheckedKind["betweenReleases"]): CheckedKind {
  // Java's live heap has only recent objects, so it rises with the load and not with a leak.
  const types = withEquivalents(type).filter((each) => each !== KNOWN_TYPES.javaHeap);
  return { noun, pattern: idPattern(types), betweenReleases };
}

export const GOROUTINES = kind("the number of goroutines", KNOWN_TYPES.goroutines, "growth");
export const HEAP = kind("the live heap", KNOWN_TYPES.heap, "all");
export const CPU_TIME = kind("CPU time", KNOWN_TYPES.cpu, "all");
export const LOCKS = kind("lock waits", KNOWN_TYPES.mutex, "nothing");

/** If one cause shows in several kinds, the kind that is listed first says more about it. */
export const CHECKED_KINDS: readonly CheckedKind[] = [
  GOROUTINES,
  HEAP,
  CPU_TIME,
  LOCKS,
  kind("blocked time", KNOWN_TYPES.block, "nothing"),
  kind("wall time", KNOWN_TYPES.wall, "nothing"),
];

/** A regular expression for the whole ID of every type that is checked by default. */
export const CHECKED_TYPES = CHECKED_KINDS.map(({ pattern }) => pattern).join("|");

const MATCHERS = CHECKED_KINDS.map(({ pattern }) => new RegExp(`^${pattern}`, "u"));

/** Returns undefined for a type that is checked only on request. */
export function kindOf(profileTypeId: string): CheckedKind | undefined {
  return CHECKED_KINDS[MATCHERS.findIndex((matcher) => matcher.test(profileTypeId))];
}
