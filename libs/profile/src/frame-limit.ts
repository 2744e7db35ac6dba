/** An upload may always have this many frames, however few locations it refers to. */
const SMALL_FRAME_COUNT = 100_000;
/**
 * Maximum average number of frames per location. Real compilers inline less than half as many
 * calls.
 */
const MAX_FRAMES_PER_LOCATION = 10;

/**
 * Maximum number of frames in the distinct stack traces of one upload. A location counts each time
 * a stack trace refers to it, with all of its inlined calls. Without a limit, an upload of a few
 * hundred bytes could expand to millions of frames.
 *
 * @param references - number of references to locations in all stack traces.
 */
export function maxFrameCount(references: number): number {
  return Math.max(SMALL_FRAME_COUNT, MAX_FRAMES_PER_LOCATION * references);
}

/** Error message for an upload with more than {@link maxFrameCount} frames. */
export function tooManyFrames(limit: number): string {
  return `the stack traces have more than ${limit} frames: their locations contain too many inlined calls (lines)`;
}
