import type { TypeAndUnit } from "@hearth/profile";

/** The name of a profile, and what its values measure. */
export interface ProfileKind {
  /** Value of `__name__`; never empty. */
  readonly name: string;
  readonly sampleType: TypeAndUnit;
  /** Absent if the profile has no period. */
  readonly periodType: TypeAndUnit | undefined;
  /** Whether values count events, each of which stands for one period. */
  readonly isScaledByPeriod: boolean;
  /**
   * Whether the number of values may differ from the number of timestamps, as in off-CPU profiles.
   */
  readonly hasManyValues: boolean;
}

/** Period types that are also names of profiles. */
const NAMES: ReadonlySet<string> = new Set([
  "block",
  "goroutine",
  "memory",
  "mutex",
  "off_cpu",
  "process_cpu",
  "wall",
]);

/** Names for sample types that are unambiguous. */
const NAME_OF_TYPE: ReadonlyMap<string, string> = new Map([
  ["cpu", "process_cpu"],
  ["off_cpu", "off_cpu"],
  ["wall", "wall"],
  ["goroutine", "goroutine"],
  ["goroutines", "goroutine"],
  ["alloc_objects", "memory"],
  ["alloc_space", "memory"],
  ["alloc_bytes", "memory"],
  ["inuse_objects", "memory"],
  ["inuse_space", "memory"],
  ["inuse_bytes", "memory"],
  ["objects", "memory"],
  ["space", "memory"],
]);

/** Names by period type, for all other sample types. */
const NAME_OF_PERIOD_TYPE: ReadonlyMap<string, string> = new Map([
  ["cpu", "process_cpu"],
  ["space", "memory"],
]);

/**
 * Derives the name of a profile from its types. Counted CPU samples (`samples:count` per
 * `cpu:nanoseconds`) become CPU time, as in Go's own profiles. For other profiles, a period type
 * that is itself a profile name wins. The fallbacks are, in order: a known name for the sample type
 * or period type, the period type, and the sample type.
 *
 * @param sampleType - `type` must not be empty.
 * @param periodType - absent if the profile has no period.
 */
export function profileKind(sampleType: TypeAndUnit, periodType: TypeAndUnit | undefined): ProfileKind {
  if (isCountedCpu(sampleType, periodType)) {
    const cpuTime = { type: "cpu", unit: "nanoseconds" };
    return {
      name: "process_cpu",
      sampleType: cpuTime,
      periodType,
      isScaledByPeriod: true,
      hasManyValues: false,
    };
  }
  return {
    name: nameOf(sampleType.type, periodType?.type ?? ""),
    sampleType,
    periodType,
    isScaledByPeriod: false,
    hasManyValues: sampleType.type === "off_cpu",
  };
}

function isCountedCpu(sampleType: TypeAndUnit, periodType: TypeAndUnit | undefined): boolean {
  return (
    sampleType.type === "samples" &&
    sampleType.unit === "count" &&
    periodType?.type === "cpu" &&
    periodType.unit === "nanoseconds"
  );
}

function nameOf(sampleType: string, periodType: string): string {
  if (NAMES.has(periodType)) return periodType;
  const known = NAME_OF_TYPE.get(sampleType) ?? NAME_OF_PERIOD_TYPE.get(periodType);
  return known ?? (periodType === "" ? sampleType : periodType);
}
