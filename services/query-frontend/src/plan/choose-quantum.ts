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
}

/**
 * The number of picks that an estimate aims for. A function with 1% of a graph then has 850 picks,
 * and an error of 2 / √850, or 7%. In one step of a series it has 420, and an error of 10%.
 */
const WANTED_PICKS = { graph: 85_000, step: 42_000 };

/** A query may take this many times its budget in order to reach that accuracy. */
export const MAX_OVERDRAFT = 3;

/** Whatever the budget, copies may cost this much if `minPickCount` needs them. */
const STRETCHED_BUDGET_MS = 1_000;

/**
 * Chooses the limit on the quantum, and with it the copies that backends read. No answer is cheaper
 * than one from the coarsest copies, so only the cost beyond theirs counts against the budget.
 * docs/internals/long-ranges.md#the-budget has an example.
 */
export function chooseQuantum(
  surveys: readonly LeafSurvey[],
  {
    exactShare = 1,
    share = 1 / 2,
    steps,
    pickCount: ofGraph = WANTED_PICKS.graph,
    minPickCount = 0,
  }: Tolerance,
  budgetMs: number,
): QuantumChoice {
  const total = sum(surveys.map((survey) => survey.total));
  const { startMs, endMs } = surveyedRange(surveys);
  const pickCount = steps ? WANTED_PICKS.step * Math.max(1, (endMs - startMs) / steps.stepMs) : ofGraph;
  // It would be no use to read some datasets more finely than a rollup among them allows.
  const finest = Math.max(...surveys.map(({ finestQuantum }) => finestQuantum));
  const choices = SURVEYED_QUANTA.map((maxQuantum, i) => ({
    maxQuantum,
    costMs: sum(surveys.map(({ costsMs, refinement }) => costsMs[Math.max(0, i - refinement)]!)),
    isAccurate: maxQuantum * pickCount <= total,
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
    choices.findLastIndex(({ maxQuantum }) => maxQuantum * minPickCount <= total),
    choices.findIndex(({ costMs }) => costMs < exactMs),
    within(STRETCHED_BUDGET_MS),
  );
  return choices[Math.min(affordable, needed)]!;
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
