/**
 * Compares two strings by their UTF-8 bytes. Hearth uses this order for all sorted data that it
 * stores or returns. It is the same as code point order, but differs from JavaScript's default
 * order for characters above U+FFFF.
 *
 * @returns a negative number if `a` sorts first, a positive number if `b` sorts first, or 0 if they
 *   are equal.
 */
export function compareBytes(a: string, b: string): number {
  if (a === b) return 0; // The common case for label names, and much faster.
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const left = a.charCodeAt(i);
    const right = b.charCodeAt(i);
    if (left !== right) return byteRank(left) - byteRank(right);
  }
  return a.length - b.length;
}

/**
 * Maps a UTF-16 code unit to a number that sorts in UTF-8 byte order. Surrogates encode the highest
 * code points, so they are shifted above all other code units.
 */
function byteRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x1_0000 : unit;
}

/**
 * Sorts strings in place by their UTF-8 bytes. If no string contains a surrogate, we use
 * JavaScript's default sort, which gives the same order and is much faster.
 */
export function sortByBytes(texts: string[]): string[] {
  return texts.some((text) => SURROGATE.test(text)) ? texts.sort(compareBytes) : texts.sort();
}

const SURROGATE = /[\ud800-\udfff]/;
