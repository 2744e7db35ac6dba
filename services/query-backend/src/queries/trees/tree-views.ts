/* Each function here turns a part into the trees of one `TreeView` in `query.proto`. */
import type { FunctionTree } from "@hearth/analysis";
import type { ExactColumn } from "@hearth/columns";
import { PrefixTree, type StringColumn } from "@hearth/symbols";
import { frameKeys, GrowableSums, type SketchPart, treeTotals } from "@hearth/tree";
import { sumsByNode, type TreePart } from "./tree-parts.ts";

/** A part by the identities of its functions. */
export interface FunctionPart extends FunctionTree {
  readonly self: ExactColumn;
}

export function nameView({ frames, frame, ...rest }: TreePart): SketchPart {
  const name = new Uint32Array(frame.length);
  for (let node = 1; node < name.length; node++) name[node] = frames.name[frame[node]!]!;
  return { ...rest, names: frames.strings, name };
}

/** The values and the callees of an address go to its caller. */
export function namedView(part: TreePart): SketchPart {
  const { frames, frame, self } = part;
  const parent = new Uint32Array(frame.length);
  const nodeOf = new Uint32Array(frame.length);
  for (let node = 1; node < frame.length; node++) {
    parent[node] = nodeOf[part.parent[node]!]!;
    nodeOf[node] = frames.isAddress[frame[node]!] ? parent[node]! : node;
  }
  return { ...nameView(part), parent, self: sumsByNode(self, nodeOf, nodeOf.length) };
}

/** The service becomes the only child of the root, so all other nodes move up by one. */
export function frameView({ frames, frame, self, ...part }: TreePart, service: string): SketchPart {
  const [parent, name] = [new Uint32Array(frame.length + 1), new Uint32Array(frame.length + 1)];
  for (let node = 1; node < frame.length; node++) parent[node + 1] = part.parent[node]! + 1;
  name.set(frame, 1);
  name[1] = frames.name.length;
  return { names: frameKeys(frames, service), parent, name, self: shifted(self) };
}

/** Keeps the stacks that start with `focus`. */
export function functionView(part: FunctionPart, focus: readonly string[]): SketchPart {
  const { parent, name } = part;
  const names = columnOf(part.names);
  if (focus.length === 0) return { ...part, names };
  const path = focus.map((text) => part.names.indexOf(text));
  const matched = new Int32Array(parent.length);
  const nodeOf = new Uint32Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    const above = matched[parent[node]!]!;
    matched[node] = above === path.length || above < 0 ? above : path[above] === name[node] ? above + 1 : -1;
    if (matched[node] === path.length) nodeOf[node] = node;
  }
  return { names, parent, name, self: sumsByNode(part.self, nodeOf, nodeOf.length) };
}

/** Keeps of each stack the outermost call of a function, and what follows it. */
export function calleeView({ names, parent, name, self }: FunctionPart, functionName: string): SketchPart {
  const wanted = names.indexOf(functionName);
  const nodes = new PrefixTree();
  const nodeOf = new Uint32Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    const above = nodeOf[parent[node]!]!;
    if (above !== 0 || name[node] === wanted) nodeOf[node] = nodes.child(above, name[node]!);
  }
  return partOf(columnOf(names), nodes, sumsByNode(self, nodeOf, nodes.count));
}

/**
 * Reverses each stack up to the outermost call of a function. The result can be far larger than the
 * part, so it comes in pieces of about `maxNodes`.
 */
export function* callerViews(
  part: FunctionPart,
  functionName: string,
  maxNodes: number,
): Generator<SketchPart> {
  const { parent, name } = part;
  const [names, wanted] = [columnOf(part.names), part.names.indexOf(functionName)];
  const totals = treeTotals(parent, part.self);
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
    yield partOf(names, nodes, sums.view(nodes.count));
    [nodes, sums] = [new PrefixTree(), new GrowableSums()];
  }
  yield partOf(names, nodes, sums.view(nodes.count));
}

function partOf(names: StringColumn, { parent, frame, count }: PrefixTree, self: ExactColumn): SketchPart {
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
