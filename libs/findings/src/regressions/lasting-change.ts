import type { Aggregate, AggregatedProfile } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { meaningOf } from "../verdicts.ts";
import { MIN_LEAK_MS } from "../thresholds.ts";
import { attribute, type Attribution } from "./attribution.ts";
import { type Column, mapSides, type SideLayout, type Sides, totalOf } from "./row-table.ts";
import {
  compareAggregates,
  type FindingOptions,
  leakVerdict,
  NOTHING_MEASURED,
} from "./compare-aggregates.ts";
import type { Finding } from "./finding.ts";
import { findLeak } from "./leaks.ts";
import { summarize } from "./summary.ts";
import { type CostCenterTable, costCenterTableOf } from "./cost-center-table.ts";
import { movedCostCenters, testCostCenters } from "./significance.ts";

/** A change whose time was found from the profiles themselves, rather than from a new version. */
export interface LastingChange {
  readonly timeMs: number;
  /**
   * Side A, the time before the change, ends here. Side A is empty if a leak grew from the start.
   */
  readonly beforeEndMs: number;
  /** Side B starts here. The bucket in which the change happened belongs to neither side. */
  readonly afterStartMs: number;
  /** The verdict is "slower", "faster", "changed" or "leak". */
  readonly finding: Finding;
}

export interface LastingChangeOptions extends Omit<FindingOptions, "version" | "totalChange"> {
  readonly isGauge: boolean;
}

/** Each side keeps at least this many time buckets. */
const MIN_SIDE_BUCKETS = 2;

/**
 * Finds the clearest lasting change in the aggregates (profiles summed by labels, instance group
 * and time bucket), or a leak if they are of a gauge. A rise is preferred to a fall.
 */
export function findLastingChange(
  profile: AggregatedProfile,
  options: LastingChangeOptions,
): LastingChange | undefined {
  const attribution = attribute(profile.tree, profile.aggregates, options);
  const bucketsMs = [...new Set(profile.aggregates.map(({ startMs }) => startMs))].sort((x, y) => x - y);
  if (options.isGauge) return findGrowth(attribution, profile.aggregates, bucketsMs, options);
  const at = findChangePoint(attribution, profile.aggregates, bucketsMs);
  if (at === undefined) return undefined;
  const [beforeEndMs, afterStartMs] = [bucketsMs[at]!, bucketsMs[at + 1]!];
  const sides = split(profile.aggregates, beforeEndMs, afterStartMs);
  const levels = mapSides(sides, (aggregates) => totalOf(aggregates) / bucketCountOf(aggregates));
  const totalChange = levels.b / levels.a - 1;
  const finding = compareAggregates(
    { ...sides, tree: profile.tree, isGauge: false },
    { ...options, totalChange },
  );
  if (!meaningOf(finding).isLocalChange) return undefined;
  return { timeMs: (beforeEndMs + afterStartMs) / 2, beforeEndMs, afterStartMs, finding };
}

/** Tries each bucket as the time of the change, and returns the index of the clearest one. */
function findChangePoint(
  attribution: Attribution,
  aggregates: readonly Aggregate[],
  bucketsMs: readonly number[],
): number | undefined {
  const splits = [...bucketsMs.keys()].slice(MIN_SIDE_BUCKETS, -MIN_SIDE_BUCKETS);
  if (splits.length === 0) return undefined;
  // The table tracks only large pieces of code separately. It is enough to be large in one eighth
  // of the range, since new code may run only in that part.
  const eighths = Map.groupBy(aggregates, ({ startMs }) =>
    Math.floor((8 * bucketsMs.indexOf(startMs)) / bucketsMs.length),
  );
  const whole = costCenterTableOf(attribution, { a: aggregates, b: [] }, [...eighths.values()]);
  const rowTotals = whole.layout.a.rows.map(totalOf);
  const tried = splits.map((at) => {
    const table = splitTable(whole, rowTotals, bucketsMs[at]!);
    const tests = testCostCenters(table, (bucketsMs.length - at - 1) / at, splits.length);
    const clearest = (direction: 1 | -1): number =>
      Math.max(0, ...movedCostCenters(tests, direction).map(({ decidingZ }) => decidingZ));
    return { at, rise: clearest(1), fall: clearest(-1) };
  });
  const key = tried.some(({ rise }) => rise > 0) ? "rise" : "fall";
  const best = largest(tried, (attempt) => attempt[key])!;
  return best[key] > 0 ? best.at : undefined;
}

/**
 * Takes a table that has all time buckets on side A, and returns one with the rows before
 * `bucketMs` on side A and those after it on side B.
 */
function splitTable(
  { layout, costCenters, rest }: CostCenterTable,
  rowTotals: readonly number[],
  bucketMs: number,
): CostCenterTable {
  const { instanceGroups, startsMs, sampleValue } = layout.a;
  const ranges: Sides<[number, number]> = {
    a: [0, startsMs.indexOf(bucketMs)],
    b: [startsMs.lastIndexOf(bucketMs) + 1, startsMs.length],
  };
  const divide = ({ a }: Column): Column => mapSides(ranges, (range) => a.subarray(...range));
  const layoutOf = (range: [number, number]): SideLayout => ({
    instanceGroups: instanceGroups.slice(...range),
    startsMs: startsMs.slice(...range),
    total: sum(rowTotals.slice(...range)),
    sampleValue,
  });
  return {
    layout: mapSides(ranges, layoutOf),
    costCenters: costCenters.map((costCenter) => ({
      ...costCenter,
      ...divide(costCenter),
      costItems: costCenter.costItems.map((costItem) => ({ ...costItem, ...divide(costItem) })),
    })),
    rest: divide(rest),
  };
}

/** Looks for a leak that began at one of a few times, the earliest first. */
function findGrowth(
  attribution: Attribution,
  aggregates: readonly Aggregate[],
  bucketsMs: readonly number[],
  options: LastingChangeOptions,
): LastingChange | undefined {
  for (const eighth of [0, 2, 4, 6]) {
    const timeMs = bucketsMs[Math.floor((eighth * bucketsMs.length) / 8)];
    if (timeMs === undefined || bucketsMs.at(-1)! - timeMs < MIN_LEAK_MS) break;
    const leak = findLeak(attribution, split(aggregates, timeMs, timeMs));
    if (!leak) continue;
    const measured = { ...NOTHING_MEASURED, ...leakVerdict(leak.cause, 0) };
    const finding = summarize(measured, { ...options, totalChange: 0 }, { leak });
    return { timeMs, beforeEndMs: timeMs, afterStartMs: timeMs, finding };
  }
  return undefined;
}

function split(
  aggregates: readonly Aggregate[],
  beforeEndMs: number,
  afterStartMs: number,
): Sides<Aggregate[]> {
  return {
    a: aggregates.filter(({ startMs }) => startMs < beforeEndMs),
    b: aggregates.filter(({ startMs }) => startMs >= afterStartMs),
  };
}

function bucketCountOf(aggregates: readonly Aggregate[]): number {
  return new Set(aggregates.map(({ startMs }) => startMs)).size;
}
