/*
 * The statistical tests for regressions work on tables. A row is one instance group (a service's
 * instances are hashed into a few groups) in one time bucket, and a column is a piece of code, such
 * as a function. The scatter between the rows tells how noisy a column is.
 */
import type { Aggregate } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";

/** The two sides of a comparison. A is the older one. */
export interface Sides<Value> {
  readonly a: Value;
  readonly b: Value;
}

/** The value of a piece of code in each row. */
export type Column = Sides<Float64Array>;

export type Layout = Sides<SideLayout>;

export interface SideLayout {
  /** The instance group of each row. */
  readonly instanceGroups: readonly number[];
  /** The start of each row's time bucket, in ascending order. */
  readonly startsMs: readonly number[];
  readonly total: number;
  /** The value of one sample, or 0 if it is unknown. */
  readonly sampleValue: number;
  /** If known, the most profiles in any time bucket. It stands in for the number of instances. */
  readonly profilesPerBucket?: number;
}

/** A side's aggregates by row. Aggregates that differ only in labels share a row. */
export interface SideRows extends SideLayout {
  readonly rows: readonly (readonly Aggregate[])[];
}

/** In a mapping from nodes to columns, this marks a node that belongs to no column. */
export const NO_COLUMN = -1;

export function mapSides<From, To>(
  sides: Sides<From>,
  convert: (side: From, key: "a" | "b") => To,
): Sides<To> {
  return { a: convert(sides.a, "a"), b: convert(sides.b, "b") };
}

export function rowsOf(aggregates: readonly Aggregate[]): SideRows {
  const sorted = aggregates.toSorted((x, y) => x.startMs - y.startMs || x.instanceGroup - y.instanceGroup);
  const rows = [
    ...Map.groupBy(sorted, ({ instanceGroup, startMs }) => `${startMs} ${instanceGroup}`).values(),
  ];
  const buckets = [...Map.groupBy(rows, ([aggregate]) => aggregate!.startMs).values()];
  return {
    rows,
    profilesPerBucket: Math.max(0, ...buckets.map((bucket) => sum(bucket.map(profileCountOf)))),
    instanceGroups: rows.map(([aggregate]) => aggregate!.instanceGroup),
    startsMs: rows.map(([aggregate]) => aggregate!.startMs),
    total: totalOf(aggregates),
    sampleValue: Math.max(sampleValueOf(aggregates), aggregates[0]?.samplingInterval ?? 0),
  };
}

/**
 * Returns the number of profiles in a row. Its aggregates split the same profiles by endpoint (the
 * kind of request that a sample worked for), so their counts must not be added.
 */
export function profileCountOf(row: readonly Aggregate[]): number {
  return Math.max(1, ...row.map(({ profileCount }) => profileCount));
}

export function totalOf(aggregates: readonly Aggregate[]): number {
  return sum(aggregates.map(({ values }) => sum(values)));
}

/**
 * Estimates the value of one sample, or returns 0. Stored profiles don't say how many samples they
 * have, but many rare stacks have exactly one. So we take the smallest value, if it is frequent.
 */
export function sampleValueOf(aggregates: readonly Aggregate[]): number {
  if (aggregates[0]?.sampleValue) return aggregates[0].sampleValue;
  let smallest = Infinity;
  let count = 0;
  for (const { values } of aggregates) {
    for (let i = 0; i < values.length; i++) {
      if (values[i]! > 0 && values[i]! < smallest) [smallest, count] = [values[i]!, 0];
      if (values[i] === smallest) count++;
    }
  }
  return count > 2 * aggregates.length ? smallest : 0;
}

/**
 * Sums the rows of a side into `count` columns.
 *
 * @param columnOf - the column of each node of the aggregates' tree, or {@link NO_COLUMN}.
 */
export function sumRows({ rows }: SideRows, columnOf: ArrayLike<number>, count: number): Float64Array[] {
  const columns = Array.from({ length: count }, () => new Float64Array(rows.length));
  for (const [row, aggregates] of rows.entries()) {
    for (const { nodes, values } of aggregates) {
      for (let i = 0; i < nodes.length; i++) {
        const column = columnOf[nodes[i]!]!;
        if (column !== NO_COLUMN) columns[column]![row]! += values[i]!;
      }
    }
  }
  return columns;
}

/** Like {@link sumRows}, for both sides. */
export function sumColumns(sides: Sides<SideRows>, columnOf: ArrayLike<number>, count: number): Column[] {
  const { a, b } = mapSides(sides, (side) => sumRows(side, columnOf, count));
  return a.map((values, column) => ({ a: values, b: b[column]! }));
}

export function addColumns(layout: Layout, columns: readonly Column[]): Column {
  return mapSides(layout, ({ instanceGroups }, side) => {
    const sums = new Float64Array(instanceGroups.length);
    for (const column of columns)
      for (let row = 0; row < sums.length; row++) sums[row]! += column[side][row]!;
    return sums;
  });
}

/** Adds up the columns of some pieces of code. */
export function columnOfAll(layout: Layout, pieces: readonly { readonly column: Column }[]): Column {
  const columns = pieces.map(({ column }) => column);
  return addColumns(layout, columns);
}

export function subtractColumn(whole: Column, part: Column): Column {
  return mapSides(whole, (values, side) => values.map((value, row) => value - part[side][row]!));
}

/** Returns the column's sum in B divided by its sum in A. */
export function ratioOf({ a, b }: Column): number {
  return sum(b) / sum(a);
}

/** Returns the column's share of side A or of side B, whichever is larger. */
export function largerShare(layout: Layout, { a, b }: Column): number {
  return Math.max(sum(a) / layout.a.total || 0, sum(b) / layout.b.total || 0);
}
