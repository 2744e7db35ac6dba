// The counterpart of `node.ts` for browsers, which have neither `Buffer` nor zlib.
import type * as node from "./node.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const strictDecoder = new TextDecoder("utf-8", { fatal: true });
const latin1Decoder = new TextDecoder("latin1");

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
    toString: (encoding, start, end) =>
      (encoding === "utf8" ? decoder : latin1Decoder).decode(bytes.subarray(start, end)),
  };
}

export const withFastSearch: typeof node.withFastSearch = (bytes) => bytes;

/** Detecting Brotli or raw deflate needs synchronous decompression, which browsers lack. */
export const unmarkedCompression: typeof node.unmarkedCompression = () => undefined;
