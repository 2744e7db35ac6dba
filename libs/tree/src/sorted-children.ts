import type { StringColumn } from "@hearth/symbols";

import { FOLDED, FOLDED_BYTES } from "./tree.ts";

/**
 * The children of every node, sorted by name. Node `i`'s children are the entries of `children` in
 * the range `[first[i], first[i + 1])`.
 */
export interface SortedChildren {
  readonly first: Uint32Array;
  readonly children: Uint32Array;
}

/**
 * Where to place the folded node, which stands in for the nodes removed by truncation. It either
 * comes last among its siblings or is sorted by its display name, `other`.
 */
export type FoldedPosition = "last" | "by-text";

/** Up to this many siblings, insertion sort beats creating a subarray for the built-in sort. */
const FEW_SIBLINGS = 12;

const FOLDED_COLUMN: StringColumn = { bytes: FOLDED_BYTES, offsets: Uint32Array.of(0, FOLDED_BYTES.length) };

type Order = (a: number, b: number) => number;

/** Returns the children of each node, sorted by name in byte order. */
export function sortedChildren(
  nodes: { readonly names: StringColumn; readonly parent: Uint32Array; readonly name: Uint32Array },
  folded: FoldedPosition,
): SortedChildren {
  const { first, children } = childLists(nodes.parent);
  const compare = siblingOrder(nodes.names, nodes.name, folded);
  for (let node = 0; node < nodes.parent.length; node++) {
    const start = first[node]!;
    const end = first[node + 1]!;
    if (end - start > FEW_SIBLINGS) children.subarray(start, end).sort(compare);
    else insertionSort(children, start, end, compare);
  }
  return { first, children };
}

function childLists(parent: Uint32Array): SortedChildren {
  const nodeCount = parent.length;
  const first = new Uint32Array(nodeCount + 1);
  for (let node = 1; node < nodeCount; node++) first[parent[node]! + 1]!++;
  for (let node = 0; node < nodeCount; node++) first[node + 1]! += first[node]!;
  const next = first.slice();
  const children = new Uint32Array(nodeCount - 1);
  for (let node = 1; node < nodeCount; node++) children[next[parent[node]!]!++] = node;
  return { first, children };
}

function insertionSort(values: Uint32Array, start: number, end: number, compare: Order): void {
  for (let next = start + 1; next < end; next++) {
    const value = values[next]!;
    let at = next;
    for (; at > start && compare(values[at - 1]!, value) > 0; at--) values[at] = values[at - 1]!;
    values[at] = value;
  }
}

function siblingOrder(names: StringColumn, name: Uint32Array, folded: FoldedPosition): Order {
  const againstFolded = (index: number): number =>
    folded === "last" ? -1 : compareStrings(names, index, FOLDED_COLUMN, 0);
  return (a, b) => {
    const nameA = name[a]!;
    const nameB = name[b]!;
    if (nameA === nameB) return 0;
    if (nameA === FOLDED) return -againstFolded(nameB);
    return nameB === FOLDED ? againstFolded(nameA) : compareStrings(names, nameA, names, nameB);
  };
}

function compareStrings(a: StringColumn, indexA: number, b: StringColumn, indexB: number): number {
  const endA = a.offsets[indexA + 1]!;
  const endB = b.offsets[indexB + 1]!;
  let i = a.offsets[indexA]!;
  let j = b.offsets[indexB]!;
  for (; i < endA && j < endB; i++, j++) if (a.bytes[i] !== b.bytes[j]) return a.bytes[i]! - b.bytes[j]!;
  return endA - i - (endB - j);
}
