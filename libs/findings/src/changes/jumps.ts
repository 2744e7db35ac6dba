/*
 * Real load drifts and swings, so a difference between two periods proves little. A jump counts
 * only if it is far larger than the service's usual movement over the same amount of time.
 */
import { median } from "@hearth/analysis/statistics";

import { pointsIn, type Span, type Timeline } from "./timeline.ts";

/**
 * The time scales at which we look for jumps, from sudden to gradual. Each scale compares the means
 * of two windows that are `window` minutes long and `ramp` minutes apart. A window is extended if
 * necessary to cover `minProfiles` profile intervals.
 */
const SCALES = [
  { window: 5, ramp: 2, minProfiles: 2 },
  { window: 15, ramp: 4, minProfiles: 4 },
  { window: 20, ramp: 15, minProfiles: 5 },
  { window: 20, ramp: 35, minProfiles: 6 },
];

const MIN_JUMP = Math.log(1.08);

/**
 * A jump must be at least this many times the median movement. If movements are normally
 * distributed, that is about four standard deviations.
 */
const MIN_RELATIVE_JUMP = 6;
const MAX_JUMPS_PER_SCALE = 12;

/** Returns the spans in which a service's usage, such as its CPU time, moved unusually fast. */
export function findJumps(line: Timeline): Span[] {
  const { values, pointsPerProfile } = line;
  const noise = median(values.slice(pointsPerProfile).map((value, i) => Math.abs(value - values[i]!)));
  const sums = [0];
  for (const value of values) sums.push(sums.at(-1)! + value);
  const jumps: Span[] = [];
  for (const scale of SCALES) {
    const window = Math.min(
      pointsIn(line, scale.window, scale.minProfiles),
      Math.floor(line.values.length / 3),
    );
    const ramp = pointsIn(line, scale.ramp, 1);
    if (window < 2) break;
    const sizes = movements(sums, window, ramp);
    const hide = ({ start, end }: Span): unknown =>
      sizes.fill(NaN, Math.max(0, start - ramp - window + 1), end + window);
    for (const jump of jumps) hide(jump);
    for (let count = 0; count < MAX_JUMPS_PER_SCALE; count++) {
      const size = sizes.reduce((largest, next) => (next > largest ? next : largest), 0);
      if (size < MIN_JUMP) break;
      const start = sizes.indexOf(size);
      hide({ start, end: start + ramp });
      if (size < MIN_RELATIVE_JUMP * usualMovement({ noise, pointsPerProfile }, sizes, window, ramp)) break;
      jumps.push({ start, end: start + ramp });
    }
  }
  return jumps;
}

/**
 * For each point, returns the absolute difference between two means: that of the window before the
 * point, and that of the window that starts `ramp` points later. The result is NaN where a window
 * does not fit. `sums` holds the running sums of the timeline's values.
 */
function movements(sums: readonly number[], window: number, ramp: number): number[] {
  return sums.map((_, start) => {
    const end = start + ramp;
    if (start < window || end + window >= sums.length) return NaN;
    return Math.abs(sums[end + window]! - sums[end]! - (sums[start]! - sums[start - window]!)) / window;
  });
}

function usualMovement(
  { noise, pointsPerProfile }: { noise: number; pointsPerProfile: number },
  sizes: readonly number[],
  window: number,
  ramp: number,
): number {
  const hasHistory = sizes.filter((size) => size >= 0).length >= 2 * (window + ramp);
  // With too little history to measure the usual movement, we estimate it: we assume that the level
  // is a random walk, which moves by half of `noise` in each profile interval.
  if (!hasHistory) return (noise / 2) * Math.sqrt((ramp + window / 2) / pointsPerProfile);
  return Math.max(median(sizes), noise * Math.sqrt(pointsPerProfile / window));
}
