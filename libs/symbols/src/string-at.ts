import type { StringColumn } from "./columns.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes string `index`. Bytes that are not valid UTF-8 become U+FFFD. */
export function stringAt(strings: StringColumn, index: number): string {
  return decoder.decode(strings.bytes.subarray(strings.offsets[index], strings.offsets[index + 1]));
}
