import { seededRandom } from "@hearth/runtime";
import { MeteringEvaluator, type SeriesEvaluator, type MeteringRules } from "./evaluate-series.ts";

/**
 * The quota and sampling rules of a tenant's usage groups (configured sets of series), as plain
 * data that can be sent to a worker thread.
 */
export interface MeteringTask {
  readonly rules: MeteringRules;
  /** The seed for sampling decisions. We draw one random number for each profile. */
  readonly seed: number;
}

/** A cache of compiled metering rules, keyed by the JSON of the rules. */
const compiled = new Map<string, MeteringEvaluator>();
const MAX_COMPILED = 1000;

/**
 * Returns a function that applies the task's metering rules to a series. Each call to it
 * draws a new random number for its sampling decision.
 */
export function evaluatorOf({ rules, seed }: MeteringTask): SeriesEvaluator {
  const random = seededRandom(seed);
  const evaluator = compiledEvaluator(rules);
  return (labels) => evaluator.evaluate(labels, random.next());
}

function compiledEvaluator(rules: MeteringRules): MeteringEvaluator {
  const key = JSON.stringify(rules);
  let evaluator = compiled.get(key);
  if (!evaluator) {
    if (compiled.size >= MAX_COMPILED) compiled.clear();
    compiled.set(key, (evaluator = new MeteringEvaluator(rules)));
  }
  return evaluator;
}
