import type { Run } from "@hearth/analysis";

/** Returns the stacks that contain a selected function or, if `isKept` is false, all others. */
export function keepStacks(run: Run, isSelected: (name: string) => boolean, isKept = true): Run {
  const { names, parent, name } = run.tree;
  const selected = names.map(isSelected);
  const contains = new Uint8Array(parent.length);
  const self = new Float64Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    contains[node] = selected[name[node]!] ? 1 : contains[parent[node]!]!;
    if ((contains[node] === 1) === isKept) self[node] = run.tree.self[node]!;
  }
  return { ...run, tree: { ...run.tree, self } };
}
