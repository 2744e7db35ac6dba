/*
 * A share can rise although no code got slower. The other traffic may have fallen, the mix may be
 * shifting with the time of day, or new processes may be warming up. These tests ask whether a rise
 * is a real step in cost. Side A is the older selection, and B the newer.
 */
import { sum } from "@hearth/analysis/statistics";

import { MAX_TREND_MS, MIN_LASTING_SHARE, MIN_TREND_SHARE, MIN_SIDE_MS, MIN_TREND_Z } from "../thresholds.ts";
import { gainOf } from "./call-sums.ts";
import { type Column, mapSides, ratioOf, type Sides } from "./row-table.ts";
import type { Measurement } from "./measure.ts";
import { angleOf } from "./shares.ts";
import { referenceFor, type TestedCostCenter } from "./significance.ts";

/**
 * Code whose share has changed: the garbage collector, or a cost center (the code that a stack is
 * charged to, usually its deepest function in the user's own code).
 */
export interface MovedShare {
  readonly column: Column;
  /** The code against which the share is measured. */
  readonly reference: Column;
  /** The size of the change, in standard errors. */
  readonly z: number;
  /** See {@link hasOtherCode}. */
  readonly isOtherCode: boolean;
}

/** A share in one time bucket. A bucket with more samples has more weight. */
interface Point {
  readonly timeMs: number;
  /** The share as 2·asin(√share), whose noise hardly depends on the size of the share. */
  readonly angle: number;
  readonly weight: number;
}

/**
 * Returns the largest ratio of B to A that a fixed cost (one that doesn't follow the traffic) can
 * have. A timer costs the same in each instance. A steady client costs the same in the whole
 * service, however many instances share it, but we allow for that only if the sides ran at
 * different times.
 */
export function fixedCostLoad({ instanceLoad, steadyLoad, isSideBySide }: Measurement): number {
  return isSideBySide ? instanceLoad : Math.max(instanceLoad, steadyLoad);
}

/**
 * Tells whether a cost center only stands out because the rest has fallen. A quiet process does the
 * same work less efficiently, so if the total fell to a quarter, the cost center must have doubled
 * per second (the square root of the fall) to count as slower.
 */
export function isFixedCost(measurement: Measurement, costCenter: TestedCostCenter): boolean {
  const { rows } = measurement;
  const fixed = fixedCostLoad(measurement);
  const fall = (fixed * rows.a.total) / rows.b.total;
  const mainItems = costCenter.column.costItems.filter((costItem) =>
    explainsGain(measurement, costCenter, [costItem]),
  );
  return (
    fall > 1 &&
    !hasOtherCode(measurement, costCenter) &&
    [costCenter.column, ...mainItems].every((column) => ratioOf(column) < fixed * Math.sqrt(fall))
  );
}

export function movedShareOf(measurement: Measurement, costCenter: TestedCostCenter): MovedShare {
  const { column, decidingZ: z } = costCenter;
  const reference = referenceFor(measurement.tests.unchanged, column);
  return { column, reference, z, isOtherCode: hasOtherCode(measurement, costCenter) };
}

/** Tells whether a share moved steadily within the sides, so that no clear step remains between. */
export function followsTrend(measurement: Measurement, share: MovedShare): boolean {
  if (sum(share.column.a) === 0) return false;
  const points = pointsOf(measurement, share);
  const centers = mapSides(points, weightedMean);
  const offsets = (["a", "b"] as const).flatMap((side) =>
    points[side].map(({ timeMs, angle, weight }) => ({
      x: timeMs - centers[side].timeMs,
      y: angle - centers[side].angle,
      weight,
    })),
  );
  // This is a weighted least-squares fit of two parallel lines, which have three parameters.
  const spread = sum(offsets.map(({ x, weight }) => weight * x * x));
  const slope = sum(offsets.map(({ x, y, weight }) => weight * x * y)) / spread;
  const scatter =
    sum(offsets.map(({ x, y, weight }) => weight * (y - slope * x) ** 2)) / (offsets.length - 3);
  const distanceMs = centers.b.timeMs - centers.a.timeMs;
  const explained = (slope * distanceMs) / (centers.b.angle - centers.a.angle);
  return (
    Math.abs(distanceMs) <= MAX_TREND_MS &&
    Math.abs(slope) >=
      MIN_TREND_Z[share.isOtherCode ? "otherCode" : "sameCode"] * Math.sqrt(scatter / spread) &&
    explained >= MIN_TREND_SHARE &&
    (1 - explained) * share.z < measurement.tests.minZ
  );
}

/** Tells whether a rise fades within a side B of a few minutes. */
export function isWarmUp(measurement: Measurement, share: MovedShare): boolean {
  const { a, b } = pointsOf(measurement, share);
  if (b.length < 4 || b.at(-1)!.timeMs - b[0]!.timeMs > MIN_SIDE_MS) return false;
  const riseOf = (points: readonly Point[]): number => weightedMean(points).angle - weightedMean(a).angle;
  return riseOf(b.slice(b.length / 2)) < MIN_LASTING_SHARE * riseOf(b.slice(0, b.length / 2));
}

/** Tells whether a cost center is new or has changed inside. More requests can cause neither. */
export function hasOtherCode(measurement: Measurement, costCenter: TestedCostCenter): boolean {
  const inner = costCenter.inner.map(({ column }) => column);
  return sum(costCenter.column.a) === 0 || explainsGain(measurement, costCenter, inner);
}

/** Tells whether some columns within a cost center have at least half of its change. */
function explainsGain(
  { tests }: Measurement,
  costCenter: TestedCostCenter,
  columns: readonly Column[],
): boolean {
  const gain = (column: Column): number => gainOf(mapSides(column, sum), tests.unchanged.load);
  return sum(columns.map(gain)) / gain(costCenter.column) >= 1 / 2;
}

function pointsOf({ rows }: Measurement, { column, reference }: MovedShare): Sides<Point[]> {
  return mapSides(rows, ({ startsMs }, side) =>
    [...Map.groupBy(startsMs.keys(), (row) => startsMs[row]!)].flatMap(([timeMs, bucket]) => {
      const own = sum(bucket.map((row) => column[side][row]!));
      const weight = own + Math.max(0, sum(bucket.map((row) => reference[side][row]!)));
      return weight > 0 ? { timeMs, angle: angleOf(own / weight), weight } : [];
    }),
  );
}

function weightedMean(points: readonly Point[]): Omit<Point, "weight"> {
  const meanOf = (key: keyof Point): number =>
    sum(points.map((point) => point.weight * point[key])) / sum(points.map(({ weight }) => weight));
  return { timeMs: meanOf("timeMs"), angle: meanOf("angle") };
}
