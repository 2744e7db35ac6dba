import type { RejectionFacts } from "@hearth/errors";
import type { TypeAndUnit } from "./series-labels.ts";

/**
 * The limit on a profile's total value for any one sample type. It is 2^60, an eighth of the
 * largest sum that a query can return.
 *
 * The limit rejects values that are clearly bugs, such as an underflowed counter, before they
 * distort every query that includes them. It cannot prevent overflow when many profiles are summed,
 * so queries also use saturating arithmetic.
 *
 * The limit has to be this high because some profiles accumulate over the lifetime of a process.
 * For example, a Go block profile reaches 2^60 ns when a thousand goroutines have each waited for
 * 13 days. For memory profiles, 2^60 bytes is an exbibyte.
 */
const MAX_PROFILE_TOTAL = 2 ** 60;

/** Maximum length of a type name in an error message. */
const MAX_QUOTED_LENGTH = 64;

/**
 * Checks a profile's total against `MAX_PROFILE_TOTAL`.
 *
 * @param total - the sum of the positive sample values. It doesn't have to be exact, so a double is
 *   sufficient.
 * @returns the reason and message for rejecting a total that is too large, otherwise undefined.
 */
export function validateProfileTotal({ type, unit }: TypeAndUnit, total: number): RejectionFacts | undefined {
  if (total < MAX_PROFILE_TOTAL) return undefined;
  const name = type.length > MAX_QUOTED_LENGTH ? `${type.slice(0, MAX_QUOTED_LENGTH)}…` : type;
  return {
    reason: "malformed_profile",
    problem:
      `values of sample type '${name}' add up to ${total.toPrecision(3)} ${unit.slice(0, MAX_QUOTED_LENGTH)}; ` +
      `a profile must stay below 2^60 (${MAX_PROFILE_TOTAL.toPrecision(3)})`,
    separator: ". ",
    remedy:
      "Look for a counter that was not initialized or fell below zero in the program that writes the profile",
  };
}

/**
 * The maximum length of the name or unit in a sample type or period type. We limit these strings
 * because they become part of the profile type, which is stored in the metastore's index for every
 * block. Known profilers use at most about 40 bytes.
 */
const MAX_TYPE_TEXT_BYTES = 256;

/**
 * The maximum combined length of all profile types in one upload, with each type written as
 * `name:sample_type:sample_unit:period_type:period_unit`. This is enough for a thousand typical
 * profile types.
 *
 * Without this limit, a small upload could fill up the metastore's index. An upload can reuse one
 * long string in many profile types, but the index stores each type in full for every block.
 */
export const MAX_PROFILE_TYPES_BYTES = 65_536;

/**
 * Checks the length of a type name or unit.
 *
 * @param what - how to refer to the name or unit in the error message.
 * @returns the reason and message for a rejection, or undefined if the length is within the limit.
 */
export function validateTypeLength(what: string, sizeBytes: number): RejectionFacts | undefined {
  if (sizeBytes <= MAX_TYPE_TEXT_BYTES) return undefined;
  return {
    reason: "malformed_profile",
    problem: `${what} has ${sizeBytes} bytes, but the limit is ${MAX_TYPE_TEXT_BYTES}`,
    separator: ": ",
    remedy: "move variable parts into labels",
  };
}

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
