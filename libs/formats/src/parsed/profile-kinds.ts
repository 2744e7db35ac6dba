/*
 * The folded, tree and trie formats do not say what their values measure. The sender states that
 * with a suffix on the application name, as in `shop.alloc_space`.
 */
import { knownSampleType } from "@hearth/labels/known-types";

import type { ParsedProfile, ParseOptions, ProfileKind, SampleType } from "./parsed-profile.ts";

const DEFAULT_SAMPLE_RATE_HZ = 100;

/**
 * Maps each `name:type:unit` to the space-separated suffixes that select it. A type of `*` stands
 * for the suffix itself.
 */
const SUFFIXES = Object.entries({
  "process_cpu:samples:count": "cpu itimer",
  "wall:samples:count": "wall seconds milliseconds microseconds nanoseconds",
  "memory:*:count": "inuse_objects alloc_objects alloc_in_new_tlab_objects alloc_outside_tlab_objects live",
  "memory:*:bytes": "inuse_space alloc_space alloc_in_new_tlab_bytes alloc_outside_tlab_bytes",
  "memory:samples:bytes": "bytes",
  "goroutine:goroutines:count": "goroutines",
  "mutex:contentions:count": "mutex_count",
  "mutex:delay:nanoseconds": "mutex_duration",
  "block:contentions:count": "block_count lock_count",
  "block:delay:nanoseconds": "block_duration lock_duration",
  "exceptions:samples:count": "exceptions",
});

const TYPE_OF_SUFFIX = new Map(
  SUFFIXES.flatMap(([type, suffixes]) =>
    suffixes.split(" ").map((suffix) => [suffix, type.replace("*", suffix)]),
  ),
);

/** The sender's description of its values. */
export interface StatedKind {
  /** A suffix that {@link splitKindSuffix} returned. */
  readonly suffix?: string | undefined;
  readonly sampleRateHz?: number | undefined;
}

/** Splits a known suffix off an application name. Any other dot is part of the service name. */
export function splitKindSuffix(name: string): { service: string; suffix?: string } {
  const dot = name.lastIndexOf(".");
  const suffix = name.slice(dot + 1);
  return dot > 0 && TYPE_OF_SUFFIX.has(suffix) ? { service: name.slice(0, dot), suffix } : { service: name };
}

/** Returns the kind of profile that the sender describes. The default is CPU time at 100 Hz. */
export function kindOf(stated: StatedKind, defaultRateHz = DEFAULT_SAMPLE_RATE_HZ): ProfileKind {
  const { suffix = "cpu", sampleRateHz = defaultRateHz } = stated;
  const [name = "", type = "", unit = ""] = TYPE_OF_SUFFIX.get(suffix)!.split(":");
  const measured = name === "process_cpu" ? "cpu" : name;
  const known = knownSampleType(measured);
  if (sampleRateHz === 0 || known?.scaling !== "period") return { name, sampleTypes: [{ type, unit }] };
  const period = Math.floor(1e9 / sampleRateHz);
  return {
    name,
    sampleTypes: [{ type: measured, unit: known.unit, scale: period }],
    periodType: { type: "cpu", unit: "nanoseconds" },
    period,
    ...(stated.sampleRateHz === undefined && { assumption: samplingAssumption(measured, sampleRateHz) }),
  };
}

function samplingAssumption(measured: string, rateHz: number): string {
  return (
    `the file states no unit, so its values were assumed to be samples of ${measured === "cpu" ? "CPU" : measured} time ` +
    `at ${rateHz} Hz; state the rate with sampleRate (on the command line: --sample-rate), or end the ` +
    "service's name with a suffix such as .inuse_space, .alloc_space or .alloc_objects"
  );
}

/** Options for formats that do not say what they measure. */
export type OptionsWithKind = ParseOptions & StatedKind & { readonly kind: ProfileKind };

/** The maximum number of profiles in one file. */
export const MAX_PROFILES = 1000;

/** Values must be below this limit because they are stored as signed 64-bit integers. */
export const VALUE_LIMIT = 2 ** 63;

export const SAMPLE_COUNT: SampleType = { type: "samples", unit: "count" };

const CPU_NANOS = { type: "cpu", unit: "nanoseconds" };

/** Returns the kind for CPU time, where a value of 1 stands for `nanosPerValue` nanoseconds. */
export function cpuTime(nanosPerValue: number): ProfileKind {
  return {
    name: "process_cpu",
    sampleTypes: [{ ...CPU_NANOS, scale: nanosPerValue }],
    periodType: CPU_NANOS,
  };
}

/** Returns a kind with the sample types of a Go CPU profile: the sample count, then CPU time. */
export function sampledCpuTime(nanosPerValue: number): ProfileKind {
  const kind = cpuTime(nanosPerValue);
  return { ...kind, sampleTypes: [SAMPLE_COUNT, ...kind.sampleTypes] };
}

/**
 * Returns the kind for wall-clock time. Its period type is `cpu`, so that it has the same profile
 * type as a text profile whose application name ends in `.wall` (see `kindOf`).
 */
export function wallTime(nanosPerValue: number): ProfileKind {
  const sampleTypes = [{ type: "wall", unit: "nanoseconds", scale: nanosPerValue }];
  return { name: "wall", sampleTypes, periodType: CPU_NANOS };
}

/** Returns the kind for a memory profile with one sample type, such as `inuse_space`. */
export function memoryBytes(type: string): ProfileKind {
  return {
    name: "memory",
    sampleTypes: [{ type, unit: "bytes" }],
    periodType: { type: "space", unit: "bytes" },
  };
}

export function withoutEmpty(profiles: readonly ParsedProfile[]): ParsedProfile[] {
  return profiles.filter(({ samples }) => samples.count > 0);
}
