import type { WorkingProfile } from "@hearth/formats/normalize";
import type { PprofLocations } from "@hearth/formats/pprof";

import { malformed } from "./validate-profile.ts";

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
