const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Decodes standard UTF-8 or the JVM's variant of it (JVMS §4.4.7), in which NUL takes two bytes and
 * each half of a surrogate pair takes three. Invalid bytes become U+FFFD.
 */
export function decodeModifiedUtf8(bytes: Uint8Array): string {
  const standard = decoder.decode(bytes);
  return standard.includes("\ufffd") ? decoder.decode(standardize(bytes)) : standard;
}

function standardize(bytes: Uint8Array): Uint8Array {
  const output = new Uint8Array(bytes.length);
  let length = 0;
  for (let at = 0; at < bytes.length;) {
    if (bytes[at] === 0xc0 && bytes[at + 1] === 0x80) {
      output[length++] = 0;
      at += 2;
    } else if (isSurrogate(bytes, at, 0xa0) && isSurrogate(bytes, at + 3, 0xb0)) {
      const codePoint = 0x1_00_00 + (surrogateBits(bytes, at) << 10) + surrogateBits(bytes, at + 3);
      output[length++] = 0xf0 | (codePoint >> 18);
      for (let shift = 12; shift >= 0; shift -= 6) output[length++] = 0x80 | ((codePoint >> shift) & 0x3f);
      at += 6;
    } else {
      output[length++] = bytes[at++]!;
    }
  }
  return output.subarray(0, length);
}

function isSurrogate(bytes: Uint8Array, at: number, half: 0xa0 | 0xb0): boolean {
  return bytes[at] === 0xed && (bytes[at + 1]! & 0xf0) === half && (bytes[at + 2]! & 0xc0) === 0x80;
}

function surrogateBits(bytes: Uint8Array, at: number): number {
  return ((bytes[at + 1]! & 0x0f) << 6) | (bytes[at + 2]! & 0x3f);
}
