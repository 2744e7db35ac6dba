import { ByteWriter, ExactSums, MAX_VARINT_BYTES, VarintReader } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { StringColumn } from "@hearth/symbols";

import { emptyTree, FOLDED, nameCount, type Tree } from "./tree.ts";

/**
 * The version of the format in which query backends send trees to query frontends. The layout is as
 * follows, with all numbers encoded as varints:
 *
 *     version
 *     number of names, not counting the empty name
 *     length of each name
 *     bytes of all names
 *     number of nodes, not counting the root
 *     for each node: its index minus its parent's index
 *     for each node: its name's index plus 1, or 0 for a folded node
 *     for each node: its self value
 *
 * Names that no node uses are omitted.
 */
const VERSION = 1;

const NOT_USED = 0;

/** Encodes a tree for another Hearth process, without the names that no node uses. */
export function encodeTree(tree: Tree): Uint8Array<ArrayBuffer> {
  const out = new ByteWriter(1024);
  out.integer(VERSION);
  const written = encodeNames(tree, out);
  const { parent, name, self } = tree;
  out.integer(parent.length - 1);
  for (let node = 1; node < parent.length; node++) out.integer(node - parent[node]!);
  for (let node = 1; node < parent.length; node++)
    out.integer(name[node] === FOLDED ? 0 : written[name[node]!]!);
  for (let node = 1; node < parent.length; node++) out.exact(self.low[node]!, self.high?.[node] ?? 0);
  return out.written().slice();
}

/**
 * Writes the names that the tree's nodes refer to, in order of first use.
 *
 * @returns an array that maps each name's index in the tree to its number in the encoded output.
 */
function encodeNames({ names, name }: Tree, out: ByteWriter): Uint32Array {
  const written = new Uint32Array(nameCount(names));
  const inOrder: number[] = [];
  written[0] = 1;
  for (const index of name) {
    if (index === FOLDED || written[index] !== NOT_USED) continue;
    inOrder.push(index);
    written[index] = inOrder.length + 1;
  }
  out.integer(inOrder.length);
  for (const index of inOrder) out.integer(names.offsets[index + 1]! - names.offsets[index]!);
  for (const index of inOrder)
    out.bytes(names.bytes.subarray(names.offsets[index], names.offsets[index + 1]));
  return written;
}

/**
 * Decodes a tree written by {@link encodeTree}. Empty input decodes to an empty tree. We validate
 * every value, because the data comes from another process and is used to index arrays.
 *
 * @throws {DataLossError} if the bytes are not a valid tree.
 */
export function decodeTree(bytes: Uint8Array): Tree {
  if (bytes.length === 0) return emptyTree();
  const input = new CheckedReader(bytes);
  const version = input.uint(256);
  if (version !== VERSION)
    throw new DataLossError(`unsupported version of an encoded tree: version=${version} expected=${VERSION}`);
  const names = decodeNames(input);
  // Each node takes at least three bytes, so the remaining input limits how many nodes there can
  // be. Enforce that limit so that a corrupt count cannot trigger a huge allocation.
  const nodeCount = input.uint(Math.floor(input.remaining / 3) + 1) + 1;
  const parent = new Uint32Array(nodeCount);
  for (let node = 1; node < nodeCount; node++) parent[node] = decodeParent(input, node);
  const name = new Uint32Array(nodeCount);
  for (let node = 1; node < nodeCount; node++) name[node] = decodeName(input, nameCount(names));
  const self = new ExactSums(nodeCount);
  for (let node = 1; node < nodeCount; node++) self.add(node, input.exact(), input.high);
  if (input.remaining !== 0)
    throw new DataLossError(`trailing bytes after an encoded tree: size_bytes=${input.remaining}`);
  return { names, parent, name, self };
}

function decodeNames(input: CheckedReader): StringColumn {
  const count = input.uint(input.remaining + 1);
  const offsets = new Uint32Array(count + 2);
  let sizeBytes = 0;
  for (let index = 1; index <= count; index++) {
    sizeBytes += input.uint(input.remaining + 1);
    offsets[index + 1] = sizeBytes;
  }
  return { bytes: input.bytes(sizeBytes).slice(), offsets };
}

function decodeParent(input: CheckedReader, node: number): number {
  const distance = input.uint(node + 1);
  if (distance === 0) throw new DataLossError(`corrupt tree: a node is its own parent: node=${node}`);
  return node - distance;
}

function decodeName(input: CheckedReader, count: number): number {
  const written = input.uint(count + 1);
  return written === 0 ? FOLDED : written - 1;
}

/** Reads the numbers of an encoded tree. Throws {@link DataLossError} if one is out of range. */
class CheckedReader {
  /** The high part of the last result of {@link exact}, whose value is `high · 2^52 + low`. */
  high = 0;
  readonly #input: VarintReader;

  constructor(bytes: Uint8Array) {
    this.#input = new VarintReader(bytes, (problem) =>
      problem === "truncated" ? unexpectedEnd() : tooLarge(),
    );
  }

  get remaining(): number {
    return this.#input.bytes.length - this.#input.position;
  }

  /** Reads a non-negative integer, and throws unless it is below `limit`. */
  uint(limit: number): number {
    const start = this.#input.position;
    const value = this.#input.number(MAX_VARINT_BYTES);
    this.#check63Bits(start);
    if (value >= limit)
      throw new DataLossError(`corrupt data: number out of range: value=${value} limit=${limit}`);
    return value;
  }

  /** Reads an integer below 2^63. Returns its low part and leaves the high part in {@link high}. */
  exact(): number {
    const input = this.#input;
    const start = input.position;
    input.varint();
    this.#check63Bits(start);
    this.high = input.high >>> 20;
    return (input.high & 0xf_ff_ff) * 2 ** 32 + input.low;
  }

  bytes(length: number): Uint8Array {
    if (length > this.remaining) throw unexpectedEnd();
    const end = (this.#input.position += length);
    return this.#input.bytes.subarray(end - length, end);
  }

  /** Nine bytes hold 63 bits, so a tenth must add nothing. */
  #check63Bits(start: number): void {
    const { bytes, position } = this.#input;
    if (position - start === MAX_VARINT_BYTES && bytes[position - 1] !== 0) throw tooLarge();
  }
}

function unexpectedEnd(): DataLossError {
  return new DataLossError("corrupt data: unexpected end");
}

function tooLarge(): DataLossError {
  return new DataLossError("corrupt data: number exceeds 63 bits");
}
