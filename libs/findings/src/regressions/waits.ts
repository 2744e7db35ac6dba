/*
 * Waiting does not follow the load as CPU time does. Twice the requests meet at a lock four times
 * as often. So shares prove little, and a wait must have grown by more than a usual change in load
 * could explain.
 */
import { isWaiting } from "@hearth/analysis";
import { mean, median, sum } from "@hearth/analysis/statistics";

import { LOCK_NOISE_FLOOR, MIN_LOCK_FACTOR, MIN_LOCK_LEVEL, MIN_WALL_FACTOR } from "../thresholds.ts";
import { type Column, columnOfAll, ratioOf } from "./row-table.ts";
import type { ChangeEstimate } from "./finding.ts";
import type { Evaluation } from "./evaluate.ts";
import type { Measurement } from "./measure.ts";
import type { TestedCostCenter } from "./significance.ts";

export function isLockTime(profileTypeId: string): boolean {
  return /^(?:mutex|block):[^:]*:nanoseconds:/u.test(profileTypeId);
}

/**
 * Changes the verdict "slower" to "unclear" for a profile type that measures waiting, such as wall
 * time, unless some code has grown steeply.
 */
export function discountWaits(
  { steadyLoad }: Measurement,
  evaluation: Evaluation,
  profileTypeId: string,
): Evaluation {
  if (evaluation.verdict !== "slower" || !isWaiting(profileTypeId)) return evaluation;
  const isSteep = ({ column, inner }: TestedCostCenter): boolean =>
    [column, ...column.costItems, ...inner.map((each) => each.column)].some(
      (part) =>
        ratioOf(part) >= MIN_WALL_FACTOR * steadyLoad &&
        gainOf(part, steadyLoad) >= gainOf(column, steadyLoad) / 2,
    );
  if (evaluation.causes.some(isSteep)) return evaluation;
  const doubt = { type: "loaded_wait" as const, costCenter: evaluation.causes[0]! };
  return { verdict: "unclear", causes: [], counted: evaluation.counted, doubt };
}

export interface LockEvaluation {
  /** The cost centers that wait much longer, the largest change first. */
  readonly costCenters: readonly TestedCostCenter[];
  /** Returns what some cost centers add, as a fraction of all the old waiting. */
  readonly estimate: (costCenters: readonly TestedCostCenter[]) => ChangeEstimate;
}

/**
 * Finds the cost centers that wait `MIN_LOCK_FACTOR` times as long as before, and not just in one
 * burst. They count only if together they have doubled the service's waiting, and added
 * `MIN_LOCK_LEVEL`.
 *
 * @param level - the waiting of the older side, in nanoseconds per second.
 */
export function evaluateLocks({ tests, steadyLoad }: Measurement, level = Infinity): LockEvaluation {
  const { layout } = tests;
  const changeOf = (column: Column): number => gainOf(column, steadyLoad) / layout.a.total;
  const estimate = (costCenters: readonly TestedCostCenter[]): ChangeEstimate => {
    const change = changeOf(columnOfAll(layout, costCenters));
    const { a, b } = columnOfAll(layout, tests.costCenters);
    const margin = Math.exp(1.96 * Math.hypot(relativeError(a), relativeError(b), LOCK_NOISE_FLOOR));
    return { change, changeLow: (1 + change) / margin - 1, changeHigh: (1 + change) * margin - 1 };
  };
  const costCenters = tests.costCenters
    .filter(({ column }) => ratioOf(column) >= MIN_LOCK_FACTOR * steadyLoad)
    // A single burst raises the mean far above the median.
    .filter(({ column }) => median([...column.b]) >= mean([...column.b]) / 4)
    .sort((x, y) => changeOf(y.column) - changeOf(x.column));
  // A renamed function looks like new waiting, so cap the change at the growth of the total.
  const change = Math.min(
    changeOf(columnOfAll(layout, costCenters)),
    layout.b.total / steadyLoad / layout.a.total - 1,
  );
  return { costCenters: change >= 1 && change * level >= MIN_LOCK_LEVEL ? costCenters : [], estimate };
}

function gainOf({ a, b }: Column, load: number): number {
  return sum(b) / load - sum(a);
}

/** Returns the standard error of the values' mean, as a fraction of that mean. */
function relativeError(values: Float64Array): number {
  const center = sum(values) / values.length;
  const squares = sum(values.map((value) => (value / center - 1) ** 2));
  return Math.sqrt(squares / (values.length * (values.length - 1))) || 0;
}
