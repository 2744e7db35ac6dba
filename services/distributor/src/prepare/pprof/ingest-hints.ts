import type { WorkingProfile } from "@hearth/formats/normalize";
import type { PprofProfile } from "@hearth/formats/pprof";
import { labelValue, storedTypeName, type Label } from "@hearth/labels";
import { knownSampleType } from "@hearth/labels/known-types";

import type { IngestHints, PrepareInput } from "./prepare-input.ts";
import { ProfileRejectedError } from "./prepared-profile.ts";
import { sampleTypeNames } from "./sample-types.ts";
import { END_OF_1970_UNIX_NANOS } from "./validate-profile.ts";

/**
 * Adjusts pprof profiles that were sent to `/ingest`, filling in missing names and timestamps and
 * working around the quirks of older agents. "Spy" is Pyroscope's word for a profiler.
 */

const SCRIPTING_SPIES = new Set(["pyspy", "rbspy", "scripting"]);

/** The display names of sample types, used when the client sends no `sample_type_config`. */
const DEFAULT_DISPLAY_NAMES: ReadonlyMap<string, string> = new Map([
  ["samples", "cpu"],
  ["goroutine", "goroutines"],
  ["contentions", "mutex_count"],
  ["delay", "mutex_duration"],
]);

/**
 * The rules for deriving a profile name from a sample type. The first matching rule wins. We follow
 * Pyroscope rather than our own table of sample types, because dashboards depend on the resulting
 * profile type IDs.
 */
const PROFILE_NAMES: readonly { readonly name: string; readonly matches: (type: string) => boolean }[] = [
  { name: "process_cpu", matches: (type) => type.includes("cpu") },
  {
    name: "memory",
    matches: (type) =>
      type.includes("alloc_") || type.includes("inuse_") || type === "space" || type === "objects",
  },
  { name: "mutex", matches: (type) => type.includes("mutex_") },
  { name: "block", matches: (type) => type.includes("block_") },
  { name: "goroutines", matches: (type) => type.includes("goroutines") },
];

/**
 * Returns whether the profile came from a .NET agent. Such profiles must be decoded with the
 * `repairFunctionIds` option of `decodePprof`.
 */
export function isDotnet(hints: IngestHints): boolean {
  if (hints.spyName === "dotnetspy") return true;
  return hints.spyName === "unknown" && hints.sampleTypeConfig?.has("inuse-space") === true;
}

/** Returns the profile's own timestamp if it is valid, or else the request's `from` parameter. */
function timeOrFrom(timeNanos: bigint, hints: IngestHints): bigint {
  return timeNanos >= 0n && timeNanos < END_OF_1970_UNIX_NANOS ? hints.fromNanos : timeNanos;
}

/**
 * Prefixes function names with their file names if the profile came from an agent for a scripting
 * language.
 *
 * @param maxSizeBytes - the profile size limit, which also caps the total size of the new names.
 * @throws {ProfileRejectedError} if the new names exceed that limit.
 */
export function applyIngestHints(profile: WorkingProfile, hints: IngestHints, maxSizeBytes: number): void {
  if (SCRIPTING_SPIES.has(hints.spyName)) prefixFilenames(profile, hints.spyName, maxSizeBytes);
}

/** Renames functions to `<file> <function>`. This is only done for scripting languages. */
function prefixFilenames(profile: WorkingProfile, spyName: string, maxSizeBytes: number): void {
  const { functions, lines }: PprofProfile = profile.pprof;
  const used = new Set(lines.functionIndex);
  // The profile stores each file name only once, but here we prepend the file name to every
  // function name. We limit the total size of the new names, because a small profile could
  // otherwise exhaust our memory.
  let sizeBytes = 0;
  for (let index = 1; index < functions.count; index++) {
    if (!used.has(index) || !isInRange(profile, functions.name[index]!, functions.filename[index]!)) continue;
    const filename = functions.filename[index]!;
    if (spyName === "pyspy" && startsWithSlash(profile, filename)) continue;
    sizeBytes += lengthOf(profile, filename) + 1 + lengthOf(profile, functions.name[index]!);
    if (sizeBytes > maxSizeBytes) throw namesTooLarge(spyName, maxSizeBytes);
    const name = `${profile.text(filename)} ${profile.text(functions.name[index]!)}`;
    functions.name[index] = profile.addString(name);
    profile.mayHaveEqualFunctions = true;
  }
}

function startsWithSlash({ bytes, stringStart, stringEnd }: WorkingProfile, string: number): boolean {
  return stringStart[string] !== stringEnd[string] && bytes[stringStart[string]!] === 0x2f;
}

function lengthOf({ stringStart, stringEnd }: WorkingProfile, string: number): number {
  return stringEnd[string]! - stringStart[string]!;
}

function namesTooLarge(spyName: string, maxSizeBytes: number): ProfileRejectedError {
  return new ProfileRejectedError({
    reason: "profile_size_limit",
    problem:
      `function names exceed the uncompressed size limit because spyName=${spyName} prefixes them with file names ` +
      `(max_profile_size_bytes, limit: ${maxSizeBytes})`,
    setting: "-validation.max-profile-size-bytes",
    remedy: "send smaller profiles or another spyName",
  });
}

/**
 * Returns whether all of the string indexes are valid. We don't report an invalid index here,
 * because a later validation step rejects it and can name the offending field.
 */
function isInRange(profile: WorkingProfile, ...indexes: readonly number[]): boolean {
  return indexes.every((index) => index < profile.stringCount);
}

/** The name of a profile whose sample types are unnamed. Its values are valid, so we store it. */
const UNKNOWN_NAME = "unknown";

/** Adds a `__name__` label derived from the sample types, unless the client has set one. */
export function withProfileName(
  labels: readonly Label[],
  profile: WorkingProfile,
  hints: IngestHints,
): readonly Label[] {
  if (labelValue(labels, "__name__") !== "") return labels;
  const name = profileName(sampleTypeNames(profile), hints) || UNKNOWN_NAME;
  return [...labels, { name: "__name__", value: name }];
}

/** Derives a profile name from the sample types, or returns "" if there are none. */
export function profileName(
  types: readonly string[],
  { sampleTypeConfig }: Pick<IngestHints, "sampleTypeConfig">,
): string {
  if (types.includes("wall")) return "wall";
  const displayNames = sampleTypeConfig ? configuredNames(sampleTypeConfig) : DEFAULT_DISPLAY_NAMES;
  const displayName = (type: string): string => displayNames.get(type) ?? type;
  const names = types.map(displayName);
  for (const type of names) {
    const known = PROFILE_NAMES.find(({ matches }) => matches(type));
    if (known !== undefined) return known.name;
  }
  return names.at(-1) ?? "";
}

function configuredNames(
  config: NonNullable<IngestHints["sampleTypeConfig"]>,
): ReadonlyMap<string, string | undefined> {
  return new Map(Array.from(config, ([type, { displayName }]) => [storedTypeName(type), displayName]));
}

/*
 * Charts take a profile's timestamp as its start, and spread its values over its duration. However,
 * the Node.js SDK stamps a profile with its end. So does the Go SDK for allocations and locks,
 * whose duration is only in the parameters of the request: `from` and `until`, which we call its
 * window. "Spy" is Pyroscope's word for a profiler.
 */

const SPIES_THAT_STAMP_THE_END = new Set(["gospy", "nodespy"]);
const NANOS_PER_SECOND = 1_000_000_000n;
/** The Go SDK rounds to its upload interval, which is rarely longer than this. */
const MAX_ROUNDING_NANOS = 300n * NANOS_PER_SECOND;

export interface CoveredTime {
  readonly timeNanos: bigint;
  readonly durationNanos: bigint;
}

/** Returns the start and the length of the time in which a profile's values built up. */
export function coveredTime(profile: WorkingProfile, { ingest, limits }: PrepareInput): CoveredTime {
  const { timeNanos, durationNanos } = profile.pprof;
  if (ingest === undefined) return { timeNanos, durationNanos };
  const stated = { timeNanos: timeOrFrom(timeNanos, ingest), durationNanos };
  const { spyName, fromNanos } = ingest;
  const untilNanos =
    durationNanos === 0n && isGoFlush(timeNanos, ingest) ? timeNanos : (ingest.untilNanos ?? 0n);
  const windowNanos = untilNanos - fromNanos;
  if (limits.keepsStatedTimes || fromNanos === 0n || windowNanos <= 0n) return stated;
  // A snapshot, such as the live heap, belongs to the moment at which it was taken. It stays valid
  // for the length of the window, which is its sender's upload interval.
  if (sampleTypeNames(profile).every((type) => knownSampleType(type)?.metricType === "gauge"))
    return { ...stated, durationNanos: durationNanos || windowNanos };

  const isNearEnd = Math.abs(Number(stated.timeNanos - untilNanos)) < Number(windowNanos) / 2;
  const isEnd = isNearEnd && SPIES_THAT_STAMP_THE_END.has(spyName);
  if (durationNanos > 0n) return isEnd ? { timeNanos: timeNanos - durationNanos, durationNanos } : stated;
  return isEnd || stated.timeNanos === fromNanos
    ? { timeNanos: fromNanos, durationNanos: windowNanos }
    : stated;
}

/**
 * Tells whether this is the last upload of a Go program that is ending. The SDK then rounds `until`
 * down, even to before `from`, and the profile's timestamp is the true end. A window with whole
 * seconds at both ends does not count, since it may be a regular upload.
 */
function isGoFlush(
  timeNanos: bigint,
  { spyName, fromNanos, untilNanos = 0n }: NonNullable<PrepareInput["ingest"]>,
): boolean {
  const isRound = (nanos: bigint): boolean => nanos % NANOS_PER_SECOND === 0n;
  if (spyName !== "gospy" || !isRound(untilNanos) || (isRound(fromNanos) && fromNanos < untilNanos))
    return false;
  return timeNanos > untilNanos && timeNanos - untilNanos < MAX_ROUNDING_NANOS;
}
