import type { Coverage, TimeGrid, Usage } from "./usage.ts";

/** Marks a point without profiles, because JSON has no NaN. */
export const NO_PROFILES = -1;

/**
 * A pause between profiles is a gap if it lasts at least this long, and at least
 * `MIN_GAP_INTERVALS` profile intervals. A shorter pause counts as idle time, because an idle
 * process has no samples to send.
 */
const MIN_GAP_MS = 5 * 60_000;
const MIN_GAP_INTERVALS = 3;

/** Measures the time from the first profile to the end of the last one, without the gaps. */
export function coverageOf(usage: Usage, grid: TimeGrid): Coverage {
  const { firstMs, endMs, intervalMs } = usage;
  const profileCount = Math.round(usage.wholeCount);
  if (profileCount === 0) return { profileCount, coveredMs: 0 };
  const spanMs = Math.min(endMs - firstMs, grid.stepCount * grid.stepMs);
  const gaps = gapsOf(usage, grid);
  const mostMs = spanMs - grid.stepMs * gaps.reduce((sum, [start, end]) => sum + end - start, 0);
  // A gap also takes up a part of the step on either side, which matters for a job with short runs.
  const leastMs = mostMs - 2 * gaps.length * grid.stepMs;
  const coveredMs = Math.max(leastMs, Math.min(mostMs, profileCount * intervalMs));
  return { profileCount, coveredMs: Math.max(Math.min(intervalMs, spanMs), Math.round(coveredMs)) };
}

/**
 * Returns the level (value per second, or a gauge's mean per instance) in each step. The level is
 * NaN within a gap, and wherever some instances may be missing: around the first profile, around
 * the last profile, and next to a gap. Any other step without profiles has the level 0, or NaN for
 * a gauge. See docs/concepts/charts.md#gauges.
 */
export function levelsOf(usage: Usage, grid: TimeGrid, isGauge: boolean): number[] {
  const { sums, counts, firstMs, lastMs, intervalMs } = usage;
  const levels = sums.map((sum, step) => {
    const startMs = grid.startMs + step * grid.stepMs;
    if (startMs < firstMs + intervalMs || startMs + grid.stepMs > lastMs) return NaN;
    return sum / (isGauge ? counts[step]! : grid.stepMs / 1000);
  });
  const margin = Math.ceil(intervalMs / grid.stepMs);
  for (const [start, end] of gapsOf(usage, grid)) levels.fill(NaN, Math.max(0, start - margin), end + margin);
  return levels;
}

/** Finds the long runs of empty steps between two profiles. */
function gapsOf({ counts, intervalMs }: Usage, { stepMs }: TimeGrid): [start: number, end: number][] {
  const minSteps = Math.max(MIN_GAP_MS, MIN_GAP_INTERVALS * intervalMs) / stepMs;
  const gaps: [number, number][] = [];
  let start = Infinity;
  for (const [step, count] of counts.entries()) {
    if (count === 0) continue;
    if (step - start >= minSteps) gaps.push([start, step]);
    start = step + 1;
  }
  return gaps;
}
