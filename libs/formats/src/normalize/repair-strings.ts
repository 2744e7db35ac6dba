import { isAscii, isUtf8 } from "../platform/node.ts";
import { decodeText, toHex } from "../reading/text.ts";
import { InvalidPprofError } from "./check-form.ts";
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
