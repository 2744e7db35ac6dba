import { SURVEYED_QUANTA } from "@hearth/block";
import type { SurveyReport } from "@hearth/proto/hearth/query/v1";
import type { QueryRange } from "../request/time-range.ts";
import type { Tolerance } from "./query-scope.ts";

/** One leaf's answer to a survey. */
export interface LeafSurvey extends Omit<SurveyReport, "$typeName"> {
  readonly total: number;
  /** The leaf gets a quantum that is this many entries of `SURVEYED_QUANTA` below the query's. */
  readonly refinement: number;
  /** Whether some datasets could not be read, and may have selected profiles too. */
  readonly hasOmissions?: boolean;
}

export interface QuantumChoice {
  readonly maxQuantum: number;
  readonly costMs: number;
  /** Whether it gives the accuracy that we aim for. */
  readonly isAccurate: boolean;
  /** Whether it gives at least `minPickCount`. */
  readonly isUsable: boolean;
}

/**
 * The number of picks that an estimate aims for. A function with 1% of a graph then has 850 picks,
 * and an error of 2 / √850, or 7%. A point of a chart has an error of 10%.
 */
const WANTED_PICKS = { graph: 85_000, point: 420 };

/** A query may take this many times its budget in order to reach that accuracy. */
export const MAX_OVERDRAFT = 3;

/** Whatever the budget, copies may cost this much if `minPickCount` needs them. */
export const STRETCHED_BUDGET_MS = 1_000;

/**
 * Chooses the limit on the quantum, and with it the copies that backends read. No answer is cheaper
 * than one from the coarsest copies, so only the cost beyond theirs counts against the budget.
 * docs/internals/long-ranges.md#the-budget has an example.
 *
 * @param shown - the least value that the answer shows, if a first read has measured it. Until
 *   then, we assume a graph of all stacks, or the chart of a function with 1%.
 */
export function chooseQuantum(
  surveys: readonly LeafSurvey[],
  tolerance: Tolerance,
  budgetMs: number,
  shown?: number,
): QuantumChoice {
  const { exactShare = 1, share = 1 / 2, steps, minPickCount = 0 } = tolerance;
  const { startMs, endMs } = surveyedRange(surveys);
  const assumedShare = steps ? 0.01 / Math.max(1, (endMs - startMs) / steps.stepMs) : 1;
  const total = shown ?? assumedShare * sum(surveys.map((survey) => survey.total));
  const pickCount = wantedPicksOf(tolerance);
  // It would be no use to read some datasets more finely than a rollup among them allows.
  const finest = Math.max(...surveys.map(({ finestQuantum }) => finestQuantum));
  const choices = SURVEYED_QUANTA.map((maxQuantum, i) => ({
    maxQuantum,
    costMs: sum(surveys.map(({ costsMs, refinement }) => costsMs[Math.max(0, i - refinement)]!)),
    isAccurate: maxQuantum * pickCount <= total,
    isUsable: maxQuantum * minPickCount <= total,
  })).filter(({ maxQuantum }) => maxQuantum >= finest);

  const within = (limitMs: number): number =>
    choices.findIndex(({ costMs }) => costMs - choices.at(-1)!.costMs <= limitMs);
  const wanted = choices.findLastIndex(({ isAccurate }) => isAccurate);
  // Choices go from fine to coarse, so the lower index is the finer one. We take the finest that
  // fits the estimate's share of the budget. If it misses the wanted accuracy, we go finer until we
  // reach that accuracy or the end of the overdraft.
  const affordable = Math.min(
    within(share * budgetMs),
    Math.max(wanted, within(MAX_OVERDRAFT * exactShare * budgetMs)),
  );
  const exactMs = sum(surveys.map(({ exactCostMs }) => exactCostMs));
  // `minPickCount` may demand a finer choice still. That must cost less than an exact answer, and
  // fit the stretched budget.
  const needed = Math.max(
    choices.findLastIndex(({ isUsable }) => isUsable),
    choices.findIndex(({ costMs }) => costMs < exactMs),
    within(STRETCHED_BUDGET_MS),
  );
  return choices[Math.min(affordable, needed)]!;
}

/** Returns how many picks a graph should have, or each point of a chart. */
export function wantedPicksOf({ steps, pickCount = WANTED_PICKS.graph }: Tolerance): number {
  return steps ? WANTED_PICKS.point : pickCount;
}

/** Returns the times of the first and last selected profile. */
export function surveyedRange(surveys: readonly LeafSurvey[]): QueryRange {
  return {
    startMs: Math.min(...surveys.map(({ firstMs }) => firstMs)),
    endMs: Math.max(...surveys.map(({ lastMs }) => lastMs)),
  };
}

export function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0);
}
