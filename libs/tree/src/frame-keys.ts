/*
 * Analyses tell frames apart by their name and their file. A tree has one string for each node, so
 * for analyses that string is a key: the name, the file, and the length of the name in four bytes.
 */
import { copyString, type StringColumn, stringAt, viewOf } from "@hearth/symbols";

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
  const last = new TextEncoder().encode(lastName);
  const lengthOf = (i: number): number => strings.offsets[i + 1]! - strings.offsets[i]!;
  const offsets = new Uint32Array(name.length + 2);
  for (let i = 0; i < name.length; i++)
    offsets[i + 1] = offsets[i]! + lengthOf(name[i]!) + lengthOf(file[i]!) + LENGTH_BYTES;
  const lastStart = offsets[name.length]!;
  const bytes = new Uint8Array((offsets[name.length + 1] = lastStart + last.length + LENGTH_BYTES));
  const [from, to] = [viewOf(strings.bytes), viewOf(bytes)];
  for (let i = 0; i < name.length; i++) {
    const nameLength = lengthOf(name[i]!);
    copyString(from, strings.offsets[name[i]!]!, to, offsets[i]!, nameLength);
    copyString(from, strings.offsets[file[i]!]!, to, offsets[i]! + nameLength, lengthOf(file[i]!));
    to.setUint32(offsets[i + 1]! - LENGTH_BYTES, nameLength);
  }
  bytes.set(last, lastStart);
  to.setUint32(lastStart + last.length, last.length);
  return { bytes, offsets };
}

/** Splits the result of {@link frameKeys} into names and files. Entry 0 is empty in both. */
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
