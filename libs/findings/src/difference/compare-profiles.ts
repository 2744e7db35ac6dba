import {
  type Coverage,
  levelOf,
  type Aggregate,
  type LineTree,
  sumAggregates,
  selfByFunctionNode,
  type Origin,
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
  type FunctionTotals,
  searchIn,
  selfByOrigin,
  totalsOf,
} from "@hearth/analysis";
import type { Estimate } from "@hearth/analysis/estimate";

import type { LevelUnit } from "../amounts.ts";
import { blindSpotOf } from "../blind-spot.ts";
import { alignTotals, type Difference, differenceOf, explainDifference, withoutNoise } from "./difference.ts";
import { MIN_CHANGE } from "../thresholds.ts";
import { isCodeChange } from "../verdicts.ts";
import { attribute } from "../regressions/attribution.ts";
import type { Build } from "../regressions/builds.ts";
import { mapSides, sampleValueOf, type Sides, totalOf } from "../regressions/row-table.ts";
import {
  cannotTell,
  findingOf,
  type FindingOptions,
  NOTHING_MEASURED,
} from "../regressions/compare-aggregates.ts";
import { type Finding, pointEstimate, withSummary } from "../regressions/finding.ts";
import { measure } from "../regressions/measure.ts";
import { NO_ROW_CHANGES, type RowChange, type RowChanges, rowChangesOf } from "../regressions/row-changes.ts";

/**
 * Two profiles that share one call tree: the older side A and the newer side B. Each has its own
 * aggregates (profiles summed by labels, instance group and time bucket).
 */
export interface ComparedProfiles {
  readonly tree: LineTree;
  readonly a: ComparedAggregates;
  readonly b: ComparedAggregates;
  readonly isGauge: boolean;
  /**
   * Set if only some profiles were read: the starts of all time buckets in which each side has any.
   */
  readonly sampledBucketsMs?: Sides<readonly number[]>;
  readonly builds?: Sides<Build>;
  /** See `newVersionOf`. */
  readonly newVersion?: string | undefined;
  /** Whether the displayed level of A is scaled to as many instances as B has. */
  readonly isAgainstPeers?: boolean;
}

interface ComparedAggregates extends Coverage {
  /** Whole profiles, for the statistics. */
  readonly aggregates: readonly Aggregate[];
  /** If the time range cuts through profiles, these aggregates have only the amounts within it. */
  readonly weighted?: readonly Aggregate[];
  /**
   * The total and the level (the rate, or a gauge's mean per instance) that the UI shows before any
   * filter by function. It is absent for profiles from files.
   */
  readonly displayed?: { readonly total: number; readonly level: number };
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
  /** The server adds this unless its result is exact. */
  readonly estimate?: Estimate;
  /** The server sets this if a side is a span or trace. */
  readonly levelsAreTotals?: boolean;
}

interface OverallChange {
  readonly difference: Difference;
  /** Multiply a value of B by one of these factors to compare it with a value of A. */
  readonly scales: Readonly<Record<Normalization, number>>;
  readonly totalChange: number;
  readonly loadChange: number;
  readonly sameWorkChange: number;
  readonly unchangedShare: number;
  /** Absent if a side is empty. */
  readonly finding?: Finding;
}

/** The part of a comparison that can be computed from only some of the profiles. */
export interface ComparisonStatistics {
  readonly overall: OverallChange;
  /** Tests each function and call pair for a change, in several passes over the aggregates. */
  readonly testRows: () => RowChanges;
  readonly index: FunctionIndex;
  readonly sums: Sides<FunctionSums>;
  readonly totals: Sides<FunctionTotals>;
}

interface WholeProfiles extends Graphs {
  /** Those of side A, then those of side B. */
  readonly totals: readonly FunctionTotals[];
  readonly ownCode: OwnCode;
}

interface ComparisonOptions extends AnalysisOptions, LevelUnit, Pick<FindingOptions, "version"> {
  /** If both sides run the same code, the finding only states what differs, and blames nothing. */
  readonly isSameCode?: boolean;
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
  readonly selfByOwner: Readonly<Record<Origin, number>>;
}

export interface ComparedFunction extends RowChange {
  readonly name: string;
  readonly owner: Origin;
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
 * Compares two profiles. It states their difference, and then splits that into two parts: the
 * change in load, and the change in what the same work costs.
 *
 * @param whole - the exact sums and graphs, if the aggregates have only some of the profiles.
 */
export function compareProfiles(
  sides: ComparedProfiles,
  options: ComparisonOptions,
  whole?: WholeProfiles,
): Comparison {
  const { overall, testRows, index, sums, totals: both } = compareStatistics(sides, options, whole?.totals);
  const { totals: _, ...rest } = whole ?? {
    totals: [],
    ownCode: index.ownCode,
    ...buildGraphs(index, sums, options),
  };
  return {
    ...mapSides(both, (side, key) => ({
      ...sideOf(side, sides[key], sides.isGauge),
      selfByOwner: selfByOrigin(side),
    })),
    ...overall,
    ...listsOf(both, testRows(), options),
    ...rest,
  };
}

/** Like {@link compareProfiles}, but only measures the difference, without tests or a verdict. */
export function compareAmounts(sides: ComparedProfiles, options: AnalysisOptions): Difference {
  return sumSides(sides, options).difference;
}

/** Like {@link compareProfiles}, without the lists and graphs. */
export function compareStatistics(
  sides: ComparedProfiles,
  options: ComparisonOptions,
  exact?: WholeProfiles["totals"],
): ComparisonStatistics {
  const { tree, isGauge, sampledBucketsMs, builds } = sides;
  const aggregates = mapSides(sides, (side) => side.aggregates);
  const { attribution, sums, totals, measured, difference } = sumSides(sides, options, exact);
  const { a, b } = mapSides(sums, (side, key) => sideOf(side, sides[key], isGauge));
  const hasBothSides = a.total > 0 && b.total > 0;
  const share = hasBothSides ? a.total / b.total : 1;
  const ratioOf = (levels: Sides<number>): number => (levels.a > 0 && levels.b > 0 ? levels.b / levels.a : 1);
  // The verdict is about the code, so time in which a side didn't run must not count for it.
  const profiled = mapSides({ a, b }, (side) =>
    isGauge || options.levelsAreTotals ? side.level : levelOf(side.total, side, false),
  );
  const [displayedRatio, profiledRatio] = [ratioOf({ a: a.level, b: b.level }), ratioOf(profiled)];
  const totalChange = profiledRatio - 1;
  const hasAggregates = hasBothSides && [aggregates.a, aggregates.b].every((side) => totalOf(side) > 0);
  const measurement = hasAggregates
    ? measure(attribution, aggregates, totalChange, sampledBucketsMs)
    : undefined;
  const finding =
    measurement &&
    findingOf(
      measurement,
      { ...aggregates, tree, isGauge },
      { ...options, totalChange, ...(!options.levelsAreTotals && { level: profiled.a }), builds },
    );
  const loadRatio = 1 + (finding?.loadChange ?? 0);
  const finalFinding = options.isSameCode
    ? withoutEvaluation(difference, options.profileTypeId)
    : (finding ?? cannotTell("one side is shorter than a profile"));
  const cause = isCodeChange(finalFinding) ? finalFinding.causes[0] : undefined;
  // A verdict has its own tests, and the hotspot only adds the callers of its cause.
  const explanation = explainDifference(cause ? measured : difference, options, cause);
  const overall = {
    difference,
    scales: { work: (share * profiledRatio) / loadRatio, rate: share * displayedRatio, share },
    totalChange: displayedRatio - 1,
    loadChange: (loadRatio * displayedRatio) / profiledRatio - 1,
    sameWorkChange: isGauge ? totalChange : (finding?.change ?? 0),
    unchangedShare: measurement?.tests.unchangedShare ?? 0,
    ...(hasBothSides && {
      finding: withSummary({ ...finalFinding, explanation, ...(sampledBucketsMs && { isSampled: true }) }),
    }),
  };
  const testRows = () => (measurement ? rowChangesOf(measurement, sums, isGauge) : NO_ROW_CHANGES);
  return { overall, testRows, index: attribution.index, sums, totals };
}

function sumSides(sides: ComparedProfiles, options: AnalysisOptions, exact?: WholeProfiles["totals"]) {
  const { tree, isGauge } = sides;
  // A range that is shorter than a profile may have no whole one.
  const aggregates = mapSides(sides, (side) =>
    side.aggregates.length > 0 ? side.aggregates : (side.weighted ?? []),
  );
  const attribution = attribute(tree, [...aggregates.a, ...aggregates.b], options, aggregates.a);
  const { functions, index } = attribution;
  const self = mapSides(sides, (side) => sumAggregates(tree, side.weighted ?? side.aggregates));
  const sums = mapSides(self, (values) => sumFunctions(index, selfByFunctionNode(functions, values)));
  const totals = exact ? { a: exact[0]!, b: exact[1]! } : mapSides(sums, (side) => totalsOf(index, side));
  const levels = mapSides(totals, (side, key) => sideOf(side, sides[key], isGauge).level);
  const samplingIntervals = mapSides(
    totals,
    ({ total }, key) => total && ((aggregates[key][0]?.samplingInterval ?? 0) * levels[key]) / total,
  );
  const samplingInterval = Math.max(samplingIntervals.a, samplingIntervals.b);
  const measured: Difference = {
    ...differenceOf({ attribution, self, isGauge }, totals, levels, samplingInterval),
    ...(sides.isAgainstPeers && { isAgainstPeers: true }),
  };
  const variances = mapSides(aggregates, (side) => sampleValueOf(side) / totalOf(side) || 0);
  const difference = withoutNoise(measured, variances.a + variances.b);
  return { attribution, sums, totals, measured, difference };
}

function withoutEvaluation({ a, b, hotspot }: Difference, profileTypeId: string): Omit<Finding, "summary"> {
  const blindSpot = blindSpotOf(profileTypeId);
  const change = a && b / a - 1;
  return {
    ...NOTHING_MEASURED,
    verdict: hotspot || Math.abs(change) >= MIN_CHANGE ? "changed" : "unchanged",
    headline: "",
    detail: "",
    ...pointEstimate(change),
    ...(blindSpot && {
      verdict: "unclear",
      headline: "Cannot tell whether memory leaks.",
      detail: blindSpot,
    }),
  };
}

function sideOf(
  { total, matched }: Pick<FunctionSums, "total" | "matched">,
  side: ComparedAggregates,
  isGauge: boolean,
): Omit<ComparedSide, "selfByOwner"> {
  const { profileCount, coveredMs, displayed } = side;
  const level = displayed?.total
    ? displayed.level * (total / displayed.total)
    : levelOf(total, side, isGauge);
  return { total, level, profileCount, coveredMs, matched };
}

function listsOf(
  totals: Sides<FunctionTotals>,
  changes: RowChanges,
  { maxRows, search }: AnalysisOptions,
): ComparedLists {
  const { a, b } = alignTotals(totals);
  const matches = searchIn(
    a.functions.map(({ name }) => name),
    search,
  );
  const functions = a.functions
    .map(({ name, owner, self: selfA, total: totalA }, i) => {
      const { self: selfB, total: totalB } = b.functions[i]!;
      return {
        name,
        owner,
        selfA,
        selfB,
        totalA,
        totalB,
        ...changes.ofFunction(name, { a: totalA, b: totalB }),
      };
    })
    .filter(({ name }) => matches(name))
    .sort(byName);
  const calls = a.calls
    .map(({ caller, callee, owner, value }, i) => {
      const values = { a: value, b: b.calls[i]!.value };
      return { caller, callee, owner, ...values, ...changes.ofPair({ caller, callee }, values) };
    })
    .filter(({ caller, callee }) => matches(caller) || matches(callee))
    .sort(byCallPair);
  const change = (row: { sameWorkChange: number }): number => Math.abs(row.sameWorkChange);
  return {
    functions: topRows(functions, maxRows, change, (row) => row.totalA + row.totalB),
    functionCount: functions.length,
    calls: topRows(calls, maxRows, change, (row) => row.a + row.b),
    callCount: calls.length,
  };
}
