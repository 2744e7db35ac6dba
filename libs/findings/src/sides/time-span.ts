import type { TimeGrid } from "@hearth/analysis";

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
