import type { Estimate } from "../estimate.ts";
import type { WeightedCallTree } from "../weighted-call-tree.ts";
import type { Origin } from "../names/known-code.ts";
import type { OwnCode } from "../names/own-code.ts";
import { buildGraphs } from "./build-graphs.ts";
import { indexFunctions, searchIn, sumFunctions } from "./function-index.ts";
import {
  type CallPairTotal,
  type FunctionTotal,
  type FunctionTotals,
  selfByOrigin,
  totalsOf,
} from "./function-totals.ts";
import type { Graphs } from "./graph.ts";
import type { LibraryTotal } from "./library-totals.ts";
import type { AnalysisOptions } from "./options.ts";
import { byCallPair, byName, topRows } from "./rows.ts";

/** The JSON form of `hearth.v1.AnalyzeProfileResponse`, which documents the fields. */
export interface ProfileAnalysis extends Graphs {
  readonly total: number;
  readonly functions: readonly FunctionTotal[];
  readonly functionCount: number;
  readonly calls: readonly CallPairTotal[];
  readonly callCount: number;
  readonly libraries: readonly LibraryTotal[];
  readonly libraryCount: number;
  readonly selfByOwner: Readonly<Record<Origin, number>>;
  readonly matched: number;
  readonly ownCode: OwnCode;
  /** The server adds this unless its result is exact. */
  readonly estimate?: Estimate;
}

/** Computes function totals from the whole tree. Only the graphs depend on the node limit. */
export function analyzeProfile(tree: WeightedCallTree, options: AnalysisOptions = {}): ProfileAnalysis {
  const index = indexFunctions(tree, options);
  const sums = sumFunctions(index, tree.self);
  const graphs = buildGraphs(index, { a: sums }, options);
  return { ...analyzeTotals(totalsOf(index, sums), options), ownCode: index.ownCode, ...graphs };
}

/** Searches, sorts and limits the lists of an analysis. */
export function analyzeTotals(
  totals: FunctionTotals,
  options: AnalysisOptions,
): Omit<ProfileAnalysis, "ownCode"> {
  const matches = searchIn(
    [...totals.functions, ...totals.libraries].map(({ name }) => name),
    options.search,
  );
  const functions = totals.functions.filter(({ name }) => matches(name)).sort(byName);
  const calls = totals.calls
    .filter(({ caller, callee }) => matches(caller) || matches(callee))
    .sort(byCallPair);
  const libraries = totals.libraries.filter(({ name }) => matches(name)).sort(byName);
  return {
    total: totals.total,
    matched: totals.matched,
    selfByOwner: selfByOrigin(totals),
    functions: topRows(
      functions,
      options.maxRows,
      (row) => row.self,
      (row) => row.total,
    ),
    functionCount: functions.length,
    calls: topRows(calls, options.maxRows, (row) => row.value),
    callCount: calls.length,
    libraries: topRows(libraries, options.maxRows, (row) => row.value),
    libraryCount: libraries.length,
  };
}
