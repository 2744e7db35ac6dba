/*
 * A framework calls the application through dozens of frames, and does a little work of its own at
 * most of them. To fold such a path into one bar, the layout needs its frames next to each other.
 * So we move the callee that leads to the most own code to the front of its siblings.
 */
import { childrenOf, frameTree, type FrameTree, ROOT, weightOf } from "./frame-tree.ts";

/**
 * Below own code, a path is folded only if this share of it returns to own code. Otherwise, a
 * library that rarely calls back, such as a serializer that calls getters, would lose its shape.
 */
const MIN_CALLBACK_SHARE = 0.2;

/** Returns the same tree in the order described above, with {@link FrameTree.leadsOn} set. */
export function withFrameworkPaths(tree: FrameTree): FrameTree {
  const { parent } = tree;
  const isOwn = (frame: number): boolean => tree.owners[tree.name[frame]!] === "own";
  const ownWeight = new Float64Array(parent.length);
  for (let frame = parent.length - 1; frame > ROOT; frame--) {
    if (isOwn(frame)) ownWeight[frame] = weightOf(tree, frame);
    ownWeight[parent[frame]!]! += ownWeight[frame]!;
  }
  const order: number[] = [];
  const position = new Uint32Array(parent.length);
  const leadsOn = new Uint8Array(parent.length);
  const isBelowOwn = new Uint8Array(parent.length);
  const waiting = [ROOT];
  for (let frame = waiting.pop(); frame !== undefined; frame = waiting.pop()) {
    position[frame] = order.push(frame) - 1;
    isBelowOwn[frame] = isOwn(frame) ? 1 : isBelowOwn[parent[frame]!]!;
    const children = childrenOf(tree, frame);
    const next = children.reduce((a, b) => (ownWeight[b]! > ownWeight[a]! ? b : a), children[0] ?? ROOT);
    const minWeight = isBelowOwn[frame] === 1 ? MIN_CALLBACK_SHARE * weightOf(tree, frame) : 0;
    const leads = frame !== ROOT && next !== ROOT && !isOwn(frame) && ownWeight[next]! > minWeight;
    for (const child of children.reverse()) if (!leads || child !== next) waiting.push(child);
    if (leads) waiting.push(next);
    if (leads && !isOwn(next)) leadsOn[order.length] = 1;
  }
  const reordered = frameTree({
    names: tree.names,
    owners: tree.owners,
    name: order.map((frame) => tree.name[frame]!),
    parent: order.map((frame) => position[parent[frame]!]!),
    self: order.map((frame) => (tree.baseline ?? tree).self[frame]!),
    selfB: tree.baseline ? order.map((frame) => tree.self[frame]!) : [],
  });
  return { ...reordered, leadsOn };
}
