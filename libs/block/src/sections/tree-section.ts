import { heap, type Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import { checkBelow, checkParents, type StringColumn } from "@hearth/symbols";
import type { DatasetCallTree } from "../dataset-call-tree.ts";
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
 * @throws {DataLossError} if the section is damaged.
 */
export function decodeNames(bytes: Uint8Array, memory: Memory = heap): StringColumn {
  const reader = new SectionReader(bytes, "names");
  const names = readStrings(reader, memory);
  reader.end();
  return names;
}

/**
 * Writes a list of strings: first the count, then each string's length, and finally the
 * concatenated bytes.
 */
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

/**
 * Encodes a dataset's `tree` section as three columns: each node's parent (as a relative index),
 * each node's name, and each stack trace's node (delta-encoded).
 */
export function encodeTree(
  { parent, name, nodeOf }: Omit<DatasetCallTree, "names">,
  memory: Memory = heap,
): Uint8Array {
  const writer = new SectionWriter(memory);
  writer.uint(parent.length);
  for (let i = 1; i < parent.length; i++) writer.uint(i - parent[i]!);
  for (let i = 1; i < parent.length; i++) writer.uint(name[i]!);
  writer.uint(nodeOf.length);
  for (let i = 1; i < nodeOf.length; i++) writer.int(nodeOf[i]! - nodeOf[i - 1]!);
  return writer.written();
}

/**
 * Decodes a dataset's `tree` section.
 *
 * @param names - the dataset's decoded `names` section.
 * @throws {DataLossError} if the section is damaged, or an index is out of range.
 */
export function decodeTree(bytes: Uint8Array, names: StringColumn): DatasetCallTree {
  const reader = new SectionReader(bytes, "tree");
  const nodeCount = reader.count();
  const parent = new Uint32Array(nodeCount);
  const name = new Uint32Array(nodeCount);
  for (let i = 1; i < nodeCount; i++) parent[i] = i - reader.uint();
  for (let i = 1; i < nodeCount; i++) name[i] = reader.uint();
  const nodeOf = new Uint32Array(reader.count());
  for (let i = 1; i < nodeOf.length; i++) nodeOf[i] = nodeOf[i - 1]! + reader.int();
  reader.end();
  checkParents("tree.parent", parent);
  checkBelow("tree.name", name, names.offsets.length - 1);
  checkBelow("tree.node_of", nodeOf, nodeCount);
  return { names, parent, name, nodeOf };
}
