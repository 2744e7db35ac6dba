import { seededRandom } from "@hearth/runtime";
import { MeteringJudge, type SeriesJudge, type MeteringRules } from "./judge-series.ts";

/** A tenant's usage group rules, as plain data that can be sent to a worker thread. */
export interface MeteringTask {
  readonly rules: MeteringRules;
  /**
   * The seed for the random number generator that makes sampling decisions. We draw one number for
   * each profile that we evaluate.
   */
  readonly seed: number;
}

/** A cache of compiled metering rules, keyed by the JSON of the rules. */
const compiled = new Map<string, MeteringJudge>();
const MAX_COMPILED = 1000;

/**
 * Returns a function that applies the task's metering rules to a series. Each call to it
 * draws a new random number for its sampling decision.
 */
export function judgeOf({ rules, seed }: MeteringTask): SeriesJudge {
  const random = seededRandom(seed);
  const judge = compiledJudge(rules);
  return (labels) => judge.judge(labels, random.next());
}

function compiledJudge(rules: MeteringRules): MeteringJudge {
  const key = JSON.stringify(rules);
  let judge = compiled.get(key);
  if (!judge) {
    if (compiled.size >= MAX_COMPILED) compiled.clear();
    compiled.set(key, (judge = new MeteringJudge(rules)));
  }
  return judge;
}
