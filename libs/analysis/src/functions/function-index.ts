import { heap, type Memory } from "@hearth/columns";
import { searchNames } from "@hearth/labels/name-search";
import { PairInterner } from "@hearth/symbols";

import { parseFunctionName } from "../names/function-name.ts";
import { idleFrames } from "../names/idle-frames.ts";
import type { Origin } from "../names/known-code.ts";
import { findOrigins, type CodeOrigins, type OwnCodeHints } from "../names/own-code.ts";
import {
  type WeightedCallTree,
  childLinks,
  type ChildLinks,
  nodeTotals,
  outermostCalls,
} from "../weighted-call-tree.ts";
import { FunctionRoles, ownCallers } from "../names/function-roles.ts";

export interface AnalysisOptions extends OwnCodeHints {
  /** The node limit of each graph. By default, or with 0, all nodes are kept. */
  readonly maxNodes?: number | undefined;
  /** The row limit of each list. By default, or with 0, all rows are kept. */
  readonly maxRows?: number | undefined;
  /** Restricts the lists to the function names that match. See {@link searchNames}. */
  readonly search?: string | undefined;
  /** Restricts the graph to the stacks that start with these names. */
  readonly focus?: readonly string[] | undefined;
  /** The function whose callers and callees are wanted. */
  readonly functionName?: string | undefined;
  readonly omitGraph?: boolean | undefined;
}

/** The last function of the application's own code on a stack, and the function that it called. */
export interface CallPair {
  /** Empty if the stack has no own code, apart from middleware that has passed the request on. */
  readonly caller: string;
  /** Empty if the value was measured in the caller itself. */
  readonly callee: string;
  /** "own" if there is a caller. Otherwise, the origin of the callee, such as a library. */
  readonly owner: Origin;
}

/**
 * Maps the nodes of a tree to functions and call pairs. In a comparison, both sides use the same
 * index.
 */
export interface FunctionIndex extends CodeOrigins, NodeIndex {}

export interface NodeIndex extends CallPairs, Pick<CodeOrigins, "origins" | "parsedNames"> {
  readonly tree: WeightedCallTree;
  readonly links: ChildLinks;
  readonly isOutermost: Uint8Array;
  /** Flags the nodes at or below a search match. Without a search, it is empty. */
  readonly isMatched: Uint8Array;
}

export interface CallPairs {
  readonly pairs: readonly CallPair[];
  /** The index of the call pair that gets each node's self value. */
  readonly pairOf: Uint32Array;
  /** See {@link idleFrames}. An idle stack is listed under that frame, with no caller. */
  readonly idleFrameOf: Uint32Array;
  /** Whether stacks without own code count toward their leaves. See {@link MIN_OWN_SHARE}. */
  readonly usesLeaves: boolean;
}

/** The origins of a tree's names. If `usesLeaves` is missing, the tree's values decide it. */
export interface KnownOrigins extends Pick<CodeOrigins, "origins" | "parsedNames"> {
  readonly usesLeaves?: boolean;
}

/** One profile's values, summed by node, function name and call pair. */
export interface FunctionSums {
  readonly total: number;
  readonly matched: number;
  readonly selfByNode: ArrayLike<number>;
  readonly totalByNode: Float64Array;
  readonly selfByName: Float64Array;
  readonly totalByName: Float64Array;
  readonly byPair: Float64Array;
}

/** Stands for the empty side of a call pair. */
export const NO_NAME = -1;

/**
 * If stacks with own code make up less than this share of the total, the remaining stacks are
 * attributed to their leaf functions. Normally they are attributed to their root functions, but
 * then nearly all of the profile would be listed under a few thread entry points.
 */
const MIN_OWN_SHARE = 0.05;

/**
 * Decides whose code each function is, and which call pair each node's self value counts toward.
 *
 * @param parse - lets a caller with many trees remember the names that it has parsed.
 */
export function indexFunctions(
  tree: WeightedCallTree,
  options: AnalysisOptions,
  parse = parseFunctionName,
): FunctionIndex {
  const found = findOrigins(tree, options, parse);
  return { ...found, ...indexNodes(tree, found, options.search) };
}

/** Like {@link indexFunctions}, if the origins are known. */
export function indexNodes(tree: WeightedCallTree, known: KnownOrigins, search = ""): NodeIndex {
  const links = childLinks(tree.parent);
  return {
    ...callPairs(tree, known),
    origins: known.origins,
    parsedNames: known.parsedNames,
    tree,
    links,
    isOutermost: outermostCalls(tree, links),
    isMatched: search === "" ? new Uint8Array(0) : atOrBelow(tree, searchNames(tree.names, search)),
  };
}

/**
 * Returns a test for the names that match a search, as all do without one. Each name is searched
 * only once, because it can be part of thousands of call pairs.
 */
export function searchIn(names: readonly string[], search = ""): (name: string) => boolean {
  if (search === "") return () => true;
  const isMatch = searchNames(names, search);
  const found = new Set(names.filter((_, index) => isMatch[index]));
  return (name) => found.has(name);
}

/** Sums the self value of each node of `index.tree` by function and by call pair. */
export function sumFunctions(index: NodeIndex, selfByNode: ArrayLike<number>): FunctionSums {
  const { tree, isOutermost, pairOf } = index;
  const totalByNode = nodeTotals(tree.parent, selfByNode);
  const selfByName = new Float64Array(tree.names.length);
  const totalByName = new Float64Array(tree.names.length);
  const byPair = new Float64Array(index.pairs.length);
  for (let node = 1; node < totalByNode.length; node++) {
    selfByName[tree.name[node]!]! += selfByNode[node]!;
    byPair[pairOf[node]!]! += selfByNode[node]!;
    if (isOutermost[node] === 1) totalByName[tree.name[node]!]! += totalByNode[node]!;
  }
  const matched = sumWhere(selfByNode, index.isMatched, 1);
  return { total: totalByNode[0]!, matched, selfByNode, totalByNode, selfByName, totalByName, byPair };
}

function callPairs(tree: WeightedCallTree, known: KnownOrigins): CallPairs {
  const { names } = tree;
  const { origins, parsedNames } = known;
  const roles = new FunctionRoles();
  names.forEach((text, i) => roles.add(text, origins[i]!, parsedNames[i]!));
  const pairs: CallPair[] = [];
  const indexes = new PairInterner(names.length);
  const pair = (caller: number, callee: number): number => {
    const index = indexes.intern(caller - NO_NAME, callee - NO_NAME);
    if (index < pairs.length) return index;
    const origin = caller === NO_NAME ? origins[callee]! : "own";
    return pairs.push({ caller: names[caller] ?? "", callee: names[callee] ?? "", owner: origin }) - 1;
  };
  return { pairs, ...numberPairs(tree, roles, { pair, usesLeaves: known.usesLeaves, memory: heap }) };
}

interface PairNumbering {
  /** Returns the number of the pair of two functions, one of which may be {@link NO_NAME}. */
  readonly pair: (caller: number, callee: number) => number;
  /** See {@link KnownOrigins}. */
  readonly usesLeaves: boolean | undefined;
  readonly memory: Memory;
}

/** Finds the call pair of each node. */
export function numberPairs(
  tree: WeightedCallTree,
  roles: FunctionRoles,
  { pair, memory, ...known }: PairNumbering,
): Omit<CallPairs, "pairs"> {
  const { names, parent, name } = tree;
  const { isOwn, isStart, idleKinds } = roles;
  const count = parent.length;
  const callers = ownCallers(tree, roles, memory);
  const idleFrameOf = idleFrames(tree, idleKinds, memory.uint32(count));
  // Work that a thread pool's loop runs must not be listed under the loop, which counts as idle.
  const startsPair = (above: number): boolean =>
    callers[above] !== 0 || idleFrameOf[above] !== 0 || isStart[name[above]!]!;
  const usesLeaves = known.usesLeaves ?? hasLittleOwnCode(tree, callers);
  const pairOf = memory.uint32(count);
  // Most lookups are for a function by itself, so these bypass the hash table.
  const pairOfCaller = memory.int32(names.length).fill(-1);
  for (let node = 1; node < count; node++) {
    const above = parent[node]!;
    if (isOwn[name[node]!]) {
      const caller = name[callers[node]!]!;
      if (pairOfCaller[caller] === -1) pairOfCaller[caller] = pair(caller, NO_NAME);
      pairOf[node] = pairOfCaller[caller]!;
    } else if (above === 0 || (callers[node] === 0 && (usesLeaves || startsPair(above))))
      pairOf[node] = pair(NO_NAME, name[node]!);
    else pairOf[node] = isOwn[name[above]!] ? pair(name[callers[above]!]!, name[node]!) : pairOf[above]!;
  }
  for (let node = 1; node < count; node++)
    if (idleFrameOf[node] !== 0) pairOf[node] = pair(NO_NAME, name[idleFrameOf[node]!]!);
  return { pairOf, idleFrameOf, usesLeaves };
}

function hasLittleOwnCode(tree: WeightedCallTree, callers: Uint32Array): boolean {
  const belowOwn = new Uint8Array(callers.length).map((_, node) => Number(callers[node] !== 0));
  const ownValue = sumWhere(tree.self, belowOwn, 1);
  return ownValue < MIN_OWN_SHARE * (ownValue + sumWhere(tree.self, belowOwn, 0));
}

/** Flags the nodes whose stack contains a selected name. */
function atOrBelow({ parent, name }: WeightedCallTree, isSelected: readonly boolean[]): Uint8Array {
  const flags = new Uint8Array(parent.length);
  for (let node = 1; node < flags.length; node++)
    flags[node] = isSelected[name[node]!] ? 1 : flags[parent[node]!]!;
  return flags;
}

function sumWhere(values: ArrayLike<number>, flags: Uint8Array, flag: 0 | 1): number {
  let sum = 0;
  for (let node = 1; node < flags.length; node++) if (flags[node] === flag) sum += values[node]!;
  return sum;
}
