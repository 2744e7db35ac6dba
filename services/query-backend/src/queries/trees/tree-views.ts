/*
 * Each function here turns a partial tree (the call tree of some of the queried datasets) into the
 * trees of one `TreeView` in `query.proto`.
 */
import type { FunctionTree } from "@hearth/analysis";
import type { ExactColumn } from "@hearth/columns";
import { PrefixTree, type StringColumn } from "@hearth/symbols";
import { frameKeys, GrowableSums, type SketchInput, treeTotals } from "@hearth/tree";
import { sumsByNode, type PartialTree } from "./partial-trees.ts";

/** The call tree of some datasets, with normalized function names (see `functionIdentity`). */
export interface PartialFunctionTree extends FunctionTree {
  readonly self: ExactColumn;
}

/** Identifies each frame by its name alone. */
export function nameView({ frames, frame, ...rest }: PartialTree): SketchInput {
  const name = new Uint32Array(frame.length);
  for (let node = 1; node < name.length; node++) name[node] = frames.name[frame[node]!]!;
  return { ...rest, names: frames.strings, name };
}

/** Removes the frames that have only an address. Their values and callees go to their caller. */
export function namedView(partial: PartialTree): SketchInput {
  const { frames, frame, self } = partial;
  const parent = new Uint32Array(frame.length);
  const nodeOf = new Uint32Array(frame.length);
  for (let node = 1; node < frame.length; node++) {
    parent[node] = nodeOf[partial.parent[node]!]!;
    nodeOf[node] = frames.isAddress[frame[node]!] ? parent[node]! : node;
  }
  return { ...nameView(partial), parent, self: sumsByNode(self, nodeOf, nodeOf.length) };
}

/**
 * Identifies each frame by its name and file. The service becomes node 1, the only child of the
 * root, so the indexes of all other nodes rise by one.
 */
export function frameView({ frames, frame, self, ...partial }: PartialTree, service: string): SketchInput {
  const [parent, name] = [new Uint32Array(frame.length + 1), new Uint32Array(frame.length + 1)];
  for (let node = 1; node < frame.length; node++) parent[node + 1] = partial.parent[node]! + 1;
  name.set(frame, 1);
  name[1] = frames.name.length;
  return { names: frameKeys(frames, service), parent, name, self: shifted(self) };
}

/** Keeps the stacks that start with `focus`. */
export function functionView(partial: PartialFunctionTree, focus: readonly string[]): SketchInput {
  const { parent, name } = partial;
  const names = columnOf(partial.names);
  if (focus.length === 0) return { ...partial, names };
  const path = focus.map((text) => partial.names.indexOf(text));
  const matched = new Int32Array(parent.length);
  const nodeOf = new Uint32Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    const above = matched[parent[node]!]!;
    matched[node] = above === path.length || above < 0 ? above : path[above] === name[node] ? above + 1 : -1;
    if (matched[node] === path.length) nodeOf[node] = node;
  }
  return { names, parent, name, self: sumsByNode(partial.self, nodeOf, nodeOf.length) };
}

/** Keeps of each stack the outermost call of a function, and what follows it. */
export function calleeView(
  { names, parent, name, self }: PartialFunctionTree,
  functionName: string,
): SketchInput {
  const wanted = names.indexOf(functionName);
  const nodes = new PrefixTree();
  const nodeOf = new Uint32Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    const above = nodeOf[parent[node]!]!;
    if (above !== 0 || name[node] === wanted) nodeOf[node] = nodes.child(above, name[node]!);
  }
  return treeOf(columnOf(names), nodes, sumsByNode(self, nodeOf, nodes.count));
}

/**
 * Reverses each stack up to the outermost call of a function. The result can be far larger than the
 * partial tree, so it comes in pieces of about `maxNodes`.
 */
export function* callerViews(
  partial: PartialFunctionTree,
  functionName: string,
  maxNodes: number,
): Generator<SketchInput> {
  const { parent, name } = partial;
  const [names, wanted] = [columnOf(partial.names), partial.names.indexOf(functionName)];
  const totals = treeTotals(parent, partial.self);
  const isWithin = new Uint8Array(parent.length);
  let [nodes, sums] = [new PrefixTree(), new GrowableSums()];
  for (let node = 1; node < parent.length; node++) {
    isWithin[node] = isWithin[parent[node]!]!;
    if (isWithin[node] === 1 || name[node] !== wanted) continue;
    isWithin[node] = 1;
    let reversed = 0;
    for (let at = node; at !== 0; at = parent[at]!) reversed = nodes.child(reversed, name[at]!);
    sums.addFrom(reversed, totals, node);
    if (nodes.count < maxNodes) continue;
    yield treeOf(names, nodes, sums.view(nodes.count));
    [nodes, sums] = [new PrefixTree(), new GrowableSums()];
  }
  yield treeOf(names, nodes, sums.view(nodes.count));
}

function treeOf(names: StringColumn, { parent, frame, count }: PrefixTree, self: ExactColumn): SketchInput {
  return { names, parent: parent.subarray(0, count), name: frame.subarray(0, count), self };
}

function columnOf(texts: readonly string[]): StringColumn {
  const offsets = new Uint32Array(texts.length + 1);
  for (const [i, text] of texts.entries()) offsets[i + 1] = offsets[i]! + Buffer.byteLength(text);
  return { bytes: new TextEncoder().encode(texts.join("")), offsets };
}

function shifted({ low, high }: ExactColumn): ExactColumn {
  const [newLow, newHigh] = [new Float64Array(low.length + 1), high && new Float64Array(low.length + 1)];
  newLow.set(low, 1);
  newHigh?.set(high!, 1);
  return { low: newLow, high: newHigh };
}
