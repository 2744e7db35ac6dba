import type { WeightedCallTree } from "../weighted-call-tree.ts";
import type { Owner } from "../names/known-code.ts";
import type { OwnCode } from "../names/own-code.ts";
import { buildGraphs } from "./build-graphs.ts";
import { type CallPair, indexFunctions, sumFunctions } from "./function-index.ts";
import type { Graphs } from "./graph.ts";
import type { AnalysisOptions } from "./options.ts";
import { byCallPair, byName, topRows } from "./rows.ts";

/** The JSON form of `hearth.v1.AnalyzeProfileResponse`, which documents the fields. */
export interface ProfileAnalysis extends Graphs {
  readonly total: number;
  readonly functions: readonly FunctionTotal[];
  readonly functionCount: number;
  readonly calls: readonly CallPairTotal[];
  readonly callCount: number;
  readonly selfByOwner: Readonly<Record<Owner, number>>;
  readonly matched: number;
  readonly ownCode: OwnCode;
}

export interface FunctionTotal {
  readonly name: string;
  readonly owner: Owner;
  readonly self: number;
  /** The value of all stacks that contain the function. A recursive stack counts once. */
  readonly total: number;
}

export interface CallPairTotal extends CallPair {
  readonly value: number;
}

/** Computes function totals from the whole tree. Only the graphs depend on the node limit. */
export function analyzeProfile(tree: WeightedCallTree, options: AnalysisOptions = {}): ProfileAnalysis {
  const index = indexFunctions(tree, options);
  const sums = sumFunctions(index, tree.self);
  const functions = tree.names
    .map((name, i) => ({
      name,
      owner: index.owners[i]!,
      self: sums.selfByName[i]!,
      total: sums.totalByName[i]!,
    }))
    .filter(({ name, total }) => total > 0 && index.matches(name))
    .sort(byName);
  const calls = index.pairs
    .map(({ caller, callee, owner }, i) => ({ caller, callee, owner, value: sums.byPair[i]! }))
    .filter(({ caller, callee, value }) => value > 0 && (index.matches(caller) || index.matches(callee)))
    .sort(byCallPair);
  return {
    total: sums.total,
    matched: sums.matched,
    selfByOwner: sums.selfByOwner,
    ownCode: index.ownCode,
    functions: topRows(
      functions,
      options.maxRows,
      (row) => row.self,
      (row) => row.total,
    ),
    functionCount: functions.length,
    calls: topRows(calls, options.maxRows, (row) => row.value),
    callCount: calls.length,
    ...buildGraphs(index, { a: sums }, options),
  };
}
