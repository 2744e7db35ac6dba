/*
 * Each stack counts toward one *unit*, and toward one *part* of that unit. The unit is the deepest
 * own function, and its parts are the call pairs. A stack without own code counts toward its
 * deepest library, whose parts are functions. The remaining stacks, such as those of the garbage
 * collector, count toward the runtime. `regroup.ts` adds units for changes that these would hide.
 */
import {
  type Cell,
  type LineTree,
  sumCells,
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
  readonly parts: readonly Part[];
  /** The part of each node of `lines`. */
  readonly partOf: Int32Array;
  readonly unitCount: number;
  /** The units that consist of a function with all its callees, and the call that leads to each. */
  readonly groups: ReadonlyMap<number, CallNames>;
}

/** A call, as two indexes into the names of the function tree. Caller 0 is the root. */
export interface CallNames {
  readonly caller: number;
  readonly callee: number;
}

export interface Part {
  readonly unit: number;
  /** The function, as an index into the names of `functions`. */
  readonly name: number;
  /** The function outside the own code that an own function called, or an empty string. */
  readonly callee: string;
}

/** The unit of the runtime, and also its only part. It doesn't grow in step with the load. */
export const RUNTIME = 0;

/**
 * Decides once, for all cells, what the own code is and what each stack counts toward.
 *
 * @param olderCells - those of the cells that form side A, if there are two sides.
 */
export function attribute(
  lines: LineTree,
  cells: readonly Cell[],
  options: AnalysisOptions,
  olderCells?: readonly Cell[],
): Attribution {
  const functions = identifyFunctions(lines, oldestAndNewest(lines, cells, olderCells));
  const self = selfByFunctionNode(functions, sumCells(lines, cells));
  const baseline = olderCells && selfByFunctionNode(functions, sumCells(lines, olderCells));
  const index = indexFunctions({ ...functions, self, baseline }, options);
  const nameIndexes = new Map(functions.names.map((name, i) => [name, i]));
  const libraries = deepestLibraries(index);
  const isAttributed = (node: number): boolean =>
    libraries[node] !== 0 || (node > 0 && index.pairs[index.pairOf[node]!]!.caller !== "");
  const attributed = self.reduce((total, value, node) => (isAttributed(node) ? total + value : total), 0);
  const usesLeaves = attributed < MIN_ATTRIBUTED_SHARE * self.reduce((total, value) => total + value, 0);

  const parts: Part[] = [{ unit: RUNTIME, name: 0, callee: "" }];
  const units = new Map<string, number>();
  const addPart = (unitKey: string, name: number, callee: string): number => {
    if (!units.has(unitKey)) units.set(unitKey, units.size + 1);
    return parts.push({ unit: units.get(unitKey)!, name, callee }) - 1;
  };
  const partOfPair = new Int32Array(index.pairs.length);
  const partOfForeign = new Int32Array(functions.names.length);
  const partOfNode = (node: number): number => {
    const pair = index.pairOf[node]!;
    const { caller, callee } = index.pairs[pair]!;
    if (caller !== "") return (partOfPair[pair] ||= addPart(caller, nameIndexes.get(caller)!, callee));
    if (!usesLeaves && libraries[node] === 0) return RUNTIME;
    const name = functions.name[usesLeaves ? node : libraries[node]!]!;
    return (partOfForeign[name] ||= addPart(
      usesLeaves ? functions.names[name]! : libraryOf(functions, name),
      name,
      "",
    ));
  };
  const partOf = new Int32Array(functions.nodeOf).map((node) => (node === 0 ? RUNTIME : partOfNode(node)));
  return { lines, functions, index, parts, partOf, unitCount: units.size + 1, groups: new Map() };
}

/** Returns the value of each part, summed over the cells. */
export function sumParts({ parts, partOf }: Attribution, cells: readonly Cell[]): Float64Array {
  const sums = new Float64Array(parts.length);
  for (const { nodes, values } of cells)
    for (let i = 0; i < nodes.length; i++) sums[partOf[nodes[i]!]!]! += values[i]!;
  return sums;
}

export function sumUnits({ parts, unitCount }: Attribution, byPart: Float64Array): Float64Array {
  const sums = new Float64Array(unitCount);
  for (const [part, { unit }] of parts.entries()) sums[unit]! += byPart[part]!;
  return sums;
}

/** Returns the unit of each node of the function tree. */
export function unitsByFunctionNode({ functions, parts, partOf }: Attribution): Uint32Array {
  const units = new Uint32Array(functions.parent.length);
  for (let node = 1; node < partOf.length; node++)
    units[functions.nodeOf[node]!] = parts[partOf[node]!]!.unit;
  return units;
}

/** Tells whether a function is own code or in a library, so that a release can have changed it. */
export function isShipped({ index }: Attribution, name: number): boolean {
  return name !== 0 && (index.owners[name] === "own" || index.owners[name] === "library");
}

/** Returns, for each node, the deepest node of its stack that is in a library, or 0. */
function deepestLibraries({ tree: { parent, name }, owners }: FunctionIndex): Uint32Array {
  const deepest = new Uint32Array(parent.length);
  for (let node = 1; node < deepest.length; node++)
    deepest[node] = owners[name[node]!] === "library" ? node : deepest[parent[node]!]!;
  return deepest;
}

function libraryOf({ names, files }: FunctionTree, name: number): string {
  return `library ${parseFunctionName(names[name]!, files[name]).package}`;
}
