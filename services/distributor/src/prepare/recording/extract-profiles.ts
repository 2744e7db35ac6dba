import {
  parseRecording,
  splitByTime,
  splitKindSuffix,
  toPprof,
  type ParsedProfile,
  type RecordingFormat,
} from "@hearth/formats";
import { labelValue, type Label } from "@hearth/labels";
import type { PrepareLimits, PushedProfile } from "../pprof/index.ts";
import { ProfileRejectedError } from "../pprof/rejection.ts";
import { seriesLabels, type UploadDescription } from "./pushed-recording.ts";
import { timelineOf } from "./timeline.ts";

const MIB = 2 ** 20;
/** The formats for which a suffix on the application name selects the profile type. */
const SUFFIXED: ReadonlySet<RecordingFormat> = new Set(["folded", "lines", "tree", "trie", "speedscope"]);
const LINE_BASED: ReadonlySet<RecordingFormat> = new Set(["folded", "lines", "perf"]);
/** Profiles are split at this size, or at the tenant's size limit if that is lower. */
const MAX_PART_BYTES = 32 * MIB;
/**
 * Limits the total size of the extracted profiles relative to the size of the recording. A tree
 * format stores a shared frame once, while pprof repeats the frame in every stack, so a small
 * recording can expand enormously.
 */
const EXPANSION = { baseBytes: 32 * MIB, factor: 10, maxBytes: 512 * MIB };

/** A decompressed recording whose format is known. */
export interface Recording {
  readonly format: RecordingFormat;
  readonly content: Uint8Array;
  readonly agentLabels: Uint8Array | undefined;
  readonly description: UploadDescription;
}

export interface ExtractOptions {
  readonly limits: PrepareLimits;
  readonly maxProfiles: number;
  readonly nowNanos: bigint;
  readonly warn: (message: string) => void;
}

/**
 * Converts a recording into pprof profiles that fit the tenant's size and sample limits.
 *
 * @throws {FormatError} if the recording is unreadable.
 * @throws {ProfileRejectedError} if it yields too many profiles, or too many bytes in total.
 */
export function* extractProfiles(recording: Recording, options: ExtractOptions): Generator<PushedProfile> {
  const { baseBytes, factor, maxBytes } = EXPANSION;
  const limitBytes = Math.min(baseBytes + factor * recording.content.length, maxBytes);
  let totalBytes = 0;
  let count = 0;
  for (const { clockReading, ...profile } of profilesOf(recording, options)) {
    if (++count > options.maxProfiles)
      throw tooLarge(`${options.maxProfiles} profiles (-distributor.push.max-profiles)`);
    totalBytes += profile.body.length;
    if (totalBytes > limitBytes) throw tooLarge(`${limitBytes} bytes of profiles (not configurable)`);
    // Number the profiles. Otherwise, the second of two identical profiles would be mistaken for a
    // retry of the first. The clock reading is part of the ID because `from` replaces the time.
    yield clockReading === undefined
      ? { ...profile, id: String(count) }
      : { ...profile, id: `${count}@${clockReading}`, isUnique: true };
  }
}

function* profilesOf(
  recording: Recording,
  { limits, nowNanos, warn }: ExtractOptions,
): Generator<PushedProfile & Pick<ParsedProfile, "clockReading">> {
  const { format, agentLabels } = recording;
  const { buffer, byteOffset, length } = recording.content;
  // A Buffer finds line breaks many times faster, but a plain Uint8Array is faster to slice.
  const content = LINE_BASED.has(format) ? Buffer.from(buffer, byteOffset, length) : recording.content;
  const description = {
    ...recording.description,
    ...(SUFFIXED.has(format) && splitKindSuffix(recording.description.service)),
  };
  if (SUFFIXED.has(format) && description.suffix === undefined) checkUnits(description, warn);
  const withTime = timelineOf(description, nowNanos);
  const maxSizeBytes = Math.min(limits.maxProfileSizeBytes || Infinity, MAX_PART_BYTES);
  for (const profile of parseRecording(format, content, { ...description, agentLabels, warn })) {
    const labels = labelsOf(profile, description);
    for (const period of splitByTime(profile, limits.maxProfileStacktraceSamples || Infinity))
      for (const body of toPprof(withTime(period), maxSizeBytes))
        yield { labels, body, clockReading: profile.clockReading };
  }
}

/**
 * Warns if `units` contradicts the default profile type, which is CPU time. As in Pyroscope, only
 * the suffix of the application name selects the type, and `units` does not. This keeps the data of
 * existing agents under the type that their dashboards query.
 */
function checkUnits({ units, aggregationType }: UploadDescription, warn: ExtractOptions["warn"]): void {
  const memory = aggregationType === "average" ? "inuse" : "alloc";
  const suffix = new Map([
    ["objects", `${memory}_objects`],
    ["bytes", `${memory}_space`],
    ["goroutines", "goroutines"],
    ["lock_samples", "lock_count"],
    ["lock_nanoseconds", "lock_duration"],
  ]).get(units);
  if (suffix !== undefined)
    warn(`units=${units} does not select the profile type; append .${suffix} to the name`);
}

function labelsOf({ kind, labels }: ParsedProfile, description: UploadDescription): Label[] {
  const hasServiceTag = labelValue(description.tags, "service_name") !== "";
  return seriesLabels(description, [
    ...labels,
    { name: "__name__", value: kind.name },
    { name: "app_name", value: hasServiceTag ? description.service : "" },
  ]);
}

function tooLarge(limit: string): ProfileRejectedError {
  return new ProfileRejectedError(
    "profile_size_limit",
    `recording expands to more than ${limit}; upload shorter recordings`,
  );
}
