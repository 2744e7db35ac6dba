/*
 * More load makes every call pair grow by the same factor, while slower code affects only a few
 * pairs. The median of the pairs' ratios therefore measures the load.
 */
import type { FunctionSums } from "./function-index.ts";

export interface LoadEstimate {
  /** The work that B did, divided by the work that A did. */
  readonly ratio: number;
  /**
   * The share of a side's total that belongs to call pairs whose own ratio is close to `ratio`. It
   * is computed for both sides, and the larger share is used.
   */
  readonly unchangedShare: number;
}

/**
 * The number of call pairs that the median is taken over. We use only the largest pairs, because
 * the ratio of a pair with a handful of samples is mostly noise.
 */
const VOTING_PAIRS = 50;
const UNCHANGED_TOLERANCE = Math.log(1.2);

/**
 * Estimates B's load relative to A's. Neither side may be empty. Swapping the sides inverts the
 * ratio.
 */
export function estimateLoad(sideA: FunctionSums, sideB: FunctionSums): LoadEstimate {
  const pairs = Array.from(sideA.byPair, (a, i) => ({ a, b: sideB.byPair[i]! })).filter(
    ({ a, b }) => a > 0 && b > 0,
  );
  const votes = pairs
    .sort((x, y) => y.a + y.b - (x.a + x.b) || y.a * y.b - x.a * x.b)
    .slice(0, VOTING_PAIRS)
    // The precision of a ratio grows with the square root of the sample count. Taking the square
    // root also keeps one hot function from outweighing all the other pairs.
    .map(({ a, b }) => ({ ratio: b / a, weight: Math.sqrt(Math.min(a, b)) }));
  const ratio = weightedMedian(votes) ?? sideB.total / sideA.total;
  const unchanged = pairs.filter(({ a, b }) => Math.abs(Math.log(b / a / ratio)) <= UNCHANGED_TOLERANCE);
  const shareA = unchanged.reduce((sum, { a }) => sum + a, 0) / sideA.total;
  const shareB = unchanged.reduce((sum, { b }) => sum + b, 0) / sideB.total;
  return { ratio, unchangedShare: Math.max(shareA, shareB) };
}

function weightedMedian(votes: { ratio: number; weight: number }[]): number | undefined {
  const half = votes.reduce((sum, { weight }) => sum + weight, 0) / 2;
  const middle = (ordered: typeof votes): number | undefined => {
    let seen = 0;
    return ordered.find(({ weight }) => (seen += weight) >= half)?.ratio;
  };
  const low = middle(votes.sort((x, y) => x.ratio - y.ratio));
  const high = middle(votes.reverse());
  // If the weights split evenly, every ratio from `low` to `high` is a median. We choose the ratio
  // closest to 1, which assumes the smallest change in load.
  return low === undefined || high === undefined ? undefined : Math.min(Math.max(1, low), high);
}
