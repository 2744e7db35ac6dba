import type { RejectionFacts } from "@hearth/errors";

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
