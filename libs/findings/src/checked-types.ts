/*
 * The profile types that are examined unless a request names one. This module is small, so that the
 * query frontend's main thread can load it without the code for statistical tests.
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
   * A smaller rise of the level is no anomaly, whatever its factor. It would be sampling noise, or
   * not worth anybody's time. The unit is that of the type, per second unless it is a gauge.
   */
  readonly minRise: number;
  /**
   * Says when samples are compared to find regressions:
   * - `always`: for releases, lasting shifts of the total, and lasting changes in any function.
   * - `growth`: for releases, and for leaks once the total has grown.
   * - `releases`: for waiting time, which also changes with the load and with other services.
   * - `never`: the type only has anomalies.
   */
  readonly checks: "always" | "growth" | "releases" | "never";
}

function kind(noun: string, type: KnownType, minRise: number, checks: CheckedKind["checks"]): CheckedKind {
  // Java's live heap has only recent objects, so it rises with the load and not with a leak.
  const types = withEquivalents(type).filter((each) => each !== KNOWN_TYPES.javaHeap);
  return { noun, pattern: idPattern(types), minRise, checks };
}

/** One busy core, or one waiting thread, has this many nanoseconds per second. */
const THREAD = 1e9;
const MIN_WAITING = 0.1 * THREAD;

export const GOROUTINES = kind("the number of goroutines", KNOWN_TYPES.goroutines, 20, "growth");
export const HEAP = kind("the live heap", KNOWN_TYPES.heap, 10e6, "always");
export const CPU_TIME = kind("CPU time", KNOWN_TYPES.cpu, 0.02 * THREAD, "always");
export const LOCKS = kind("lock waits", KNOWN_TYPES.mutex, MIN_WAITING, "releases");
export const ALLOCATIONS = kind("allocations", KNOWN_TYPES.alloc, 1e6, "never");

/** If one cause shows in several kinds, the kind that is listed first says more about it. */
export const CHECKED_KINDS: readonly CheckedKind[] = [
  GOROUTINES,
  HEAP,
  CPU_TIME,
  LOCKS,
  kind("blocked time", KNOWN_TYPES.block, MIN_WAITING, "releases"),
  kind("wall time", KNOWN_TYPES.wall, MIN_WAITING, "releases"),
  kind("time off the CPU", KNOWN_TYPES.offCpu, MIN_WAITING, "never"),
  ALLOCATIONS,
];

/** These regular expressions match the whole ID of every type that has anomalies, or regressions. */
export const ANOMALY_TYPES = patternOf(CHECKED_KINDS);
export const CHECKED_TYPES = patternOf(CHECKED_KINDS.filter(({ checks }) => checks !== "never"));

function patternOf(kinds: readonly CheckedKind[]): string {
  return kinds.map(({ pattern }) => pattern).join("|");
}

const MATCHERS = CHECKED_KINDS.map(({ pattern }) => new RegExp(`^${pattern}`, "u"));

/** Returns undefined for a type that is examined only on request. */
export function kindOf(profileTypeId: string): CheckedKind | undefined {
  return CHECKED_KINDS[MATCHERS.findIndex((matcher) => matcher.test(profileTypeId))];
}
