import { ExactSums } from "@hearth/columns";
import { countsSamples, type WorkingProfile } from "@hearth/formats/normalize";
import type { PprofLocations, PprofProfile } from "@hearth/formats/pprof";

import { sampleTypeNames, type StoredType } from "./sample-types.ts";
import { malformed } from "./validate-profile.ts";

/** The samples of a profile that were selected for storage. */
export interface SelectedSamples {
  /** The indexes of the selected samples, in ascending order. */
  readonly samples: Uint32Array;
  readonly zeroSamples: number;
}

/**
 * Selects the samples that have a nonzero value for at least one of the sample types that we store.
 * This includes samples with negative values, because they reduce the sum for their stack trace.
 */
export function selectSamples(
  { memory, pprof: { samples, sampleTypes } }: WorkingProfile,
  types: readonly StoredType[],
): SelectedSamples {
  const columns = types.flatMap((type) => type.columns);
  const selected = memory.uint32(samples.count);
  let count = 0;
  for (let sample = 0; sample < samples.count; sample++) {
    if (hasValue(samples, sample * sampleTypes.length, columns)) selected[count++] = sample;
  }
  return { samples: selected.subarray(0, count), zeroSamples: samples.count - count };
}

function hasValue({ value }: PprofProfile["samples"], first: number, columns: readonly number[]): boolean {
  for (const column of columns) {
    const at = first + column;
    if (value.low[at] !== 0 || (value.high !== undefined && value.high[at] !== 0)) return true;
  }
  return false;
}

/**
 * Replaces a profile's samples with a single sample that holds their totals. The new sample has no
 * stack trace or labels.
 *
 * The totals exclude negative values, as well as samples that have the wrong number of values. If
 * {@link countsSamples} is true for the profile, a sample with any negative value is excluded
 * entirely.
 */
export function stripSamples(profile: WorkingProfile): void {
  const { samples, sampleTypes } = profile.pprof;
  const { value, valueEnd } = samples;
  const isAllOrNothing = countsSamples(sampleTypeNames(profile));
  const sums = new ExactSums(sampleTypes.length);
  for (let sample = 0; sample < samples.count; sample++) {
    const end = valueEnd[sample]!;
    const first = sample === 0 ? 0 : valueEnd[sample - 1]!;
    if (end - first !== sampleTypes.length) continue;
    if (isAllOrNothing && hasNegative(value.low, first, end)) continue;
    for (let at = first; at < end; at++) {
      if (value.low[at]! >= 0) sums.add(at - first, value.low[at]!, value.high?.[at] ?? 0);
    }
  }
  profile.replaceSamples({
    count: 1,
    location: new Uint32Array(0),
    locationEnd: new Uint32Array(1),
    value: { low: sums.low, high: sums.high },
    valueEnd: Uint32Array.of(sampleTypes.length),
    labelEnd: new Uint32Array(1),
  });
}

function hasNegative(low: Float64Array, first: number, end: number): boolean {
  for (let at = first; at < end; at++) if (low[at]! < 0) return true;
  return false;
}

/**
 * Truncates stacks that are too deep, keeping the frames nearest the root. Inlined calls count as
 * frames, but a location is never split: its frames are either all kept or all removed.
 *
 * @param maxDepth - the maximum number of frames per stack, or 0 for no limit.
 * @returns the number of truncated stacks.
 * @throws {ProfileRejectedError} if a single location has more than `maxDepth` frames.
 */
export function truncateStacks(profile: WorkingProfile, maxDepth: number): number {
  if (maxDepth === 0) return 0;
  const { pprof, stackStart, stackEnd } = profile;
  const maxLines = maxLineCount(pprof.locations);
  if (maxLines > maxDepth)
    throw malformed(
      `a location has ${maxLines} lines (inlined calls), but a stack may have at most ${maxDepth} frames (max_profile_stacktrace_depth)`,
    );
  let truncated = 0;
  for (let sample = 0; sample < stackStart.length; sample++) {
    const start = stackStart[sample]!;
    if ((stackEnd[sample]! - start) * maxLines <= maxDepth) continue;
    const keptStart = startOfKept(profile, sample, maxDepth);
    if (keptStart === start) continue;
    stackStart[sample] = keptStart;
    truncated++;
  }
  return truncated;
}

/**
 * Returns the largest number of lines in any one location. The result is at least 1, because a
 * location without lines still counts as a frame.
 */
function maxLineCount({ count, firstLine }: PprofLocations): number {
  let max = 1;
  for (let index = 1; index < count; index++) max = Math.max(max, firstLine[index + 1]! - firstLine[index]!);
  return max;
}

/**
 * Returns the offset at which a sample's stack starts once the stack has been truncated to
 * `maxDepth` frames. Stacks are stored leaf first, so advancing the start drops frames from the
 * leaf end.
 */
function startOfKept(profile: WorkingProfile, sample: number, maxDepth: number): number {
  const { stackLocations, stackStart, stackEnd } = profile;
  const { count, firstLine } = profile.pprof.locations;
  let at = stackEnd[sample]!;
  for (let depth = 0; at > stackStart[sample]!; at--) {
    const location = stackLocations[at - 1]!;
    const lineCount = location < count ? firstLine[location + 1]! - firstLine[location]! : 1;
    depth += Math.max(1, lineCount);
    if (depth > maxDepth) return at;
  }
  return at;
}
