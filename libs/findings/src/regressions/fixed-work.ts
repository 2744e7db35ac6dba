/*
 * In production, more cost may mean more load, so only proportions say something about the code. In
 * a benchmark the work is known, and the total says something too. So we compare the runs of a
 * baseline (side A) and a candidate (side B) in two ways. The total shows code that is uniformly
 * slower, but it moves with the speed of the machine. Proportions don't, so they show a smaller
 * change in one function. docs/guides/performance-gate.md has more.
 */
import { mean, sum } from "@hearth/analysis/statistics";

import { mapSides, type Sides } from "./row-table.ts";
import { type ChangeEstimate, estimateOf, type Finding, pointEstimate } from "./finding.ts";
import { significantZ } from "./shares.ts";

export interface FixedWork {
  /** The cost of one unit of work in each run, above 0. Undefined if the work is unknown. */
  readonly costs: Sides<readonly number[]> | undefined;
  /** The variance of log(cost of B / cost of A) that is due to the profiler's random sampling. */
  readonly samplingVariance: number;
  /** The comparison of the sides' proportions, if both have stacks. */
  readonly finding: Finding | undefined;
}

export interface FixedWorkOptions {
  /** The largest increase that is accepted, as a fraction. */
  readonly maxIncrease: number;
  /** The expected standard deviation of identical runs, as a fraction. More runs override it. */
  readonly noise: number;
  /** The number of benchmarks that are evaluated together. Each is a chance for a false alarm. */
  readonly testCount: number;
  /**
   * Whether the nth runs of A and B ran at the same time on one CPU core. The verdict then depends
   * only on their totals.
   */
  readonly isPaired?: boolean;
}

export interface FixedWorkVerdict extends ChangeEstimate {
  /**
   * "noise" means that the cost rose by more than is accepted, but by no more than runs differ.
   * "unclear" means that a function's share rose, and that the total is too noisy to tell why.
   */
  readonly verdict: "slower" | "faster" | "noise" | "unclear" | "unchanged";
  /** The test that the verdict and the estimate come from. */
  readonly basis: "total" | "functions";
  /** The smallest uniform slowdown that would have been found. Infinite if the work is unknown. */
  readonly smallestVisibleChange: number;
}

/** The expected noise counts as much as this many further runs. */
const PRIOR_RUNS = 2;
/**
 * A machine's speed also drifts between the runs of A and those of B, which the spread within a
 * side does not reveal. We assume that the drift is this share of the expected noise.
 */
const DRIFT_SHARE = 0.4;

/** Decides whether the same work costs more in B than in A. */
export function evaluateFixedWork(work: FixedWork, options: FixedWorkOptions): FixedWorkVerdict {
  const { finding } = work;
  const total = testTotal(work, options);
  if (options.isPaired && work.costs) return total;
  const hasRisen = finding?.verdict === "slower" || finding?.verdict === "changed";
  if (!hasRisen || finding.change <= options.maxIncrease || total.verdict === "slower") return total;
  const byFunctions = { ...total, basis: "functions" as const, ...estimateOf(finding) };
  if (!work.costs || total.change > 0) return { ...byFunctions, verdict: "slower" };
  // A function also gains share if the others get faster. But a total that has not risen proves
  // that only if a faster machine cannot explain it.
  const isRefuted = total.changeHigh < Math.max(options.maxIncrease, finding.changeLow);
  return isRefuted ? total : { ...byFunctions, verdict: "unclear" };
}

function testTotal(
  { costs, samplingVariance }: FixedWork,
  { maxIncrease, noise, testCount, isPaired }: FixedWorkOptions,
): FixedWorkVerdict {
  if (!costs)
    return { ...pointEstimate(0), verdict: "unchanged", basis: "functions", smallestVisibleChange: Infinity };
  const { a, b } = mapSides(costs, (side) => side.map(Math.log));
  // The speed of the machine differs from pair to pair, but cancels out within each.
  const groups =
    isPaired && a.length === b.length ? [b.map((value, i) => (value - a[i]!) / Math.SQRT2)] : [a, b];
  const squares = sum(groups.flatMap((group) => group.map((value) => (value - mean(group)) ** 2)));
  const variance = (PRIOR_RUNS * noise ** 2 + squares) / (PRIOR_RUNS + groups.flat().length - groups.length);
  const drift = DRIFT_SHARE * noise;
  const error = Math.sqrt(variance * (1 / a.length + 1 / b.length) + drift ** 2 + samplingVariance);
  const [shift, margin] = [mean(b) - mean(a), significantZ(testCount) * error];
  const change = Math.expm1(shift);
  const rise = shift > margin ? "slower" : "noise";
  return {
    verdict: change > maxIncrease ? rise : -shift > margin && -change > maxIncrease ? "faster" : "unchanged",
    basis: "total",
    change,
    // The 95% confidence interval.
    changeLow: Math.expm1(shift - 1.96 * error),
    changeHigh: Math.expm1(shift + 1.96 * error),
    smallestVisibleChange: Math.max(maxIncrease, Math.expm1(margin)),
  };
}
