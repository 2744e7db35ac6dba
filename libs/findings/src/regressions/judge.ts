import { largest } from "@hearth/analysis/statistics";

import type { Verdict } from "../verdicts.ts";
import type { Measurement } from "./measure.ts";
import { findOffsets, neighborsOf } from "./moved-cost.ts";
import { findBusierPath } from "./traffic-mix.ts";
import { type Direction, MIN_CHANGE, movedUnits, type TestedUnit, totalChangeOf } from "./unit-tests.ts";

export interface Judgment {
  readonly verdict: Exclude<Verdict, "leak" | "too_early">;
  /** The units that the verdict is about, the most certain one first. */
  readonly causes: readonly TestedUnit[];
  /** The units whose changes add up to the headline number. */
  readonly counted: readonly TestedUnit[];
  /** For "mix", the path or endpoint that ran more often. */
  readonly busierName?: string;
  /** For "moved", the unit that lost the most. */
  readonly source?: TestedUnit | undefined;
}

/** If no function changed, a total that moved by at least this much is worth explaining. */
const MIN_UNIFORM_CHANGE = 0.12;

/** Each check of a path takes a pass over the tree, so only the leading causes get one. */
const MAX_CHECKED_PATHS = 8;

/** Decides what the tests mean. */
export function judge(measurement: Measurement, totalChange: number): Judgment {
  const { tests, busierEndpoint, isSideBySide } = measurement;
  const rise = explainRise(measurement);
  // A busier path is often most of the profile, and it says more than "cannot tell" would.
  if (rise?.verdict === "mix") return rise;
  const counted = tests.units.filter(({ column }) => !tests.unchanged.units.has(column));
  if (!tests.isLoadKnown) return { verdict: "unclear", causes: [], counted };
  if (rise?.verdict === "slower") return rise;
  const fall = explain(measurement, movedUnits(tests, -1), -1);
  if (fall?.verdict === "faster") return fall;
  if (rise) return rise;
  if (busierEndpoint) return { verdict: "mix", causes: [], counted, busierName: busierEndpoint };
  // Totals of sides that ran together mostly reflect how many instances each had.
  const isUniform = !isSideBySide && Math.abs(totalChange) >= MIN_UNIFORM_CHANGE;
  return { verdict: isUniform ? "uniform" : "unchanged", causes: [], counted };
}

function explainRise(measurement: Measurement): Judgment | undefined {
  const risen = movedUnits(measurement.tests, 1);
  // Sides that ran together got the same traffic, and labels have already evened it out.
  if (measurement.isSideBySide || measurement.isByEndpoint) return explain(measurement, risen, 1);
  const paths = risen.slice(0, MAX_CHECKED_PATHS).map((unit) => findBusierPath(measurement, unit));
  const busierName = paths.find((path) => path !== undefined);
  if (busierName === undefined) return explain(measurement, risen, 1);
  const alone = risen.filter((_, i) => i < paths.length && paths[i] === undefined);
  return totalChangeOf(alone) >= totalChangeOf(risen) / 2
    ? explain(measurement, alone, 1)
    : { verdict: "mix", causes: risen, counted: risen, busierName };
}

function explain(
  { attribution, tests }: Measurement,
  causes: readonly TestedUnit[],
  direction: Direction,
): Judgment | undefined {
  if (causes.length === 0) return undefined;
  const offsets = findOffsets(attribution, tests, causes, direction);
  const gross = direction * totalChangeOf(causes);
  const net = gross + direction * totalChangeOf(offsets);
  if (net < gross / 2 || net < MIN_CHANGE) {
    const source = largest(offsets, ({ change }) => -change);
    return { verdict: "moved", causes, counted: [...causes, ...offsets], source };
  }
  // A change often spills into a caller or callee that moved too little to be named.
  const neighbors = neighborsOf(attribution, causes);
  const followers = tests.units.filter(
    ({ z, column }) => direction * z > 0 && neighbors.has(column.unit) && !tests.unchanged.units.has(column),
  );
  return {
    verdict: direction > 0 ? "slower" : "faster",
    causes,
    counted: [...causes, ...offsets, ...followers],
  };
}
