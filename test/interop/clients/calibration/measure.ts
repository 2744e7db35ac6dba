import { mean, sum } from "@hearth/analysis/statistics";

import type { Verdict } from "../expectation.ts";
import { truthOf, type Period, type Quantity, type Reading } from "./truth.ts";
import type { View, ViewedType } from "./views.ts";

const TOLERANCE = 0.2;
/** The programs print a reading this often. */
const READING_INTERVAL_MS = 500;

/** Says which of a program's own readings a profile type must agree with. */
export interface Measure extends ViewedType {
  readonly quantity: Quantity;
  /** Replaces `quantity` in the views that leave out idle threads. */
  readonly withoutIdle?: Quantity;
  /** Converts the quantity to what the type counts, such as nanoseconds to samples. */
  readonly factor?: number;
  /** The profiler cannot tell this larger quantity from the real one, so it is the upper limit. */
  readonly atMost?: Quantity;
  /** Allows single points of a noisy profiler to be further off than their mean. */
  readonly pointTolerance?: number;
  /**
   * The time that one profile spans. Set it for quantities that include waiting for a core, which
   * comes in bursts. A chart spreads a burst evenly over its profile, so a point may also agree
   * with any period of this length that overlaps it.
   */
  readonly profileMs?: number;
}

/** Checks every point of every view against the truth during its time, and likewise their total. */
export function checkViews(measure: Measure, views: readonly View[], readings: readonly Reading[]): Verdict {
  const { factor = 1, pointTolerance = TOLERANCE, profileMs = 0 } = measure;
  const results = views.map(({ name, points, isPerInstance, hidesIdleThreads }) => {
    const quantity = (hidesIdleThreads ? measure.withoutIdle : undefined) ?? measure.quantity;
    const atMost = measure.atMost ?? quantity;
    const scale = factor / (isPerInstance ? new Set(readings.map(({ pid }) => pid)).size : 1);
    const expected = (truth: Quantity, period: Period): number => scale * truthOf(readings, truth, period);
    const arePointsMet = points.every((point) => {
      const periods = [point, ...periodsOverlapping(point, profileMs, readings)];
      const least = Math.min(...periods.map((period) => expected(quantity, period)));
      const most = Math.max(...periods.map((period) => expected(atMost, period)));
      return isBetween(point.value, least, most, pointTolerance);
    });
    const totalOf = (truth: Quantity): number => sum(points.map((point) => expected(truth, point)));
    const total = sum(points.map(({ value }) => value));
    const isMet =
      points.length > 0 && arePointsMet && isBetween(total, totalOf(quantity), totalOf(atMost), TOLERANCE);
    const ratios = points.map((point) => point.value / expected(quantity, point));
    return { name, ratios, isMet };
  });
  const all = results.flatMap(({ ratios }) => ratios);
  const wrong = results.filter(({ isMet }) => !isMet);
  const lines = [
    `${measure.profileType.split(":", 2).join(":")} is ${percent(mean(all))} of ${measure.quantity}` +
      `${factor === 1 ? "" : ` × ${factor}`}, from ${percent(Math.min(...all))} to ${percent(Math.max(...all))}`,
    ...wrong.map(({ name, ratios }) => `  wrong in ${name}: ${ratios.map(percent).join(" ") || "no points"}`),
  ];
  return { isMet: wrong.length === 0, message: lines.join("\n") };
}

/** We do not know where the SDK's profiles begin, so this returns every possibility within the run. */
function periodsOverlapping(
  { fromMs, toMs }: Period,
  lengthMs: number,
  readings: readonly Reading[],
): Period[] {
  if (lengthMs === 0) return [];
  const periods = [];
  for (let endMs = fromMs + READING_INTERVAL_MS; endMs < toMs + lengthMs; endMs += READING_INTERVAL_MS)
    periods.push({ fromMs: endMs - lengthMs, toMs: endMs });
  const [firstMs, lastMs] = [readings[0]!.unixMs, readings.at(-1)!.unixMs];
  return periods.filter((period) => period.fromMs >= firstMs && period.toMs <= lastMs);
}

function isBetween(value: number, least: number, most: number, tolerance: number): boolean {
  return value >= (1 - tolerance) * least && value <= (1 + tolerance) * most;
}

function percent(ratio: number): string {
  return Number.isNaN(ratio) ? "missing" : `${Math.round(100 * ratio)}%`;
}
