import { ByteWriter } from "@hearth/columns";
import { InvalidArgumentError } from "@hearth/errors";
import { FOLDED, FOLDED_TEXT, isEmptyTree, type Tree } from "./tree.ts";
import { sortedChildren } from "./sorted-children.ts";

const FOLDED_BYTES = new TextEncoder().encode(FOLDED_TEXT);

/**
 * The maximum total size of the names in an encoded tree. The format spells out the full name in
 * every node, so without a limit even a small tree could take gigabytes.
 */
export const MAX_NAME_BYTES = 32 * 2 ** 20;

/**
 * Encodes a tree in Pyroscope's TREE format. Nodes are written depth-first, starting at the virtual
 * root, with siblings in descending order of name. Each node consists of its length-prefixed name,
 * its self value and its number of children. An empty tree is encoded as an empty byte array.
 *
 * @throws {InvalidArgumentError} if the combined size of the node names exceeds the limit.
 */
export function encodePyroscopeTree(tree: Tree, maxNameBytes = MAX_NAME_BYTES): Uint8Array<ArrayBuffer> {
  const out = new ByteWriter(1024);
  if (isEmptyTree(tree)) return out.written().slice();
  checkNameBytes(tree, maxNameBytes);
  const { first, children } = sortedChildren(tree, "by-text");
  const stack = new Uint32Array(tree.parent.length);
  for (let depth = 1; depth > 0;) {
    const node = stack[--depth]!;
    const name = nameBytes(tree, node);
    out.integer(name.length);
    out.bytes(name);
    out.exact(tree.self.low[node]!, tree.self.high?.[node] ?? 0);
    out.integer(first[node + 1]! - first[node]!);
    for (let i = first[node]!; i < first[node + 1]!; i++) stack[depth++] = children[i]!;
  }
  return out.written().slice();
}

/** Returns the size in bytes of a tree's names, counting a name once for each node that has it. */
export function repeatedNameBytes({ names: { offsets }, name }: Tree): number {
  let sizeBytes = 0;
  for (const index of name) if (index !== FOLDED) sizeBytes += offsets[index + 1]! - offsets[index]!;
  return sizeBytes;
}

function checkNameBytes(tree: Tree, maxNameBytes: number): void {
  const sizeBytes = repeatedNameBytes(tree);
  if (sizeBytes <= maxNameBytes) return;
  throw new InvalidArgumentError(
    `the tree is too large: the names of its ${tree.name.length} nodes have ${sizeBytes} bytes, and the limit is ${maxNameBytes} (follows -memory-limit). ` +
      "Lower max_nodes, or request a flame graph or pprof, which contain each name once",
  );
}

function nameBytes({ names, name }: Tree, node: number): Uint8Array {
  const index = name[node]!;
  if (index === FOLDED) return FOLDED_BYTES;
  return names.bytes.subarray(names.offsets[index], names.offsets[index + 1]);
}
