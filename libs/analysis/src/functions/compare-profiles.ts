import { type Coverage, levelOf } from "../usage/usage.ts";

import { type Cell, type LineTree, sumCells } from "../cells/cell-profile.ts";
import { identifyFunctions, selfByFunctionNode } from "../names/identify-functions.ts";
import type { Owner } from "../names/known-code.ts";
import type { OwnCode } from "../names/own-code.ts";
import { buildGraphs } from "./build-graphs.ts";
import { estimateLoad } from "./estimate-load.ts";
import {
  type CallPair,
  type FunctionIndex,
  type FunctionSums,
  indexFunctions,
  sumFunctions,
} from "./function-index.ts";
import type { Graphs } from "./graph.ts";
import type { AnalysisOptions } from "./options.ts";
import { byCallPair, byName, topRows } from "./rows.ts";

/** Two profiles that share one call tree. Each side has its own cells. */
export interface ComparedCells {
  readonly tree: LineTree;
  readonly a: Coverage & { readonly cells: readonly Cell[] };
  readonly b: Coverage & { readonly cells: readonly Cell[] };
  readonly isGauge: boolean;
}

/**
 * How side B is scaled before it is compared with side A: to the same amount of work ("work"), to
 * the same length of time ("rate"), or to the same total ("share").
 */
export type Normalization = "work" | "rate" | "share";

/** The JSON form of `hearth.v1.CompareProfilesResponse`, which documents the fields. */
export interface Comparison extends Graphs, ComparedLists {
  readonly a: ComparedSide;
  readonly b: ComparedSide;
  /** Multiply a value of B by one of these factors to compare it with a value of A. */
  readonly scales: Readonly<Record<Normalization, number>>;
  readonly totalChange: number;
  readonly loadChange: number;
  readonly sameWorkChange: number;
  readonly unchangedShare: number;
  readonly ownCode: OwnCode;
}

interface ComparedLists {
  readonly functions: readonly ComparedFunction[];
  readonly functionCount: number;
  readonly calls: readonly ComparedCallPair[];
  readonly callCount: number;
}

export interface ComparedSide extends Coverage {
  readonly total: number;
  readonly level: number;
  readonly matched: number;
  readonly selfByOwner: Readonly<Record<Owner, number>>;
}

export interface ComparedFunction {
  readonly name: string;
  readonly owner: Owner;
  readonly selfA: number;
  readonly selfB: number;
  readonly totalA: number;
  readonly totalB: number;
  readonly sameWorkChange: number;
}

export interface ComparedCallPair extends CallPair {
  readonly a: number;
  readonly b: number;
  readonly sameWorkChange: number;
}

/**
 * Compares two profiles, and splits their difference into two parts: the change in load, and the
 * change in what the same work costs.
 */
export function compareProfiles(sides: ComparedCells, options: AnalysisOptions = {}): Comparison {
  const tree = identifyFunctions(sides.tree);
  const selfA = selfByFunctionNode(tree, sumCells(sides.tree, sides.a.cells));
  const selfB = selfByFunctionNode(tree, sumCells(sides.tree, sides.b.cells));
  const index = indexFunctions({ ...tree, self: selfA.map((value, node) => value + selfB[node]!) }, options);
  const sums = { a: sumFunctions(index, selfA), b: sumFunctions(index, selfB) };
  const a = sideOf(sums.a, sides.a, sides.isGauge);
  const b = sideOf(sums.b, sides.b, sides.isGauge);
  const load = a.total > 0 && b.total > 0 ? estimateLoad(sums.a, sums.b) : undefined;
  const share = load ? a.total / b.total : 1;
  const work = 1 / (load?.ratio ?? 1);
  const rate = a.level > 0 && b.level > 0 ? (share * b.level) / a.level : 1;
  return {
    a,
    b,
    scales: { work, rate, share },
    totalChange: rate / share - 1,
    loadChange: rate / work - 1,
    sameWorkChange: work / share - 1,
    unchangedShare: load?.unchangedShare ?? 0,
    ownCode: index.ownCode,
    ...listsOf(index, sums, (valueA, valueB) => (load ? (valueB * work - valueA) / a.total : 0), options),
    ...buildGraphs(index, sums, options),
  };
}

function sideOf(
  { total, matched, selfByOwner }: FunctionSums,
  coverage: Coverage,
  isGauge: boolean,
): ComparedSide {
  const { profileCount, coveredMs } = coverage;
  return { total, level: levelOf(total, coverage, isGauge), profileCount, coveredMs, matched, selfByOwner };
}

function listsOf(
  { tree, owners, pairs, matches }: FunctionIndex,
  sums: Record<"a" | "b", FunctionSums>,
  changeOf: (a: number, b: number) => number,
  { maxRows }: AnalysisOptions,
): ComparedLists {
  const functions = tree.names
    .map((name, i) => ({
      name,
      owner: owners[i]!,
      selfA: sums.a.selfByName[i]!,
      selfB: sums.b.selfByName[i]!,
      totalA: sums.a.totalByName[i]!,
      totalB: sums.b.totalByName[i]!,
      sameWorkChange: changeOf(sums.a.totalByName[i]!, sums.b.totalByName[i]!),
    }))
    .filter(({ name, totalA, totalB }) => totalA + totalB > 0 && matches(name))
    .sort(byName);
  const calls = pairs
    .map(({ caller, callee, owner }, i) => {
      const [a, b] = [sums.a.byPair[i]!, sums.b.byPair[i]!];
      return { caller, callee, owner, a, b, sameWorkChange: changeOf(a, b) };
    })
    .filter(({ caller, callee, a, b }) => a + b > 0 && (matches(caller) || matches(callee)))
    .sort(byCallPair);
  const change = (row: { sameWorkChange: number }): number => Math.abs(row.sameWorkChange);
  return {
    functions: topRows(functions, maxRows, change, (row) => row.totalA + row.totalB),
    functionCount: functions.length,
    calls: topRows(calls, maxRows, change, (row) => row.a + row.b),
    callCount: calls.length,
  };
}
