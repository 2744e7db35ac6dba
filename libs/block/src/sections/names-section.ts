import { heap, type Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { StringColumn } from "@hearth/symbols";
import { SectionReader, SectionWriter } from "../codec/section-bytes.ts";

/** Encodes a dataset's `names` section. */
export function encodeNames(names: StringColumn, memory: Memory = heap): Uint8Array {
  const writer = new SectionWriter(memory);
  writeStrings(writer, names);
  return writer.written();
}

/**
 * Decodes a dataset's `names` section. The returned names point into `bytes` and are not copied.
 *
 * @param memory - the allocator for the string offsets.
 * @throws {DataLossError} if the section is corrupt.
 */
export function decodeNames(bytes: Uint8Array, memory: Memory = heap): StringColumn {
  const reader = new SectionReader(bytes, "names");
  const names = readStrings(reader, memory);
  reader.end();
  return names;
}

/** Writes a list of strings: the count, each string's length, and the concatenated bytes. */
export function writeStrings(writer: SectionWriter, { bytes, offsets }: StringColumn): void {
  writer.uint(offsets.length - 1);
  for (let i = 1; i < offsets.length; i++) writer.uint(offsets[i]! - offsets[i - 1]!);
  writer.bytes(bytes);
}

/**
 * Reads a list of strings that was written by {@link writeStrings}.
 *
 * @throws {DataLossError} if the list is truncated.
 */
export function readStrings(reader: SectionReader, memory: Memory = heap): StringColumn {
  const count = reader.count();
  const offsets = memory.uint32(count + 1);
  let end = 0;
  for (let i = 1; i <= count; i++) {
    end += reader.uint();
    if (end > 0xffffffff) throw new DataLossError("block: strings take more than 4 GiB");
    offsets[i] = end;
  }
  return { bytes: reader.bytes(end), offsets };
}
