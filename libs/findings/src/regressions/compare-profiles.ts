import {
  type Coverage,
  levelOf,
  type Cell,
  type LineTree,
  sumCells,
  selfByFunctionNode,
  type Owner,
  type OwnCode,
  buildGraphs,
  type CallPair,
  type FunctionIndex,
  type FunctionSums,
  sumFunctions,
  type Graphs,
  type AnalysisOptions,
  byCallPair,
  byName,
  topRows,
} from "@hearth/analysis";

import { attribute } from "./attribution.ts";
import { mapSides, type Sides } from "./cell-table.ts";
import { type FindingOptions, findingOf } from "./compare-cells.ts";
import type { Finding } from "./finding.ts";
import { measure } from "./measure.ts";
import { NO_ROW_CHANGES, type RowChange, type RowChanges, rowChangesOf } from "./row-changes.ts";

/** Two profiles that share one call tree. Each side has its own cells. */
export interface ComparedProfiles {
  readonly tree: LineTree;
  readonly a: Coverage & { readonly cells: readonly Cell[] };
  readonly b: Coverage & { readonly cells: readonly Cell[] };
  readonly isGauge: boolean;
  /** If the cells are a sample, the starts of all time buckets in which each side has profiles. */
  readonly sampledBucketsMs?: Sides<readonly number[]>;
}

/**
 * How side B is scaled before it is compared with side A: to the same amount of work ("work"), to
 * the same length of time ("rate"), or to the same total ("share").
 */
export type Normalization = "work" | "rate" | "share";

/** The JSON form of `hearth.v1.CompareProfilesResponse`, which documents the fields. */
export interface Comparison extends Graphs, ComparedLists, OverallChange {
  readonly a: ComparedSide;
  readonly b: ComparedSide;
  readonly ownCode: OwnCode;
}

interface OverallChange {
  /** Multiply a value of B by one of these factors to compare it with a value of A. */
  readonly scales: Readonly<Record<Normalization, number>>;
  readonly totalChange: number;
  readonly loadChange: number;
  readonly sameWorkChange: number;
  readonly unchangedShare: number;
  /** Absent if a side is empty. */
  readonly finding?: Finding;
}

/** The part of a comparison that a sample of the profiles can supply. */
export interface ComparisonStatistics {
  readonly overall: OverallChange;
  /** Tests the rows, which takes several passes over the cells. */
  readonly testRows: () => RowChanges;
  readonly index: FunctionIndex;
  readonly sums: Sides<FunctionSums>;
}

type ComparisonOptions = AnalysisOptions & Pick<FindingOptions, "profileTypeId" | "version">;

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

export interface ComparedFunction extends RowChange {
  readonly name: string;
  readonly owner: Owner;
  readonly selfA: number;
  readonly selfB: number;
  readonly totalA: number;
  readonly totalB: number;
}

export interface ComparedCallPair extends CallPair, RowChange {
  readonly a: number;
  readonly b: number;
}

/**
 * Compares two profiles, and splits their difference into two parts: the change in load, and the
 * change in what the same work costs.
 */
export function compareProfiles(sides: ComparedProfiles, options: ComparisonOptions): Comparison {
  const { overall, testRows, index, sums } = compareStatistics(sides, options);
  return {
    ...mapSides(sums, (side, key) => sideOf(side, sides[key], sides.isGauge)),
    ...overall,
    ownCode: index.ownCode,
    ...listsOf(index, sums, testRows(), options),
    ...buildGraphs(index, sums, options),
  };
}

/** Like {@link compareProfiles}, without the lists and graphs. */
export function compareStatistics(sides: ComparedProfiles, options: ComparisonOptions): ComparisonStatistics {
  const { tree, isGauge, sampledBucketsMs } = sides;
  const cells = mapSides(sides, (side) => side.cells);
  const attribution = attribute(tree, [...cells.a, ...cells.b], options, cells.a);
  const { functions, index } = attribution;
  const sums = mapSides(cells, (side) =>
    sumFunctions(index, selfByFunctionNode(functions, sumCells(tree, side))),
  );
  const { a, b } = mapSides(sums, (side, key) => sideOf(side, sides[key], isGauge));
  const hasBothSides = a.total > 0 && b.total > 0;
  const share = hasBothSides ? a.total / b.total : 1;
  const rate = a.level > 0 && b.level > 0 ? (share * b.level) / a.level : 1;
  const totalChange = rate / share - 1;
  const measurement = hasBothSides ? measure(attribution, cells, totalChange, sampledBucketsMs) : undefined;
  const finding =
    measurement && findingOf(measurement, { ...cells, tree, isGauge }, { ...options, totalChange });
  const loadChange = finding?.loadChange ?? 0;
  const overall = {
    scales: { work: rate / (1 + loadChange), rate, share },
    totalChange,
    loadChange,
    sameWorkChange: isGauge ? totalChange : (finding?.change ?? 0),
    unchangedShare: measurement?.tests.unchangedShare ?? 0,
    ...(finding && { finding: { ...finding, ...(sampledBucketsMs && { isSampled: true }) } }),
  };
  const testRows = () => (measurement ? rowChangesOf(measurement, sums, isGauge) : NO_ROW_CHANGES);
  return { overall, testRows, index, sums };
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
  changes: RowChanges,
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
      ...changes.ofFunction(
        name,
        mapSides(sums, (side) => side.totalByName[i]!),
      ),
    }))
    .filter(({ name, totalA, totalB }) => totalA + totalB > 0 && matches(name))
    .sort(byName);
  const calls = pairs
    .map(({ caller, callee, owner }, i) => {
      const [a, b] = [sums.a.byPair[i]!, sums.b.byPair[i]!];
      return { caller, callee, owner, a, b, ...changes.ofPair({ caller, callee }, { a, b }) };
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
