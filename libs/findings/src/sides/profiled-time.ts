/*
 * The lengths of a comparison's sides count profiled time, not time on the clock. A job that runs
 * for five minutes every hour needs twelve hours for the profiles that a server sends in one.
 */
import type { TimeGrid, Usage } from "@hearth/analysis";

import { MAX_SIDE_SPAN_MS } from "../thresholds.ts";

export interface TimeSpan {
  readonly start: number;
  readonly end: number;
}

export function lengthOf({ start, end }: TimeSpan): number {
  return end - start;
}

/** Sums a value of each step, in proportion to the step's part that lies within the span. */
export function sumOver(grid: TimeGrid, { start, end }: TimeSpan, valueOf: (step: number) => number): number {
  const from = Math.max(0, (start - grid.startMs) / grid.stepMs);
  const to = Math.min(grid.stepCount, (end - grid.startMs) / grid.stepMs);
  let sum = 0;
  for (let step = Math.floor(from); step < to; step++)
    sum += valueOf(step) * Math.max(0, Math.min(to, step + 1) - Math.max(from, step));
  return sum;
}

export interface Recorded {
  readonly profileTypeId: string;
  readonly isGauge: boolean;
  readonly grid: TimeGrid;
}

/** Returns the length of a span without the pauses between the profiles of `usage`. */
export function profiledMs(recorded: Recorded, usage: Usage, span: TimeSpan): number {
  return lengthOf(span) - sumOver(recorded.grid, span, (step) => pauseIn(recorded, usage, step));
}

/**
 * Returns the time that lies `byMs` of profiled time after `fromMs`, or before it if `byMs` is
 * negative. Beyond the known profiles, pauses are taken to be as frequent as among them.
 */
export function advance(
  recorded: Recorded,
  usage: Usage,
  { fromMs, byMs }: Readonly<Record<"fromMs" | "byMs", number>>,
): number {
  const { startMs, stepMs, stepCount } = recorded.grid;
  const direction = Math.sign(byMs);
  const knownMs = byMs > 0 ? usage.lastMs - fromMs : fromMs - usage.firstMs;
  let [passedMs, leftMs] = [0, Math.abs(byMs)];
  let step = Math.floor((fromMs - startMs) / stepMs);
  for (; step >= 0 && step < stepCount && leftMs > 0 && passedMs < knownMs; step += direction) {
    const edgeMs = startMs + (byMs > 0 ? step + 1 : step) * stepMs;
    const partMs = Math.abs(edgeMs - fromMs) - passedMs;
    const share = 1 - pauseIn(recorded, usage, step) / stepMs;
    passedMs += Math.min(partMs, leftMs / share);
    leftMs = Math.max(0, leftMs - share * partMs);
  }
  if (leftMs > 0) passedMs += leftMs * paceOf(recorded, usage);
  return fromMs + direction * Math.round(Math.min(passedMs, MAX_SIDE_SPAN_MS));
}

/** Returns the longest time between two profiles in which nothing was profiled. */
export function longestPauseMs(recorded: Recorded, usage: Usage): number {
  let [longestMs, currentMs] = [0, 0];
  for (const [step, count] of usage.counts.entries()) {
    currentMs = count > 0 ? 0 : currentMs + pauseIn(recorded, usage, step);
    longestMs = Math.max(longestMs, currentMs);
  }
  return longestMs;
}

/** Returns the time on the clock that passes per unit of profiled time. It is 1 without pauses. */
function paceOf(recorded: Recorded, usage: Usage): number {
  const life = { start: usage.firstMs, end: usage.lastMs + usage.intervalMs };
  return lengthOf(life) / profiledMs(recorded, usage, life) || 1;
}

/**
 * Returns the milliseconds of a step in which nothing was profiled. A gauge, such as the live heap,
 * has no such pauses, because a leak grows with the time on the clock. See
 * docs/concepts/charts.md#gauges.
 */
function pauseIn({ grid, isGauge }: Recorded, usage: Usage, step: number): number {
  const startMs = grid.startMs + step * grid.stepMs;
  if (isGauge || startMs < usage.firstMs || startMs + grid.stepMs > usage.lastMs) return 0;
  const coveredMs = usage.counts[step]! * usage.intervalMs;
  // Uploads are never quite regular, so a step that is mostly covered counts in full.
  return coveredMs > grid.stepMs / 2 ? 0 : grid.stepMs - coveredMs;
}
