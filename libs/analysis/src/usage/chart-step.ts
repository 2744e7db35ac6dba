import { DAY_MS } from "@hearth/runtime/time-units";

export const MAX_CHART_STEPS = 100;
const STEPS_MS = [0.25, 0.5, 1, 2, 4, 5, 10, 15, 30, 60, 120, 240, 480, 1440].map(
  (minutes) => minutes * 60_000,
);

/**
 * Picks a chart's step. The step is a multiple of the interval between profiles. Otherwise, steps
 * would hold different numbers of profiles, and the line of a steady service would zigzag.
 */
export function stepFor(lengthMs: number, intervalMs: number): number {
  const leastMs = lengthMs / MAX_CHART_STEPS;
  const roundMs = STEPS_MS.find((stepMs) => stepMs >= leastMs) ?? Math.ceil(leastMs / DAY_MS) * DAY_MS;
  const unitMs = Math.max(1, Math.round(Math.min(intervalMs, lengthMs / 2) / 1000)) * 1000;
  return roundMs % unitMs === 0 ? roundMs : Math.ceil(leastMs / unitMs) * unitMs;
}
