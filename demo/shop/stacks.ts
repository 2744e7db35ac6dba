import { readFileSync } from "node:fs";
import { join } from "node:path";

import { callNode, parseCallTree, SELF, type CallNode } from "./call-tree.ts";
import { jitter, noise } from "./noise.ts";
import type { Service } from "./services.ts";

export interface Stack {
  /** Function names, leaf first as in pprof. */
  readonly names: readonly string[];
  /** The stack trace's share of the CPU time of the old release. These shares add up to 1. */
  readonly oldShare: number;
  /**
   * The stack trace's CPU time in the new release, as a fraction of the old release's total. If the
   * new release is slower, these fractions add up to more than 1.
   */
  readonly newShare: number;
}

/** Lists all stack traces of a service in depth-first order. */
export function stacksOf(service: Service): Stack[] {
  const file = readFileSync(join(import.meta.dirname, "call-trees", `${service.language}.txt`), "utf8");
  const leaves = parseCallTree(file, "leaves");
  const roots = parseCallTree(file, service.name).map((root) => withLeaves(root, leaves));
  return flatten(roots, { names: [], oldShare: 1, newShare: 1 });
}

/** Adds a few runtime functions below each leaf, to make the tree as ragged as a real one. */
function withLeaves(node: CallNode, leaves: readonly CallNode[]): CallNode {
  if (node.callees.length > 0)
    return { ...node, callees: node.callees.map((callee) => withLeaves(callee, leaves)) };
  const chosen = leaves.filter((leaf) => noise(node.name, leaf.name) < 0.25);
  return { ...node, callees: [callNode(SELF, 6), ...chosen] };
}

function flatten(nodes: readonly CallNode[], caller: Stack): Stack[] {
  const variation = (node: CallNode): number => jitter(0.2, node.name, caller.names.length);
  const total = nodes.reduce((sum, node) => sum + node.oldWeight * variation(node), 0);
  return nodes.flatMap((node) => {
    const part = (fraction: number): Stack => ({
      names: node.name === SELF ? caller.names : [node.name, ...caller.names],
      oldShare: (fraction * caller.oldShare * node.oldWeight * variation(node)) / total,
      newShare: (fraction * caller.newShare * node.newWeight * variation(node)) / total,
    });
    if (node.name === SELF || node.callees.length === 0) return [part(1)];
    const self = (node.callees.length === 1 ? 0.008 : 0.04) * jitter(0.75, node.name);
    return [part(self), ...flatten(node.callees, part(1 - self))];
  });
}
