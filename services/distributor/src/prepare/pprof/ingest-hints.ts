import type { WorkingProfile } from "@hearth/formats/normalize";
import type { PprofProfile } from "@hearth/formats/pprof";
import { labelValue, storedTypeName, type Label } from "@hearth/labels";
import type { Sender } from "@hearth/labels/senders";

import type { IngestHints } from "./prepare-input.ts";
import { ProfileRejectedError } from "./prepared-profile.ts";
import { sampleTypeNames } from "./sample-types.ts";

/**
 * Adjusts pprof profiles that were sent to `/ingest`, filling in missing names and working around
 * the quirks of older agents.
 */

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
 * Renames functions to `<file> <function>` if the sender is one for which Pyroscope does so.
 *
 * @param maxSizeBytes - the profile size limit, which also caps the total size of the new names.
 * @throws {ProfileRejectedError} if the new names exceed that limit.
 */
export function prefixFilenames(
  profile: WorkingProfile,
  sender: Sender | undefined,
  maxSizeBytes: number,
): void {
  if (sender?.prefixesFiles === undefined) return;
  const { functions, lines }: PprofProfile = profile.pprof;
  const used = new Set(lines.functionIndex);
  // The profile stores each file name only once, but here we prepend the file name to every
  // function name. We limit the total size of the new names, because a small profile could
  // otherwise exhaust our memory.
  let sizeBytes = 0;
  for (let index = 1; index < functions.count; index++) {
    if (!used.has(index) || !isInRange(profile, functions.name[index]!, functions.filename[index]!)) continue;
    const filename = functions.filename[index]!;
    if (sender.prefixesFiles === "relative" && startsWithSlash(profile, filename)) continue;
    sizeBytes += lengthOf(profile, filename) + 1 + lengthOf(profile, functions.name[index]!);
    if (sizeBytes > maxSizeBytes) throw namesTooLarge(sender, maxSizeBytes);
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

function namesTooLarge({ spyNames = [] }: Sender, maxSizeBytes: number): ProfileRejectedError {
  return new ProfileRejectedError({
    reason: "profile_size_limit",
    problem:
      `function names exceed the uncompressed size limit because spyName=${spyNames.join()} prefixes them with file names ` +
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
