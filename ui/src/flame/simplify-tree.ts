/*
 * Most frames of a real flame graph have nearly the same width as one callee. The layout draws a
 * chain of such frames as one bar, so that the frames that branch or have self time stand out.
 */
import { idleFrames, libraryOf, parseFunctionName } from "@hearth/analysis";
import { describeIdle } from "@hearth/reports/text/idle";

import {
  childrenOf,
  frameTree,
  isOther,
  nameOf,
  ROOT,
  valuesOf,
  weightOf,
  type FrameTree,
  type Values,
} from "./frame-tree.ts";

/**
 * A frame can be folded (share a bar with a callee) if that callee has at least this share of its
 * width.
 */
const MIN_PASSED_SHARE = 0.9;

/**
 * Returns the same tree with {@link FrameTree.isFoldable} set. The layout needs the frames of a
 * chain next to each other, so the callee that continues a chain comes before its siblings.
 */
export function withChains(tree: FrameTree): FrameTree {
  const { parent } = tree;
  const nextOf = chainLinks(tree);
  const order: number[] = [];
  const position = new Uint32Array(parent.length);
  const waiting = [ROOT];
  for (let frame = waiting.pop(); frame !== undefined; frame = waiting.pop()) {
    position[frame] = order.push(frame) - 1;
    for (const child of childrenOf(tree, frame).reverse()) if (child !== nextOf[frame]) waiting.push(child);
    if (nextOf[frame] !== ROOT) waiting.push(nextOf[frame]!);
  }
  const reordered = frameTree({
    names: tree.names,
    owners: tree.owners,
    name: order.map((frame) => tree.name[frame]!),
    parent: order.map((frame) => position[parent[frame]!]!),
    self: order.map((frame) => (tree.baseline ?? tree).self[frame]!),
    selfB: tree.baseline ? order.map((frame) => tree.self[frame]!) : [],
  });
  const isFoldable = order.map((frame) => nextOf[frame] !== ROOT);
  const packages: string[] = [];
  const packageAt = (frame: number): string => (packages[tree.name[frame]!] ??= packageOf(tree, frame));
  const entersPackage = order.map(
    (frame, i) => isFoldable[i]! && packageAt(frame) !== packageAt(parent[frame]!),
  );
  return { ...reordered, isFoldable, entersPackage };
}

/**
 * Gives the value 0 to stacks in which threads wait for work, so that busy stacks fill the graph.
 *
 * @param isKept - tests for the name indexes that must stay visible, even in an idle stack.
 * @returns the same tree and an empty note if nothing is set aside.
 */
export function withoutIdle(
  tree: FrameTree,
  isKept: (nameIndex: number) => boolean,
): { tree: FrameTree; note: string } {
  const { parent, self, baseline } = tree;
  const idleFrameOf = idleFrames(tree);
  const isBelowKept = new Uint8Array(parent.length);
  const frames = [];
  for (let frame = 1; frame < parent.length; frame++) {
    isBelowKept[frame] = isKept(tree.name[frame]!) ? 1 : isBelowKept[parent[frame]!]!;
    if (isBelowKept[frame] === 1) idleFrameOf[frame] = 0;
    if (idleFrameOf[frame] === 0) continue;
    frames.push({
      name: nameOf(tree, idleFrameOf[frame]!),
      value: self[frame]! + (baseline?.self[frame] ?? 0),
    });
  }
  const note = describeIdle(frames, weightOf(tree, ROOT));
  if (note === "") return { tree, note };
  const busy = (values: Values): Values =>
    valuesOf(
      parent,
      values.self.map((value, frame) => (idleFrameOf[frame] === 0 ? value : 0)),
    );
  return { tree: { ...tree, ...busy(tree), baseline: baseline && busy(baseline) }, note };
}

/** All own code is one package, and so are the standard library and the runtime together. */
function packageOf(tree: FrameTree, frame: number): string {
  const owner = tree.owners[tree.name[frame]!]!;
  if (owner === "library") return libraryOf(parseFunctionName(nameOf(tree, frame)), owner) || owner;
  return owner === "own" ? owner : "";
}

/** Returns the callee that continues each frame's chain, or the root if the frame needs a bar. */
function chainLinks(tree: FrameTree): Uint32Array {
  const nextOf = new Uint32Array(tree.parent.length);
  const ownWeightBelow = new Float64Array(nextOf.length);
  for (let frame = nextOf.length - 1; frame > ROOT; frame--) {
    const [above, weight] = [tree.parent[frame]!, weightOf(tree, frame)];
    const isOwn = tree.owners[tree.name[frame]!] === "own";
    // The deepest function of the user's own code is the one to change, so it is never folded.
    if (isOwn && ownWeightBelow[frame]! < weight / 2) nextOf[frame] = ROOT;
    ownWeightBelow[above]! += isOwn ? weight : ownWeightBelow[frame]!;
    if (above !== ROOT && !isOther(tree, frame) && weight >= MIN_PASSED_SHARE * weightOf(tree, above))
      nextOf[above] = frame;
  }
  return nextOf;
}
