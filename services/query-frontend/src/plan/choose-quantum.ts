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

/** With this many picks, 1% of a graph is within 7%, and 1% of a step of a series within 10%. */
const WANTED_PICKS = { graph: 85_000, step: 42_000 };

/** A query may take this many times its budget in order to reach that accuracy. */
export const MAX_OVERDRAFT = 3;

/** Whatever the budget, copies may cost this much if `minPickCount` needs them. */
const STRETCHED_BUDGET_MS = 1_000;

/**
 * Chooses the finest copies that fit a budget. Reading the coarsest is the least that can be done,
 * so only the cost beyond that counts.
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
  const affordable = Math.min(
    within(share * budgetMs),
    Math.max(wanted, within(MAX_OVERDRAFT * exactShare * budgetMs)),
  );
  const exactMs = sum(surveys.map(({ exactCostMs }) => exactCostMs));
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
