import { knownSampleType } from "@hearth/labels/known-types";
import type { TypeAndUnit } from "@hearth/profile";
import { asyncProfilerTypes } from "./async-profiler.ts";

/** The name of a profile, and what its values measure. */
export interface ProfileKind {
  /** The value of the `__name__` label. It is never empty. */
  readonly name: string;
  readonly sampleType: TypeAndUnit;
  /** The type and unit of the sampling period, or `undefined` if the profile has no period. */
  readonly periodType: TypeAndUnit | undefined;
  /** Whether the sample values are event counts that must be multiplied by the sampling period. */
  readonly isScaledByPeriod: boolean;
  /** Whether a sample may have several values without a timestamp for each, as in off-CPU. */
  readonly hasManyValues: boolean;
}

/** Period types that are used directly as the profile name. */
const NAMES: ReadonlySet<string> = new Set([
  "block",
  "goroutine",
  "memory",
  "mutex",
  "off_cpu",
  "process_cpu",
  "wall",
]);

/** Maps a period type to the name of a profile whose sample type does not imply one. */
const NAME_OF_PERIOD_TYPE: ReadonlyMap<string, string> = new Map([
  ["cpu", "process_cpu"],
  ["space", "memory"],
]);

/**
 * Derives a profile's kind from its sample type and period type. CPU sample counts (`samples:count`
 * with the period type `cpu:nanoseconds`) are converted to CPU time, to match Go's own profiles.
 * The types of async-profiler are translated. Any other profile takes the first name that applies
 * from this list:
 *
 * 1. The period type, if it is a well-known profile name.
 * 2. The well-known name associated with the sample type, or else with the period type.
 * 3. The period type, if there is one.
 * 4. The sample type.
 *
 * @param sampleType - the sample type, whose `type` must not be empty.
 * @param periodType - the period type, or `undefined` if the profile has no period.
 */
export function profileKind(sampleType: TypeAndUnit, periodType: TypeAndUnit | undefined): ProfileKind {
  const translated = asyncProfilerTypes(sampleType, periodType);
  if (translated) return { ...translated, hasManyValues: false };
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
    (sampleType.type === "samples" || sampleType.type === "cpu") &&
    sampleType.unit === "count" &&
    periodType?.type === "cpu" &&
    periodType.unit === "nanoseconds"
  );
}

function nameOf(sampleType: string, periodType: string): string {
  if (NAMES.has(periodType)) return periodType;
  const known = knownSampleType(sampleType)?.profileName ?? NAME_OF_PERIOD_TYPE.get(periodType);
  return known ?? (periodType === "" ? sampleType : periodType);
}
