/** Every upload may contain this many frames, no matter how small the upload is. */
const SMALL_FRAME_COUNT = 100_000;
/**
 * The limit on the average number of frames per location, counting inlined calls. In real programs,
 * the average is less than half of this limit.
 */
const MAX_FRAMES_PER_LOCATION = 10;

/**
 * Returns the limit on the total number of frames in an upload's distinct stack traces. Each
 * reference to a location expands to one frame per inlined call, so without a limit, an upload of a
 * few hundred bytes could produce millions of frames.
 *
 * @param references - the total number of location references in the upload's stack traces.
 */
export function maxFrameCount(references: number): number {
  return Math.max(SMALL_FRAME_COUNT, MAX_FRAMES_PER_LOCATION * references);
}

/** Returns the error message for an upload with more than {@link maxFrameCount} frames. */
export function tooManyFrames(limit: number): string {
  return `the stack traces have more than ${limit} frames: their locations contain too many inlined calls (lines)`;
}
