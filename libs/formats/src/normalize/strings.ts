import { invariant } from "@hearth/errors";

import { isAscii, isUtf8, textView } from "../platform/node.ts";
import { decodeText, toHex } from "../reading/text.ts";
import { InvalidPprofError } from "./open-pprof.ts";
import type { WorkingProfile } from "./working-profile.ts";

/** An error message quotes at most this many bytes of an invalid name. */
const MAX_QUOTED_BYTES = 32;

/**
 * Replaces invalid UTF-8 sequences with U+FFFD. Such sequences turn up in labels that hold binary
 * digests and in file names that use another encoding. We do not repair the names of functions or
 * sample types, because the altered names would no longer match the names in other profiles.
 *
 * @returns the number of repaired strings.
 * @throws {InvalidPprofError} if the name of a function or sample type is not valid UTF-8.
 */
export function repairStrings(profile: WorkingProfile): number {
  const broken = brokenStrings(profile);
  if (broken.size === 0) return 0;
  const { functions, sampleTypes } = profile.pprof;
  checkNames(profile, "function name", functions.name, broken);
  checkNames(profile, "function system name", functions.systemName, broken);
  const typeNames = sampleTypes.flatMap(({ type, unit }) => [type, unit]);
  checkNames(profile, "sample type", typeNames, broken);
  for (const index of broken) profile.replaceString(index, profile.text(index));
  return broken.size;
}

/**
 * Returns the indexes of the strings that are not valid UTF-8. Nearly all strings are ASCII, so we
 * run a cheap ASCII check first on the whole table and then on each string. Only non-ASCII strings
 * get the full UTF-8 validation.
 */
function brokenStrings(profile: WorkingProfile): ReadonlySet<number> {
  const { bytes, stringStart, stringEnd, stringCount } = profile;
  const broken = new Set<number>();
  if (isAscii(profile.stringBytes())) return broken;
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let index = 0; index < stringCount; index++) {
    const end = stringEnd[index]!;
    let position = stringStart[index]!;
    let bits = 0;
    for (; position + 4 <= end; position += 4) bits |= words.getInt32(position, true);
    for (; position < end; position++) bits |= bytes[position]!;
    if ((bits & 0x80_80_80_80) !== 0 && !isUtf8(bytes.subarray(stringStart[index], end))) broken.add(index);
  }
  return broken;
}

function checkNames(
  { bytes, stringStart, stringEnd }: WorkingProfile,
  field: string,
  names: Iterable<number>,
  broken: ReadonlySet<number>,
): void {
  for (const name of names) {
    if (!broken.has(name)) continue;
    const text = bytes.subarray(stringStart[name], stringEnd[name]);
    const hex = toHex(text.subarray(0, MAX_QUOTED_BYTES)) + (text.length > MAX_QUOTED_BYTES ? "…" : "");
    throw new InvalidPprofError(
      `${field} is not valid UTF-8: '${decodeText(text, 0, MAX_QUOTED_BYTES)}' (hex ${hex})`,
    );
  }
}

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

/** `stringsThatMayMatch` records its matches per block of 2^3 bytes. */
const BLOCK_BITS = 3;
/**
 * We turn this many bytes into text at a time. V8 maps fresh memory for a text above 128 KiB, which
 * takes longer than the search.
 */
export const SLICE_BYTES = 32 << 10;

/**
 * Returns the indexes of the strings that match `pattern`, and a few of their neighbors. Searching
 * the bytes of all strings at once is many times cheaper than decoding each string.
 *
 * @param pattern - a choice of fixed ASCII texts, with the flag `g`.
 */
export function stringsThatMayMatch(profile: WorkingProfile, pattern: RegExp): number[] {
  invariant(pattern.global, "the pattern needs the flag g");
  const bytes = profile.stringBytes();
  const view = textView(bytes);
  let hasMatch: Uint8Array | undefined;
  for (let start = 0; start < bytes.length; start += SLICE_BYTES) {
    // Slices overlap by more than the length of any match.
    const text = view.toString("latin1", start, start + SLICE_BYTES + pattern.source.length);
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
      const block = (start + match.index) >>> BLOCK_BITS;
      (hasMatch ??= profile.memory.uint8((bytes.length >>> BLOCK_BITS) + 1))[block] = 1;
      pattern.lastIndex = ((block + 1) << BLOCK_BITS) - start;
    }
  }
  return hasMatch ? stringsIn(profile, hasMatch, bytes.byteOffset - profile.bytes.byteOffset) : [];
}

/** Returns the strings that overlap a flagged block. Block 0 starts at the offset `first`. */
function stringsIn(profile: WorkingProfile, hasMatch: Uint8Array, first: number): number[] {
  const { stringStart, stringEnd, stringCount } = profile;
  const found: number[] = [];
  for (let index = 0; index < stringCount; index++) {
    const last = (stringEnd[index]! - 1 - first) >> BLOCK_BITS;
    let block = (stringStart[index]! - first) >> BLOCK_BITS;
    while (block <= last && hasMatch[block] === 0) block++;
    if (block <= last) found.push(index);
  }
  return found;
}
