import { mean, sum } from "@hearth/analysis/statistics";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { findSegments, type Segment } from "./change-points.ts";

function costOf(values: readonly number[], { start, end, first, slope }: Segment, penalty: number): number {
  const error = sum(values.slice(start, end).map((value, i) => (value - first - slope * i) ** 2));
  return error + (slope === 0 ? 2 : 3) * penalty;
}

/** Returns the flat and the sloped line through all values. */
function linesThrough(values: readonly number[]): Segment[] {
  const middle = (values.length - 1) / 2;
  const bestSlope =
    sum(values.map((value, i) => value * (i - middle))) / sum(values.map((_, i) => (i - middle) ** 2));
  return [0, bestSlope || 0].map((slope) => ({
    start: 0,
    end: values.length,
    first: mean(values) - slope * middle,
    slope,
  }));
}

/** Tries every way to divide a series. */
function leastCost(values: readonly number[], penalty: number): number {
  if (values.length === 0) return 0;
  const costs = values.map((_, i) => {
    const head = values.slice(0, i + 1);
    const own = Math.min(...linesThrough(head).map((line) => costOf(head, line, penalty)));
    return own + leastCost(values.slice(i + 1), penalty);
  });
  return Math.min(...costs);
}

describe("findSegments", () => {
  it("finds a flat line, a ramp and a jump", () => {
    expect(findSegments([1, 1, 1, 1, 3, 4, 5, 6, 0, 0, 0], 0.1)).toEqual([
      { start: 0, end: 4, first: 1, slope: 0 },
      { start: 4, end: 8, first: 3, slope: 1 },
      { start: 8, end: 11, first: 0, slope: 0 },
    ]);
  });

  it("loses nothing by pruning", () => {
    fc.assert(
      fc.property(
        fc.array(fc.nat(9), { maxLength: 9 }),
        fc.integer({ min: 1, max: 20 }),
        (values, penalty) => {
          const costs = findSegments(values, penalty).map((each) => costOf(values, each, penalty));
          expect(sum(costs)).toBeCloseTo(leastCost(values, penalty));
        },
      ),
    );
  });
});
