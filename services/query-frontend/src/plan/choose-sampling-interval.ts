import { SAMPLING_INTERVALS } from "@hearth/block";
import type { DryRunReport } from "@hearth/proto/hearth/query/v1";
import type { QueryRange } from "../request/time-range.ts";
import type { AllowedDownsampling } from "./query-scope.ts";

/** The predicted costs of reading one leaf (a backend's share), at each sampling interval. */
export interface LeafDryRun extends Omit<DryRunReport, "$typeName"> {
  readonly total: number;
  /**
   * The leaf's sampling interval is this many entries of `SAMPLING_INTERVALS` below the query's.
   */
  readonly refinement: number;
  /** Whether some datasets could not be read, and may have selected profiles too. */
  readonly hasOmissions?: boolean;
}

export interface SamplingIntervalChoice {
  readonly maxSamplingInterval: number;
  readonly costMs: number;
  /** Whether the interval retains as many samples as {@link wantedSamplesOf} asks for. */
  readonly isAccurate: boolean;
  /** Whether the interval retains at least the query's `minRetainedCount` samples. */
  readonly isUsable: boolean;
}

/**
 * The number of retained samples that an estimate aims for. A function with 1% of a flame graph
 * then has 850, and an error of 2 / √850, or 7%. A point of a chart has an error of 10%.
 */
const WANTED_SAMPLES = { graph: 85_000, point: 420 };

/** A query may take this many times its budget of CPU time to reach `WANTED_SAMPLES`. */
export const MAX_BUDGET_FACTOR = 3;

/** Whatever the budget, subsamples may cost this much if `minRetainedCount` needs them. */
export const EXTENDED_BUDGET_MS = 1_000;

/**
 * Chooses the limit on the sampling interval (the most that one retained sample stands for), and
 * with it the subsamples (stored subsets of the samples) that backends read. No result is cheaper
 * than one from the coarsest subsamples, so only the cost beyond theirs counts against the budget.
 * docs/internals/long-ranges.md#the-budget has an example.
 *
 * @param matchedTotal - the smallest total after filters, if a first read has measured it. Until
 *   then, we assume that a flame graph shows all stacks, and a chart a function with 1% of them.
 */
export function chooseSamplingInterval(
  dryRuns: readonly LeafDryRun[],
  allowedDownsampling: AllowedDownsampling,
  budgetMs: number,
  matchedTotal?: number,
): SamplingIntervalChoice {
  const { exactShare = 1, share = 1 / 2, steps, minRetainedCount = 0 } = allowedDownsampling;
  const { startMs, endMs } = dryRunRange(dryRuns);
  const assumedShare = steps ? 0.01 / Math.max(1, (endMs - startMs) / steps.stepMs) : 1;
  const total = matchedTotal ?? assumedShare * sum(dryRuns.map((dryRun) => dryRun.total));
  const retainedCount = wantedSamplesOf(allowedDownsampling);
  // It would be no use to read some datasets more finely than a rollup among them allows.
  const finest = Math.max(...dryRuns.map(({ finestSamplingInterval }) => finestSamplingInterval));
  const choices = SAMPLING_INTERVALS.map((maxSamplingInterval, i) => ({
    maxSamplingInterval,
    costMs: sum(dryRuns.map(({ costsMs, refinement }) => costsMs[Math.max(0, i - refinement)]!)),
    isAccurate: maxSamplingInterval * retainedCount <= total,
    isUsable: maxSamplingInterval * minRetainedCount <= total,
  })).filter(({ maxSamplingInterval }) => maxSamplingInterval >= finest);

  const within = (limitMs: number): number =>
    choices.findIndex(({ costMs }) => costMs - choices.at(-1)!.costMs <= limitMs);
  const wanted = choices.findLastIndex(({ isAccurate }) => isAccurate);
  // Choices go from fine to coarse, so the lower index is the finer one. We take the finest that
  // fits the estimate's share of the budget. If it misses the wanted accuracy, we go finer until we
  // reach that accuracy or `MAX_BUDGET_FACTOR` budgets.
  const affordable = Math.min(
    within(share * budgetMs),
    Math.max(wanted, within(MAX_BUDGET_FACTOR * exactShare * budgetMs)),
  );
  const exactMs = sum(dryRuns.map(({ exactCostMs }) => exactCostMs));
  // `minRetainedCount` may demand a finer choice still. That must cost less than an exact result,
  // and fit the extended budget.
  const needed = Math.max(
    choices.findLastIndex(({ isUsable }) => isUsable),
    choices.findIndex(({ costMs }) => costMs < exactMs),
    within(EXTENDED_BUDGET_MS),
  );
  return choices[Math.min(affordable, needed)]!;
}

/** Returns how many retained samples a graph should have, or each point of a chart. */
export function wantedSamplesOf({
  steps,
  retainedCount = WANTED_SAMPLES.graph,
}: AllowedDownsampling): number {
  return steps ? WANTED_SAMPLES.point : retainedCount;
}

/** Returns the times of the first and last selected profile. */
export function dryRunRange(dryRuns: readonly LeafDryRun[]): QueryRange {
  return {
    startMs: Math.min(...dryRuns.map(({ firstMs }) => firstMs)),
    endMs: Math.max(...dryRuns.map(({ lastMs }) => lastMs)),
  };
}

export function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0);
}
