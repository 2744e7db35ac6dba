import { compareText } from "../compare-text.ts";
import type { Estimate } from "../estimate.ts";
import type { Origin } from "../names/known-code.ts";
import type { OwnCode } from "../names/own-code.ts";
import type { WeightedCallTree } from "../weighted-call-tree.ts";
import { buildGraphs, type Graphs } from "./build-graphs.ts";
import {
  type AnalysisOptions,
  type CallPair,
  indexFunctions,
  searchIn,
  sumFunctions,
} from "./function-index.ts";
import {
  type CallPairTotal,
  type FunctionTotal,
  type FunctionTotals,
  type LibraryTotal,
  selfByOrigin,
  totalsOf,
} from "./function-totals.ts";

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

/**
 * Sorts rows by `primary`, largest first, and limits their number. Half of a limited list is chosen
 * by `secondary`, so that a client can also sort by that column. Ties keep the order of `rows`.
 */
export function topRows<Row>(
  rows: readonly Row[],
  maxRows: number | undefined,
  primary: (row: Row) => number,
  secondary: (row: Row) => number = primary,
): Row[] {
  const sorted = rows.toSorted((a, b) => primary(b) - primary(a));
  if (!maxRows || maxRows < 0 || rows.length <= maxRows) return sorted;
  const half = Math.ceil(maxRows / 2);
  const rest = sorted.slice(half).sort((a, b) => secondary(b) - secondary(a));
  return [...sorted.slice(0, half), ...topRows(rest.slice(0, maxRows - half), 0, primary)];
}

export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return compareText(a.name, b.name);
}

export function byCallPair(a: CallPair, b: CallPair): number {
  return compareText(a.caller, b.caller) || compareText(a.callee, b.callee);
}
