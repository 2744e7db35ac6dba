import type { StringColumn } from "./columns.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes the string at `index`, replacing invalid UTF-8 with U+FFFD. */
export function stringAt(strings: StringColumn, index: number): string {
  return decoder.decode(strings.bytes.subarray(strings.offsets[index], strings.offsets[index + 1]));
}
