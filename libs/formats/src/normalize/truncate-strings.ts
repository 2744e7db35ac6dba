import type { WorkingProfile } from "./working-profile.ts";

/**
 * Truncates strings that are too long, keeping the end of each string and never splitting a UTF-8
 * character.
 *
 * @param maxLengthBytes - the maximum length of a string, or 0 for no limit.
 * @returns the number of truncated strings.
 */
export function truncateStrings(profile: WorkingProfile, maxLengthBytes: number): number {
  if (maxLengthBytes === 0) return 0;
  const { bytes, stringStart, stringEnd, stringCount } = profile;
  let truncated = 0;
  for (let index = 0; index < stringCount; index++) {
    const end = stringEnd[index]!;
    if (end - stringStart[index]! <= maxLengthBytes) continue;
    stringStart[index] = characterStart(bytes, end - maxLengthBytes, end);
    truncated++;
  }
  return truncated;
}

/** Returns the first UTF-8 character boundary in the 4 bytes from `start`, or else `start`. */
function characterStart(bytes: Uint8Array, start: number, end: number): number {
  for (let position = start; position < Math.min(start + 4, end); position++) {
    if ((bytes[position]! & 0xc0) !== 0x80) return position;
  }
  return start;
}
