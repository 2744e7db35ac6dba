import { identifyWeightedTree, type WeightedCallTree } from "../src/index.ts";
import { CallTreeBuilder } from "./call-tree-builder.ts";

/** Maps each stack to its value. Frames are separated by `;`, and are a name or `name@@file`. */
export type Stacks = Readonly<Record<string, number>>;

export function treeOf(stacks: Stacks): WeightedCallTree {
  const builder = new CallTreeBuilder();
  for (const [stack, value] of Object.entries(stacks)) builder.addStack(stack.split(";"), value);
  const tree = builder.build();
  const parts = tree.names.map((frame) => frame.split("@@"));
  return identifyWeightedTree({
    ...tree,
    names: parts.map(([name]) => name!),
    files: parts.map(([, file]) => file ?? ""),
  });
}
