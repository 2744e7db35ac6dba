/*
 * A slow function makes all its callers look slow too. To blame only one place, we count each stack
 * toward exactly one *cost center*, and toward one *cost item* of that cost center.
 *
 * The cost center is the deepest own function (one in the application's own code), and its cost
 * items are the call pairs: that function with each function outside the own code that it calls. A
 * stack without own code counts toward its deepest library, whose cost items are functions. The
 * remaining stacks, such as those of the garbage collector, count toward the runtime. `subtrees.ts`
 * adds cost centers for changes that this division would hide.
 */
import {
  type Aggregate,
  type LineTree,
  sumAggregates,
  type FunctionIndex,
  indexFunctions,
  type AnalysisOptions,
  parseFunctionName,
  type FunctionTree,
  identifyFunctions,
  oldestAndNewest,
  selfByFunctionNode,
} from "@hearth/analysis";
import { MIN_ATTRIBUTED_SHARE } from "../thresholds.ts";

export interface Attribution {
  readonly lines: LineTree;
  readonly functions: FunctionTree;
  readonly index: FunctionIndex;
  readonly costItems: readonly CostItem[];
  /** The cost item of each node of `lines`. */
  readonly costItemOf: Int32Array;
  readonly centerCount: number;
  /** The cost centers that are a function with all its callees, and the call that leads to each. */
  readonly subtrees: ReadonlyMap<number, CallNames>;
}

/** A call, as two indexes into the names of the function tree. Caller 0 is the root. */
export interface CallNames {
  readonly caller: number;
  readonly callee: number;
}

export interface CostItem {
  readonly costCenter: number;
  /** The function, as an index into the names of `functions`. */
  readonly name: number;
  /** The function outside the own code that an own function called, or an empty string. */
  readonly callee: string;
}

/** The runtime's cost center, and its only cost item. It doesn't grow in step with the load. */
export const RUNTIME = 0;

/**
 * Decides once, for all aggregates (sums of profiles by instance group and time), what the own code
 * is and what each stack counts toward.
 *
 * @param olderAggregates - those of the aggregates that form the older side, in a comparison.
 */
export function attribute(
  lines: LineTree,
  aggregates: readonly Aggregate[],
  options: AnalysisOptions,
  olderAggregates?: readonly Aggregate[],
): Attribution {
  const functions = identifyFunctions(lines, oldestAndNewest(lines, aggregates, olderAggregates));
  const self = selfByFunctionNode(functions, sumAggregates(lines, aggregates));
  const index = indexFunctions({ ...functions, self }, options);
  const nameIndexes = new Map(functions.names.map((name, i) => [name, i]));
  const libraries = deepestLibraries(index);
  const isAttributed = (node: number): boolean =>
    libraries[node] !== 0 || (node > 0 && index.pairs[index.pairOf[node]!]!.caller !== "");
  const attributed = self.reduce((total, value, node) => (isAttributed(node) ? total + value : total), 0);
  const usesLeaves = attributed < MIN_ATTRIBUTED_SHARE * self.reduce((total, value) => total + value, 0);

  const costItems: CostItem[] = [{ costCenter: RUNTIME, name: 0, callee: "" }];
  const costCenters = new Map<string, number>();
  const addCostItem = (costCenterKey: string, name: number, callee: string): number => {
    if (!costCenters.has(costCenterKey)) costCenters.set(costCenterKey, costCenters.size + 1);
    return costItems.push({ costCenter: costCenters.get(costCenterKey)!, name, callee }) - 1;
  };
  const itemOfPair = new Int32Array(index.pairs.length);
  const itemOfForeign = new Int32Array(functions.names.length);
  const itemOfNode = (node: number): number => {
    const pair = index.pairOf[node]!;
    const { caller, callee } = index.pairs[pair]!;
    if (caller !== "") return (itemOfPair[pair] ||= addCostItem(caller, nameIndexes.get(caller)!, callee));
    if (!usesLeaves && libraries[node] === 0) return RUNTIME;
    const name = functions.name[usesLeaves ? node : libraries[node]!]!;
    return (itemOfForeign[name] ||= addCostItem(
      usesLeaves ? functions.names[name]! : libraryOf(functions, name),
      name,
      "",
    ));
  };
  const costItemOf = new Int32Array(functions.nodeOf).map((node) =>
    node === 0 ? RUNTIME : itemOfNode(node),
  );
  return {
    lines,
    functions,
    index,
    costItems,
    costItemOf,
    centerCount: costCenters.size + 1,
    subtrees: new Map(),
  };
}

/** Returns the value of each cost item, summed over the aggregates. */
export function sumCostItems(
  { costItems, costItemOf }: Attribution,
  aggregates: readonly Aggregate[],
): Float64Array {
  const sums = new Float64Array(costItems.length);
  for (const { nodes, values } of aggregates)
    for (let i = 0; i < nodes.length; i++) sums[costItemOf[nodes[i]!]!]! += values[i]!;
  return sums;
}

export function sumCostCenters({ costItems, centerCount }: Attribution, byItem: Float64Array): Float64Array {
  const sums = new Float64Array(centerCount);
  for (const [costItem, { costCenter }] of costItems.entries()) sums[costCenter]! += byItem[costItem]!;
  return sums;
}

/** Returns the cost center of each node of the function tree. */
export function costCentersByNode({ functions, costItems, costItemOf }: Attribution): Uint32Array {
  const costCenters = new Uint32Array(functions.parent.length);
  for (let node = 1; node < costItemOf.length; node++)
    costCenters[functions.nodeOf[node]!] = costItems[costItemOf[node]!]!.costCenter;
  return costCenters;
}

/** Tells whether a function is own code or in a library, so that a release can have changed it. */
export function isOwnOrLibrary({ index }: Attribution, name: number): boolean {
  return name !== 0 && (index.origins[name] === "own" || index.origins[name] === "library");
}

/** Returns, for each node, the deepest node of its stack that is in a library, or 0. */
function deepestLibraries({ tree: { parent, name }, origins }: FunctionIndex): Uint32Array {
  const deepest = new Uint32Array(parent.length);
  for (let node = 1; node < deepest.length; node++)
    deepest[node] = origins[name[node]!] === "library" ? node : deepest[parent[node]!]!;
  return deepest;
}

function libraryOf({ names, files }: FunctionTree, name: number): string {
  return `library ${parseFunctionName(names[name]!, files[name]).package}`;
}
