import { instanceKey, type LabeledUsage, levelsOf, type TimeGrid, type Usage } from "@hearth/analysis/usage";
import { mean, median, present } from "@hearth/analysis/statistics";

import { ANOMALY } from "../thresholds.ts";

/** Says when an instance, or a whole workload, was running. */
export interface Lifetime {
  /** It is NaN in the steps in which nothing is known. */
  readonly levels: readonly number[];
  /** The ascending times at which processes started. */
  readonly startsMs: readonly number[];
  readonly instanceCount: number;
}

/** Finds the starts of a process: its first profile, and those that follow a pause. */
export function lifetimeOf(usage: Usage, grid: TimeGrid, isGauge: boolean): Lifetime {
  const { counts, firstMs, intervalMs } = usage;
  const usual = median(counts.filter(Boolean));
  const startsMs = firstMs > grid.startMs + 2 * intervalMs ? [firstMs] : [];
  // A pause of half a step may fall into two steps. Rounding must not hide it.
  const isPause = (step: number): boolean => counts[step - 1]! + counts[step]! <= 1.55 * usual;
  for (let step = 2; step < grid.stepCount; step++) {
    const startMs = grid.startMs + (step - 1) * grid.stepMs;
    if (isPause(step - 1) && !isPause(step) && startMs > firstMs + 2 * grid.stepMs) startsMs.push(startMs);
  }
  return { levels: currentLevelsOf(usage, grid, isGauge), startsMs, instanceCount: 1 };
}

/**
 * Like `levelsOf`, but it also estimates the latest steps from the profiles that have arrived, so
 * that a rise shows a minute earlier.
 *
 * @param lifetime - it is given for a rate that has no profiles while nothing happens, such as that
 *   of an endpoint. The level is then known, and often 0, whenever the process ran.
 */
export function currentLevelsOf(
  usage: Usage,
  grid: TimeGrid,
  isGauge: boolean,
  lifetime?: Pick<Lifetime, "levels">,
): number[] {
  const { sums, counts } = usage;
  const seconds = grid.stepMs / 1000;
  const levels = levelsOf(usage, grid, isGauge);
  const last = levels.findLastIndex((level) => !Number.isNaN(level));
  for (let step = last + 1; counts[step]! >= counts[last]! / 2 && counts[step]! > 0; step++)
    levels[step] = (sums[step]! / counts[step]!) * (isGauge ? 1 : counts[last]! / seconds);
  if (!lifetime || isGauge) return levels;
  return levels.map((level, step) =>
    Number.isNaN(level) && !Number.isNaN(lifetime.levels[step]!) ? sums[step]! / seconds : level,
  );
}

/** Blanks the steps in which a noticeable share of the instances is restarting or warming up. */
export function withoutWarmUps(
  levels: readonly number[],
  { startsMs, instanceCount }: Lifetime,
  grid: TimeGrid,
): readonly number[] {
  if (startsMs.length === 0) return levels;
  const stepAt = (timeMs: number): number => Math.max(0, Math.round((timeMs - grid.startMs) / grid.stepMs));
  const counts = new Uint32Array(levels.length);
  for (const startMs of startsMs) {
    const end = Math.min(levels.length, stepAt(startMs + ANOMALY.warmUpMs));
    for (let step = stepAt(startMs - ANOMALY.minRiseMs); step < end; step++) counts[step]!++;
  }
  return levels.map((level, step) => (counts[step]! >= ANOMALY.minShare * instanceCount ? NaN : level));
}

/**
 * A warm-up fades within minutes. This tells whether a process that is too young to have outlived
 * one has kept its level instead.
 */
export function holdsFirstLevel(levels: readonly number[], { stepMs }: TimeGrid): boolean {
  const known = present(levels);
  const half = known.length >> 1;
  const isYoung =
    half * stepMs >= ANOMALY.minRiseMs && known.length * stepMs <= ANOMALY.warmUpMs + 2 * ANOMALY.minRiseMs;
  return isYoung && mean(known.slice(-half)) >= (1 - ANOMALY.minShare) * mean(known.slice(0, half));
}

export function byInstance(usages: readonly LabeledUsage[]): Map<string, LabeledUsage[]> {
  return Map.groupBy(usages, ({ labels }) => instanceKey(labels));
}
