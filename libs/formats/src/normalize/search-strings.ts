import { invariant } from "@hearth/errors";

import { textView } from "../platform/node.ts";
import type { WorkingProfile } from "./working-profile.ts";

/** Matches are recorded per block of 8 bytes. */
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
