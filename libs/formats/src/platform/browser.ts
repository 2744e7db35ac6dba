// The counterpart of `node.ts` for browsers, which have neither `Buffer` nor zlib.
import type * as node from "./node.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const strictDecoder = new TextDecoder("utf-8", { fatal: true });
const encoder = new TextEncoder();

export function isAscii(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte < 0x80);
}

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    strictDecoder.decode(bytes);
    return true;
  } catch {
    return false;
  }
}

export function textView(bytes: Uint8Array): node.TextView {
  return {
    toString: (_encoding, start, end) => decoder.decode(bytes.subarray(start, end)),
    includes: (part) => includes(bytes, encoder.encode(part)),
  };
}

export const withFastSearch: typeof node.withFastSearch = (bytes) => bytes;

/** Browsers decompress only asynchronously, so they cannot tell. */
export const unmarkedCompression: typeof node.unmarkedCompression = () => undefined;

function includes(bytes: Uint8Array, part: Uint8Array): boolean {
  for (let at = bytes.indexOf(part[0]!); at >= 0; at = bytes.indexOf(part[0]!, at + 1)) {
    let length = 1;
    while (length < part.length && bytes[at + length] === part[length]) length++;
    if (length === part.length) return true;
  }
  return false;
}
