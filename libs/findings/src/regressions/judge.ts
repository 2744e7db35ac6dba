import { largest } from "@hearth/analysis/statistics";

import type { Verdict } from "../verdicts.ts";
import { addColumns, ratioOf } from "./cell-table.ts";
import type { Measurement } from "./measure.ts";
import { findOffsets, neighborsOf } from "./moved-cost.ts";
import { TrafficMix } from "./traffic-mix.ts";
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
  /** Whether more or fewer requests of one kind would look the same. */
  readonly mayBeTraffic?: boolean;
  /** For "unclear", the reason, unless it is that too much has changed. */
  readonly doubt?: Doubt;
}

export type Doubt =
  /** The unit lost share, but the rest may have become slower instead. */
  | { readonly type: "slower_rest"; readonly unit: TestedUnit }
  /** The unit waits longer, but no more than load can explain. */
  | { readonly type: "loaded_wait"; readonly unit: TestedUnit };

/** The unchanged code counts as steady if the logarithm of its growth is below this. */
const MAX_STEADY_GROWTH = 0.15;

/** It may also grow by this share of a unit's fall, as it does in a server that is always busy. */
const MAX_GROWTH_PER_FALL = 1 / 4;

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
  if (fall?.verdict === "faster") {
    if (isRealFall(measurement, fall.causes))
      return { ...fall, mayBeTraffic: areWholeHandlers(measurement, fall.causes) };
    return { verdict: "unclear", causes: [], counted, doubt: { type: "slower_rest", unit: fall.causes[0]! } };
  }
  if (rise) return rise;
  if (busierEndpoint) return { verdict: "mix", causes: [], counted, busierName: busierEndpoint };
  // Totals of sides that ran together mostly reflect how many instances each had.
  const isUniform = !isSideBySide && Math.abs(totalChange) >= MIN_UNIFORM_CHANGE;
  return { verdict: isUniform ? "uniform" : "unchanged", causes: [], counted };
}

/**
 * A unit also loses share if everything else gets slower. That is excluded if the unit has changed
 * inside, or if the rest has grown by much less than the unit fell.
 */
function isRealFall({ tests, steadyLoad, isSideBySide }: Measurement, units: readonly TestedUnit[]): boolean {
  if (isSideBySide || units[0]!.inner.length > 0) return true;
  const fallen = addColumns(
    tests.layout,
    units.map(({ column }) => column),
  );
  const fall = -Math.log(ratioOf(fallen) / steadyLoad);
  const growth = Math.log(tests.unchanged.load / steadyLoad);
  return growth <= Math.max(MAX_STEADY_GROWTH, MAX_GROWTH_PER_FALL * fall);
}

/** Sides that ran together got the same traffic, and labels have already evened it out. */
function hasSameMix({ isSideBySide, isByEndpoint }: Measurement): boolean {
  return isSideBySide || isByEndpoint;
}

function areWholeHandlers(measurement: Measurement, units: readonly TestedUnit[]): boolean {
  if (hasSameMix(measurement)) return false;
  const traffic = new TrafficMix(measurement);
  return units.every((unit) => traffic.isWholeHandler(unit));
}

function explainRise(measurement: Measurement): Judgment | undefined {
  const risen = movedUnits(measurement.tests, 1);
  if (hasSameMix(measurement)) return explain(measurement, risen, 1);
  if (risen.length === 0) return undefined;
  const traffic = new TrafficMix(measurement);
  const paths = risen.slice(0, MAX_CHECKED_PATHS).map((unit) => traffic.findBusierPath(unit));
  const busierName = paths.find((path) => path !== undefined);
  const alone = risen.filter((_, i) => (i < paths.length ? paths[i] : busierName) === undefined);
  if (busierName !== undefined && totalChangeOf(alone) < totalChangeOf(risen) / 2)
    return { verdict: "mix", causes: risen, counted: risen, busierName };
  const rise = explain(measurement, alone, 1);
  return rise && { ...rise, mayBeTraffic: alone.every((unit) => traffic.isWholeHandler(unit)) };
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
