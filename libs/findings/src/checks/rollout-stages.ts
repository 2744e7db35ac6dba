import type { Rollout } from "../changes/releases.ts";
import { sumOver } from "../sides/time-span.ts";
import { MAX_INSTANT_MS, MIN_SIDE_MS, MIN_STAGE_SHARE, STAGE_GAIN } from "../thresholds.ts";
import type { ServiceHistory } from "./service-history.ts";

/**
 * Returns the times at which a release took over more of the work, beginning with its arrival. A
 * canary at 10:00, one region at 11:00 and the others at 14:00 are three stages. Each can reveal a
 * regression that the earlier ones could not, so the release is evaluated after each.
 */
export function rolloutStagesOf(
  { grid, usage, isGauge }: ServiceHistory,
  { run, previous }: Rollout,
): number[] {
  const stageStartsMs = [run.startMs];
  if (isGauge) return stageStartsMs;
  const shareFrom = (start: number, lengthMs: number): number => {
    const span = { start, end: start + lengthMs };
    return (
      sumOver(grid, span, (step) => run.usage.sums[step]!) /
        sumOver(grid, span, (step) => usage.sums[step]!) || 0
    );
  };
  const settleMs = Math.max(MIN_SIDE_MS / 2, grid.stepMs);
  const endMs = Math.min(run.endMs, previous.endMs - settleMs);
  let reached = 0;
  for (let timeMs = grid.startMs; timeMs < endMs; timeMs += grid.stepMs) {
    const settledMs = stageStartsMs.at(-1)! + settleMs;
    if (timeMs < settledMs) continue;
    reached = Math.max(reached, shareFrom(settledMs, MAX_INSTANT_MS));
    const needed = Math.max(MIN_STAGE_SHARE, Math.min(2 * reached, reached + STAGE_GAIN));
    if (Math.min(shareFrom(timeMs, grid.stepMs), shareFrom(timeMs, settleMs)) >= needed)
      stageStartsMs.push(timeMs);
  }
  const hasTakenOver = !previous.isCurrent && previous.endMs < run.endMs;
  return hasTakenOver && previous.endMs > run.startMs + MAX_INSTANT_MS
    ? [...stageStartsMs, previous.endMs]
    : stageStartsMs;
}
