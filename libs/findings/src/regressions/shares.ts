/*
 * Totals cannot separate load from code, but proportions can: more load leaves the proportion
 * between two pieces of code as it was. This test asks whether one piece of code has changed its
 * share against a reference. Shares are compared as angles, 2·asin(√share), whose variance hardly
 * depends on the size of the share. This is the arcsine transformation, and a difference of angles
 * is Cohen's h. docs/internals/finding-method.md has the formulas. Side A is the older selection. A
 * column has a value for each row, which is one instance group in one time bucket.
 */
import { sum } from "@hearth/analysis/statistics";

import { NOISE_FLOOR } from "../thresholds.ts";
import { type Column, type Layout, mapSides, type SideLayout, type Sides } from "./row-table.ts";
import type { ChangeEstimate } from "./finding.ts";

export interface ShareTest extends ChangeEstimate {
  /** The change of the share in standard errors. It is positive if the share grew. */
  readonly z: number;
  /** Returns the change that would have had the given `z`. */
  readonly changeAt: (z: number) => number;
}

/**
 * The smallest `z` for a function that was picked from all those of a profile. A few hundred are
 * large enough to be picked.
 */
export const MIN_PICKED_Z = significantZ(300);

export const Z_95 = 1.96;

/** Caps shares at 99.9%. Near 100%, the odds and thus the confidence interval become infinite. */
const MAX_ANGLE = angleOf(0.999);

const NO_EVIDENCE: ShareTest = { z: 0, change: 0, changeLow: 0, changeHigh: 0, changeAt: () => 0 };

/**
 * Tests whether `code` has changed against `reference`, which must not contain it. Changes are
 * fractions of side A's total.
 *
 * @param floor - the noise that the scatter of the rows does not show, as an angle.
 */
export function testShare(layout: Layout, code: Column, reference: Column, floor = NOISE_FLOOR): ShareTest {
  const [referenceA, referenceB] = [sum(reference.a), sum(reference.b)];
  // A reference that was computed by subtraction may keep a rounding error instead of being 0.
  if (referenceA <= 1e-9 * layout.a.total || referenceB <= 1e-9 * layout.b.total) return NO_EVIDENCE;
  const a = shareOf(layout.a, code.a, reference.a);
  const b = shareOf(layout.b, code.b, reference.b);
  // A single canary shows no scatter among instances, but may be as unusual as any old instance. So
  // B gets at least A's variance among instances, scaled by how many times fewer it has.
  const ratio = b.groupCount < a.groupCount ? layout.a.profilesPerBucket! / layout.b.profilesPerBucket! : 0;
  const error = Math.sqrt(a.variance + Math.max(b.variance, ratio * a.groupVariance || 0) + floor ** 2);
  const changeAt = (z: number): number =>
    ((oddsOf(a.angle + z * error) - oddsOf(a.angle)) * referenceA) / layout.a.total;
  const z = (b.angle - a.angle) / error;
  return { z, change: changeAt(z), changeLow: changeAt(z - Z_95), changeHigh: changeAt(z + Z_95), changeAt };
}

/**
 * Returns the `z` that noise exceeds with a probability of 1% in any of `testCount` tests.
 *
 * @remarks The error is below 0.0005. Source: Abramowitz and Stegun, formula 26.2.23.
 */
export function significantZ(testCount: number): number {
  const t = Math.sqrt(-2 * Math.log(0.01 / Math.max(1, testCount)));
  return (
    t - (2.515517 + t * (0.802853 + t * 0.010328)) / (1 + t * (1.432788 + t * (0.189269 + t * 0.001308)))
  );
}

/** Returns how far the angle of a share has moved. This needs only totals, but ignores scatter. */
export function angleChange(code: Sides<number>, whole: Sides<number>): number {
  const { a, b } = mapSides(code, (value, side) => angleOf(Math.min(value / whole[side] || 0, 1)));
  return b - a;
}

/** Returns the angle of the code's share on one side, and the variance of that angle. */
function shareOf(
  { instanceGroups, sampleValue }: SideLayout,
  code: Float64Array,
  reference: Float64Array,
): { angle: number; variance: number; groupVariance: number; groupCount: number } {
  const total = sum(code) + sum(reference);
  const share = Math.min(Math.max(sum(code) / total, 0), 1);
  const byRow = code.map((value, row) => value - share * (value + reference[row]!));
  const byInstanceGroup = new Map<number, number>();
  for (const [row, instanceGroup] of instanceGroups.entries())
    byInstanceGroup.set(instanceGroup, (byInstanceGroup.get(instanceGroup) ?? 0) + byRow[row]!);
  // The rows of an instance are correlated, so they may understate the noise. But instances are
  // often too few to show it. The larger estimate is the safer one.
  const [rowVariance = 0, groupVariance = 0] = [byRow, [...byInstanceGroup.values()]].map((residuals) =>
    share > 0 && share < 1 ? scatterOf(residuals) / (total ** 2 * share * (1 - share)) : 0,
  );
  // A single row has no scatter, but it still has the error of its few samples.
  const variance = Math.max(rowVariance, groupVariance, sampleValue / total);
  return { angle: angleOf(share), variance, groupVariance, groupCount: byInstanceGroup.size };
}

function scatterOf(residuals: ArrayLike<number>): number {
  let squares = 0;
  for (let i = 0; i < residuals.length; i++) squares += residuals[i]! ** 2;
  return residuals.length > 1 ? (squares * residuals.length) / (residuals.length - 1) : 0;
}

export function angleOf(share: number): number {
  return 2 * Math.asin(Math.sqrt(share));
}

function oddsOf(angle: number): number {
  return Math.tan(Math.min(Math.max(angle, 0), MAX_ANGLE) / 2) ** 2;
}
