/*
 * A sketch stands for a call tree that is too large to hold. It keeps the heavy nodes, which are
 * those with the largest totals. The other children of each node are folded: one placeholder holds
 * their sum. A node that one sketch has folded may be present in another, so a sum of sketches can
 * count too little for it. Each node therefore has bounds on what was left out.
 *
 * docs/internals/long-ranges.md#rounds shows with an example how the frontend uses these bounds to
 * find the exact top of the tree.
 */
import { type ExactColumn, WORD } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";

import { decodeTree, encodeTree } from "../tree-codec.ts";
import type { Tree } from "../tree.ts";

/** The heavy nodes of a tree. All other values are in folded nodes, so the total is exact. */
export interface Sketch {
  readonly tree: Tree;
  /** Undefined if all bounds are 0. */
  readonly bounds: Bounds | undefined;
}

export interface Bounds {
  /** How much each node's total may be too low. With 0, its total and self value are exact. */
  readonly maxError: Float64Array;
  /** For each node, the largest total that a child can have which is not in the sketch. */
  readonly maxOmittedChild: Float64Array;
}

export interface EncodedSketch {
  readonly tree: Uint8Array;
  /** Empty if all bounds are 0. */
  readonly bounds: Uint8Array;
}

/**
 * The frontend queries the backends in rounds; this describes a round after the first. A candidate
 * is a node that may be in the result. Backends never fold it, so its total becomes exact.
 *
 * A candidate may have too many other children to examine in one round. Each of them has a hash in
 * `[0, 1)`, and is examined only if that lies in `[share, share + width)`. With an examined share
 * of 0.25 and a `width` of 0.5, a quarter of the children is done, and this round examines the next
 * half. The rest is folded, and the bounds say nothing about it.
 */
export interface Candidates {
  /** The candidates, as an encoded tree without values. */
  readonly tree: Uint8Array;
  /** A double per node. Its children with a lower hash are candidates, or known to be light. */
  readonly examinedShares: Uint8Array;
  readonly width: number;
}

/** Bounds are sent with single precision. This factor makes sure that rounding cannot lower one. */
const ROUND_UP = 1 + 2 ** -22;

/** Encodes a sketch for the frontend. Bounds are rounded up to single precision. */
export function encodeSketch({ tree, bounds }: Sketch): EncodedSketch {
  const count = bounds ? tree.parent.length : 0;
  const floats = new Float32Array(2 * count);
  for (let node = 0; node < count; node++) {
    floats[node] = roundedUp(bounds!.maxError[node]!);
    floats[count + node] = roundedUp(bounds!.maxOmittedChild[node]!);
  }
  return { tree: encodeTree(tree), bounds: new Uint8Array(floats.buffer) };
}

/** @throws {DataLossError} if the bytes are not a valid sketch. */
export function decodeSketch(encoded: EncodedSketch): Sketch {
  const tree = decodeTree(encoded.tree);
  const count = tree.parent.length;
  if (encoded.bounds.length === 0) return { tree, bounds: undefined };
  const floats = new Float64Array(new Float32Array(eightBytesPerNode(encoded.bounds, count)));
  return { tree, bounds: { maxError: floats.subarray(0, count), maxOmittedChild: floats.subarray(count) } };
}

/** @throws {DataLossError} if the bytes are not valid candidates. */
export function decodeCandidates(candidates: Candidates): { tree: Tree; examinedShares: Float64Array } {
  const tree = decodeTree(candidates.tree);
  return {
    tree,
    examinedShares: new Float64Array(eightBytesPerNode(candidates.examinedShares, tree.parent.length)),
  };
}

/** Returns the values as doubles, which are exact up to 2^53. The result may be `low` itself. */
export function roughValues({ low, high }: ExactColumn): Float64Array {
  if (!high) return low;
  const values = new Float64Array(low.length);
  for (let i = 0; i < low.length; i++) values[i] = low[i]! + high[i]! * WORD;
  return values;
}

function roundedUp(bound: number): number {
  return Math.fround(bound) >= bound ? bound : bound * ROUND_UP;
}

/** Copies the bytes, because a protobuf field is not aligned for a typed array. */
function eightBytesPerNode(bytes: Uint8Array, nodeCount: number): ArrayBuffer {
  if (bytes.length === 8 * nodeCount) return new Uint8Array(bytes).buffer;
  throw new DataLossError(`a column does not fit its tree: size_bytes=${bytes.length} nodes=${nodeCount}`);
}
