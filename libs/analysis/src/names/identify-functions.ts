import type { LineTree } from "../cells/cell-profile.ts";
import { type CallNodes, CallTreeBuilder } from "../weighted-call-tree.ts";
import { functionIdentity } from "./function-identity.ts";

/** A call tree whose names are function identities, together with the tree that it came from. */
export interface FunctionTree extends CallNodes {
  readonly files: readonly string[];
  /** Maps each node of the line tree to its node here. A skipped frame maps to its caller's node. */
  readonly nodeOf: Uint32Array;
}

/** Merges the nodes that differ only in their line, or in the spelling of their function's name. */
export function identifyFunctions(lines: LineTree): FunctionTree {
  const identities = lines.names.map((name, i) => functionIdentity(name, lines.files[i]!));
  const builder = new CallTreeBuilder();
  const nodeOf = new Uint32Array(lines.parent.length);
  for (let node = 1; node < nodeOf.length; node++) {
    const name = lines.name[node]!;
    nodeOf[node] = builder.child(nodeOf[lines.parent[node]!]!, identities[name]!, lines.files[name]);
  }
  const { names, files = [], parent, name } = builder.build();
  return { names, files, parent, name, nodeOf };
}

/** Converts self values from the nodes of the line tree to those of the function tree. */
export function selfByFunctionNode({ parent, nodeOf }: FunctionTree, self: ArrayLike<number>): Float64Array {
  const sums = new Float64Array(parent.length);
  for (let node = 1; node < nodeOf.length; node++) sums[nodeOf[node]!]! += self[node]!;
  sums[0] = 0;
  return sums;
}
