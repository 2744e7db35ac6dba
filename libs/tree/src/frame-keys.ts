/*
 * Analyses tell frames apart by their name and their file. A tree has one string for each node, so
 * it then holds a key: the name, the file, and the length of the name in four bytes.
 */
import { type StringColumn, stringAt } from "@hearth/symbols";

const LENGTH_BYTES = 4;

/**
 * Returns the key of each frame, followed by that of `lastName` without a file.
 *
 * @param frames - the name and file of each frame, as indexes into `strings`.
 */
export function frameKeys(
  frames: { readonly strings: StringColumn; readonly name: Uint32Array; readonly file: Uint32Array },
  lastName: string,
): StringColumn {
  const { strings, name, file } = frames;
  const text = (i: number): Uint8Array => strings.bytes.subarray(strings.offsets[i], strings.offsets[i + 1]);
  const pairs = Array.from(name, (index, i) => [text(index), text(file[i]!)] as const);
  pairs.push([new TextEncoder().encode(lastName), text(0)]);
  const offsets = new Uint32Array(pairs.length + 1);
  for (const [i, [a, b]] of pairs.entries())
    offsets[i + 1] = offsets[i]! + a.length + b.length + LENGTH_BYTES;
  const bytes = new Uint8Array(offsets.at(-1)!);
  const view = new DataView(bytes.buffer);
  for (const [i, [a, b]] of pairs.entries()) {
    bytes.set(a, offsets[i]);
    bytes.set(b, offsets[i]! + a.length);
    view.setUint32(offsets[i + 1]! - LENGTH_BYTES, a.length);
  }
  return { bytes, offsets };
}

/** Takes apart the names of a tree, all of which are keys, except for the empty first one. */
export function splitFrameKeys({ bytes, offsets }: StringColumn): { names: string[]; files: string[] } {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const [names, files] = [[""], [""]];
  const key = { bytes, offsets: new Uint32Array(3) };
  for (let i = 1; i + 1 < offsets.length; i++) {
    const [start, end] = [offsets[i]!, offsets[i + 1]! - LENGTH_BYTES];
    key.offsets.set([start, start + view.getUint32(end), end]);
    names.push(stringAt(key, 0));
    files.push(stringAt(key, 1));
  }
  return { names, files };
}
