import { mean } from "@hearth/analysis/statistics";

import type { Verdict } from "../expectation.ts";
import { truthOf, type Quantity, type Reading } from "./truth.ts";
import type { View, ViewedType } from "./views.ts";

const TOLERANCE = 0.2;

/** Says which of a program's own readings a profile type must agree with. */
export interface Measure extends ViewedType {
  readonly quantity: Quantity;
  /** Converts the quantity to what the type counts, such as nanoseconds to samples. */
  readonly factor?: number;
  /** The profiler cannot tell this larger quantity from the real one, so it is the upper limit. */
  readonly atMost?: Quantity;
  /** Allows single points of a noisy profiler to be further off than their mean. */
  readonly pointTolerance?: number;
}

/** Checks every point of every view against the truth during that point's time. */
export function checkViews(measure: Measure, views: readonly View[], readings: readonly Reading[]): Verdict {
  const { quantity, atMost = quantity, factor = 1, pointTolerance = TOLERANCE } = measure;
  const results = views.map(({ name, points, isPerInstance }) => {
    const scale = factor / (isPerInstance ? new Set(readings.map(({ pid }) => pid)).size : 1);
    const ratiosTo = (truth: Quantity): number[] =>
      points.map((point) => point.value / (scale * truthOf(readings, truth, point)));
    const ratios = ratiosTo(quantity);
    const errors = [ratios.map((ratio) => 1 - ratio), ratiosTo(atMost).map((ratio) => ratio - 1)];
    const isMet =
      points.length > 0 &&
      errors.every((side) => Math.max(...side) <= pointTolerance && mean(side) <= TOLERANCE);
    return { name, ratios, isMet };
  });
  const all = results.flatMap(({ ratios }) => ratios);
  const wrong = results.filter(({ isMet }) => !isMet);
  const lines = [
    `${measure.profileType.split(":", 2).join(":")} is ${percent(mean(all))} of ${quantity}` +
      `${factor === 1 ? "" : ` × ${factor}`}, from ${percent(Math.min(...all))} to ${percent(Math.max(...all))}`,
    ...wrong.map(({ name, ratios }) => `  wrong in ${name}: ${ratios.map(percent).join(" ") || "no points"}`),
  ];
  return { isMet: wrong.length === 0, message: lines.join("\n") };
}

function percent(ratio: number): string {
  return Number.isNaN(ratio) ? "missing" : `${Math.round(100 * ratio)}%`;
}
