import { heap, type Memory } from "@hearth/columns";
import { PrefixTree } from "@hearth/symbols";

import { type CallNodes, nodeTotals, type WeightedCallTree } from "../weighted-call-tree.ts";
import { functionIdentity, isNamedClosure, isUnnamed } from "./function-identity.ts";
import { upgradedGoNames } from "./go-modules.ts";
import { isSkippedFrame } from "./skipped-frames.ts";
import { likelierFile } from "./source-path.ts";

/** A call tree whose names are identities: normalized names that stay the same across releases. */
export interface FunctionTree extends CallNodes {
  readonly parent: Uint32Array;
  readonly name: Uint32Array;
  /**
   * For each function, the file that most likely defines it. To place a line, use the file of the
   * stored frame instead, since inlined code can come from other files.
   */
  readonly files: readonly string[];
  /**
   * Maps each node of the stored tree to its node here. A skipped frame maps to its caller's node.
   */
  readonly nodeOf: Uint32Array;
}

/** A call tree with names as they are stored. Names may repeat, and so may those of siblings. */
type StoredTree = Pick<CallNodes, "names" | "files" | "parent" | "name">;

/**
 * Merges the nodes that differ only in their line, or in the spelling of their function's name.
 * Skips the frames of {@link isSkippedFrame}, and closures that are called directly by the function
 * that defines them, since a compiler may inline those. Adjacent unnamed frames of a binary become
 * one.
 *
 * @param selves - the self values of two profiles on this tree. With them, the functions of a Go
 *   module whose major version changed get the names that they have in the newer one.
 */
export function identifyFunctions(
  stored: StoredTree,
  selves?: { readonly older: ArrayLike<number>; readonly newer: ArrayLike<number> },
): FunctionTree {
  const frames = stored.names.map((name, i) => identifyFrame(name, stored.files?.[i] ?? ""));
  if (!selves) return identifyNodes(frames, stored);
  const byFrame = (self: ArrayLike<number>): Float64Array => {
    const [totals, sums] = [nodeTotals(stored.parent, self), new Float64Array(frames.length)];
    for (let node = 1; node < totals.length; node++) sums[stored.name[node]!]! += totals[node]!;
    return sums;
  };
  const identities = frames.map(({ identity }) => identity);
  const newNames = upgradedGoNames(identities, {
    older: byFrame(selves.older),
    newer: byFrame(selves.newer),
  });
  return identifyNodes(
    frames.map((frame) => ({ ...frame, identity: newNames.get(frame.identity) ?? frame.identity })),
    stored,
  );
}

/** A stored name and file, with all that {@link identifyFunctions} derives from them. */
export interface IdentifiedFrame {
  readonly name: string;
  readonly file: string;
  readonly identity: string;
  readonly isSkipped: boolean;
  /** Whether the frame is skipped if its caller has the same identity. */
  readonly joinsCaller: boolean;
}

/** Examines one stored name and file, for {@link identifyNodes}. */
export function identifyFrame(name: string, file: string): IdentifiedFrame {
  const identity = functionIdentity(name, file);
  const joinsCaller = isNamedClosure(name) || isUnnamed(identity);
  return { name, file, identity, isSkipped: isSkippedFrame(identity), joinsCaller };
}

/**
 * Like {@link identifyFunctions}, for a caller that remembers the frames of many trees.
 *
 * @param options.mergesSiblings - without it, siblings may have the same name. Sums by function
 *   and by call pair allow for that, and it saves a random access to memory for each node.
 */
export function identifyNodes(
  frames: readonly IdentifiedFrame[],
  stored: Pick<CallNodes, "parent" | "name">,
  { mergesSiblings } = { mergesSiblings: true },
): FunctionTree {
  const table = new IdentityTable();
  const codes = new Uint32Array(frames.map((frame) => table.codeOf(frame)));
  return table.treeOf(stored, codes, { mergesSiblings, memory: heap });
}

/** The code of a frame is the number of its function, followed by these two bits. */
const IS_SKIPPED = 2;
const JOINS_CALLER = 1;

/** Numbers functions. It only grows, so a function has the same number in all of its trees. */
export class IdentityTable {
  readonly #names = [""];
  readonly #files = [""];
  readonly #indexes = new Map([["", 0]]);

  /** Adds the function of a frame, and returns all that {@link treeOf} must know of the frame. */
  codeOf({ identity, file, isSkipped, joinsCaller }: IdentifiedFrame): number {
    let index = this.#indexes.get(identity);
    if (index === undefined) this.#indexes.set(identity, (index = this.#names.push(identity) - 1));
    this.#files[index] = likelierFile(identity, this.#files[index], file);
    return (index << 2) | (isSkipped ? IS_SKIPPED : 0) | (joinsCaller ? JOINS_CALLER : 0);
  }

  /** See {@link identifyNodes}. `codes` has an entry for each frame of `stored`. */
  treeOf(
    stored: Pick<CallNodes, "parent" | "name">,
    codes: Uint32Array,
    { mergesSiblings, memory }: { mergesSiblings: boolean; memory: Memory },
  ): FunctionTree {
    const { length } = stored.parent;
    const [parent, name, nodeOf] = [memory.uint32(length), memory.uint32(length), memory.uint32(length)];
    const count = addNodes(
      stored,
      codes,
      { parent, name, nodeOf },
      mergesSiblings ? new PrefixTree(length) : undefined,
    );
    const nodes = { parent: parent.subarray(0, count), name: name.subarray(0, count), nodeOf };
    return { names: this.#names, files: this.#files, ...nodes };
  }
}

/** Fills the columns of a function tree, and returns its number of nodes. */
function addNodes(
  { parent: callers, name: frames }: Pick<CallNodes, "parent" | "name">,
  codes: Uint32Array,
  { parent, name, nodeOf }: Pick<FunctionTree, "parent" | "name" | "nodeOf">,
  merged: PrefixTree | undefined,
): number {
  let count = 1;
  for (let node = 1, end = nodeOf.length; node < end; node++) {
    const caller = nodeOf[callers[node]!]!;
    const code = codes[frames[node]!]!;
    const identity = code >> 2;
    // The root cannot take over a frame's self value.
    const skips = caller !== 0 && (code & IS_SKIPPED || (code & JOINS_CALLER && name[caller] === identity));
    nodeOf[node] = skips ? caller : (merged?.child(caller, identity) ?? count);
    if (nodeOf[node] !== count) continue;
    parent[count] = caller;
    name[count++] = identity;
  }
  return count;
}

/** Converts self values from the nodes of the stored tree to those of the function tree. */
export function selfByFunctionNode({ parent, nodeOf }: FunctionTree, self: ArrayLike<number>): Float64Array {
  const sums = new Float64Array(parent.length);
  for (let node = 1; node < nodeOf.length; node++) sums[nodeOf[node]!]! += self[node]!;
  sums[0] = 0;
  return sums;
}

/** Applies {@link identifyFunctions} to a tree that has values. */
export function identifyWeightedTree(stored: StoredTree & Pick<WeightedCallTree, "self">): WeightedCallTree {
  const tree = identifyFunctions(stored);
  return { ...tree, self: selfByFunctionNode(tree, stored.self) };
}
