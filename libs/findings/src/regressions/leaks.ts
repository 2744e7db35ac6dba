/*
 * A leak needs no correction for load, because it shows in the shape of the curve: the floor of a
 * function's live memory keeps rising. A floor is the minimum over some time, so it ignores the
 * garbage that waits for the next collection. The input is the aggregates (profiles summed by time
 * bucket and instance group) of an older side A and a newer side B.
 */
import { type Aggregate, sumAggregates, sumFunctions, selfByFunctionNode } from "@hearth/analysis";
import { largest, mean, median, sum } from "@hearth/analysis/statistics";

import { MIN_LEAK_BUCKETS, MIN_LEAK_GROWTH, MIN_LEAK_STEP, MIN_PEAK_GROWTH } from "../thresholds.ts";
import { type Attribution, RUNTIME } from "./attribution.ts";
import { mapSides, profileCountOf, rowsOf, type SideRows, type Sides, totalOf } from "./row-table.ts";
import type { FindingCause } from "./finding.ts";
import { chooseColumns, sumInclusive } from "./inclusive-columns.ts";
import { locateChange } from "./locate-change.ts";

export interface Leak {
  /** Its `change` is the growth as a fraction of the median heap of an instance in A. */
  readonly cause: FindingCause;
  /** The whole heap of a leaking instance at the start of B, and at its highest point. */
  readonly heap: Sides<number>;
}

/**
 * Finds a function whose live memory keeps growing in B, and did not in A. If A is empty, the
 * growth is measured against the start of B. `changeLow` and `changeHigh` of the cause are the
 * smallest and the largest growth among the leaking instances.
 */
export function findLeak(
  attribution: Attribution,
  aggregates: Sides<readonly Aggregate[]>,
): Leak | undefined {
  const { lines, functions, index } = attribution;
  const rows = mapSides(aggregates, rowsOf);
  const self = mapSides(aggregates, (side, key) => {
    const count = sum(rows[key].rows.map(profileCountOf));
    return sumAggregates(lines, side).map((value) => value / (count || 1));
  });
  const heapsB = heapsOf(rows.b);
  const oldHeap = median(
    aggregates.a.length > 0 ? instanceHeapsOf(rows.a) : heapsB.slice(0, Math.ceil(heapsB.length / 4)),
  );
  if (!(oldHeap > 0)) return undefined;
  // Callees count, because inlining moves a leak from one function to another as it runs.
  const { totalByName } = sumFunctions(index, selfByFunctionNode(functions, self.b));
  const names = chooseColumns(totalByName, (MIN_LEAK_GROWTH / 8) * oldHeap);
  const columns = mapSides(rows, (side) => sumInclusive(attribution, side, names));
  const leaks = names.flatMap((name, i) => {
    const allSeries = mapSides(rows, (side, key) => seriesByInstance(side, columns[key][i]!, oldHeap));
    const old = oldLevels(allSeries.a);
    const growths = {
      a: allSeries.a.filter(isLongEnough).map((series) => floorGrowth(series, 0)),
      b: allSeries.b.filter(isLongEnough).map((series) => growthOf(series, old)),
    };
    return leakingShare(growths.b) > 0.5 && leakingShare(growths.a) < 0.5
      ? { name, growths: growths.b.filter((x) => x > 0), isLeaking: growths.b.map((x) => x > 0) }
      : [];
  });
  // Every caller of a leaking function leaks too. The smallest of them is closest to the cause.
  const maxGrowth = Math.max(...leaks.map(({ growths }) => median(growths)));
  const main = leaks.filter(({ growths }) => median(growths) >= maxGrowth / 2);
  const leak = largest(main, ({ name }) => -totalByName[name]!);
  if (!leak) return undefined;
  const costCenter = grownCostCenterBelow(attribution, self, leak.name);
  const name = functions.names[leak.name]!;
  const cause = {
    ...(costCenter === RUNTIME
      ? { functionName: name, callee: "", file: "", line: 0 }
      : locateChange(attribution, self, costCenter)),
    change: median(leak.growths),
    changeLow: Math.min(...leak.growths),
    changeHigh: Math.max(...leak.growths),
  };
  // The floors of one function prove a leak, but they can be a small part of what it has cost.
  const totals = Float64Array.from(rows.b.rows, totalOf);
  const heaps = seriesByInstance(rows.b, totals, 1)
    .filter(isLongEnough)
    .filter((_, i) => leak.isLeaking[i]);
  const heap = {
    a: median(heaps.map((series) => Math.min(...quartersOf(series)[0]!))),
    b: median(heaps.map((series) => Math.max(...series))),
  };
  return { cause, heap };
}

/** Names the function whose live memory keeps growing in B, if something did so in A too. */
export function findOldLeak(
  attribution: Attribution,
  aggregates: Sides<readonly Aggregate[]>,
): string | undefined {
  const within = (side: readonly Aggregate[]): Leak | undefined => findLeak(attribution, { a: [], b: side });
  return within(aggregates.a) && within(aggregates.b)?.cause.functionName;
}

/**
 * Returns the median heap of each instance group. A median over all rows (time buckets) would jump
 * between the heaps of two unequal instances, depending on which of them has one more row.
 */
function instanceHeapsOf(side: SideRows): number[] {
  return Array.from(Map.groupBy(heapsOf(side), (_, row) => side.instanceGroups[row]).values(), (heaps) =>
    median(heaps),
  );
}

function heapsOf({ rows }: SideRows): number[] {
  return rows.map((row) => totalOf(row) / profileCountOf(row));
}

/** A function's live memory in one instance group over time, as a fraction of the old heap. */
type MemorySeries = readonly number[];

/** Instances start at different times, so each is evaluated over its own uptime. */
function seriesByInstance(
  { rows, instanceGroups }: SideRows,
  column: Float64Array,
  oldHeap: number,
): MemorySeries[] {
  return Array.from(Map.groupBy(instanceGroups.keys(), (row) => instanceGroups[row]).values(), (series) =>
    series.map((row) => column[row]! / profileCountOf(rows[row]!) / oldHeap),
  );
}

function isLongEnough(series: MemorySeries): boolean {
  return series.length >= MIN_LEAK_BUCKETS;
}

/**
 * Returns the floor and the peak that the old instances had reached. A young heap may grow up to
 * them, as it does while a cache fills. If they ran too briefly to show their peaks, the peak is
 * infinite, which turns off the tests that need it.
 */
function oldLevels(allSeries: readonly MemorySeries[]): { floor: number; peak: number } {
  return {
    floor: Math.max(0, ...allSeries.map((series) => Math.min(...quartersOf(series).at(-1)!))),
    peak: allSeries.some(isLongEnough) ? Math.max(...allSeries.flat()) : Infinity,
  };
}

/** Returns how much one instance has leaked, or 0. */
function growthOf(series: MemorySeries, old: ReturnType<typeof oldLevels>): number {
  return floorGrowth(series, old.floor) || restartedGrowth(series, old.peak) || peakGrowth(series, old.peak);
}

function floorGrowth(series: MemorySeries, oldLevel: number): number {
  const quarters = quartersOf(series);
  const floors = quarters.map((quarter) => Math.min(...quarter));
  const growth = steadyGrowth(floors);
  // The floors of a jumpy heap can rise by chance, but not far above its usual level.
  const isClear = floors[3]! - mean(quarters[0]!) >= growth / 2;
  return isClear && Math.min(growth, floors[3]! - oldLevel) >= MIN_LEAK_GROWTH ? growth : 0;
}

/**
 * Measures a leak that gets its process restarted, so that its floor never rises for long. We cut
 * the series wherever the memory falls by more than half, and test each climb by itself.
 */
function restartedGrowth(series: MemorySeries, oldPeak: number): number {
  const climbs: number[][] = [[]];
  for (const [age, value] of series.entries()) {
    if (value < Math.max(0, ...climbs.at(-1)!) / 2) climbs.push([]);
    // The bucket of a restart is a mixture of both processes.
    if (!(value < series[age - 1]! && series[age + 1]! < value)) climbs.at(-1)!.push(value);
  }
  const leaking = climbs.filter(isLongEnough).filter((climb) => floorGrowth(climb, oldPeak) > 0);
  return leaking.flat().length > series.length / 2
    ? median(leaking.map((climb) => floorGrowth(climb, oldPeak)))
    : 0;
}

/**
 * Measures a leak by its rising peaks. For example, a buffer that is emptied and doubled whenever
 * it is full has a flat floor.
 */
function peakGrowth(series: MemorySeries, oldPeak: number): number {
  const peaks = quartersOf(series).map((quarter) => Math.max(...quarter));
  const growth = steadyGrowth(peaks);
  return Math.min(growth, peaks[3]! - oldPeak) >= MIN_PEAK_GROWTH ? growth : 0;
}

function quartersOf(series: MemorySeries): number[][] {
  return [...Map.groupBy(series, (_, age) => Math.floor((4 * age) / series.length)).values()];
}

function steadyGrowth(levels: readonly number[]): number {
  const growth = levels.at(-1)! - levels[0]!;
  return levels.slice(1).every((level, i) => level - levels[i]! >= MIN_LEAK_STEP * growth) ? growth : 0;
}

function leakingShare(growths: readonly number[]): number {
  return growths.filter((growth) => growth > 0).length / (growths.length || 1);
}

/** Returns the cost center whose mean grew most in the stacks with a function. */
function grownCostCenterBelow(
  { lines, functions, costItems, costItemOf, centerCount }: Attribution,
  self: Sides<Float64Array>,
  name: number,
): number {
  const isBelow = new Uint8Array(costItemOf.length);
  const growths = new Float64Array(centerCount);
  for (let node = 1; node < isBelow.length; node++) {
    if (isBelow[lines.parent[node]!] === 0 && functions.name[functions.nodeOf[node]!] !== name) continue;
    isBelow[node] = 1;
    growths[costItems[costItemOf[node]!]!.costCenter]! += self.b[node]! - self.a[node]!;
  }
  return largest(growths.keys(), (costCenter) => growths[costCenter]!)!;
}
