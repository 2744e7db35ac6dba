import { heap, type Memory } from "@hearth/columns";

import type { StringColumn } from "./columns.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes the string at `index`, replacing invalid UTF-8 with U+FFFD. */
export function stringAt(strings: StringColumn, index: number): string {
  return decoder.decode(strings.bytes.subarray(strings.offsets[index], strings.offsets[index + 1]));
}

/** Copies the strings at the `chosen` indexes into a new column, in the order given. */
export function pickStrings(
  { bytes, offsets }: StringColumn,
  chosen: ArrayLike<number>,
  memory: Memory = heap,
): StringColumn {
  const ownOffsets = memory.uint32(chosen.length + 1);
  for (let i = 0; i < chosen.length; i++)
    ownOffsets[i + 1] = ownOffsets[i]! + offsets[chosen[i]! + 1]! - offsets[chosen[i]!]!;
  const own = memory.uint8(ownOffsets[chosen.length]!);
  const from = viewOf(bytes);
  const to = viewOf(own);
  for (let i = 0; i < chosen.length; i++)
    copyString(from, offsets[chosen[i]!]!, to, ownOffsets[i]!, ownOffsets[i + 1]! - ownOffsets[i]!);
  return { bytes: own, offsets: ownOffsets };
}

/**
 * Copies `length` bytes, four at a time. For strings as short as function names, this is faster
 * than creating a subarray. We use `setUint32`, because profiles of the server showed that V8 did
 * not inline `setInt32` here.
 */
export function copyString(from: DataView, start: number, to: DataView, at: number, length: number): void {
  const last = length - 4;
  if (last < 0) {
    for (let i = 0; i < length; i++) to.setUint8(at + i, from.getUint8(start + i));
    return;
  }
  for (let i = 0; i < last; i += 4) to.setUint32(at + i, from.getUint32(start + i, true), true);
  to.setUint32(at + last, from.getUint32(start + last, true), true);
}

export function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}
