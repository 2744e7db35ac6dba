import { idleFrames } from "@hearth/analysis";
import { describeIdle } from "@hearth/reports/text/idle";

import { type FrameTree, nameOf, ROOT, type Values, valuesOf, weightOf } from "./frame-tree.ts";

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
