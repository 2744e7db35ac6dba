/*
 * Divides a series into the straight lines that fit it best. A boundary between two of them is a
 * change point. Each one must improve the fit by more than a penalty, so noise yields none.
 *
 * Source: Killick, Fearnhead and Eckley, "Optimal Detection of Changepoints With a Linear
 * Computational Cost" (2012). They call the method PELT, for "pruned exact linear time".
 */

/** A straight line through the points from `start` up to, but not including, `end`. */
export interface Segment {
  readonly start: number;
  readonly end: number;
  /** The line's value at its first point. */
  readonly first: number;
  /** The change from one point to the next. */
  readonly slope: number;
}

/**
 * Returns the segments with the least sum of squared errors, where each parameter adds `penalty`. A
 * flat line has two parameters, its start and its height. A slope is a third.
 *
 * @remarks It takes linear time if change points are frequent, and quadratic time if there are none.
 */
export function findSegments(values: readonly number[], penalty: number): Segment[] {
  const sums = new RunningSums(values, penalty);
  // `costs[i]` is the least cost of the first `i` points, whose last segment begins at `starts[i]`.
  const costs = new Float64Array(values.length + 1);
  const starts = new Int32Array(values.length + 1);
  const candidates = new Int32Array(values.length + 1);
  const candidateCosts = new Float64Array(values.length + 1);
  let candidateCount = 1;
  for (let end = 1; end <= values.length; end++) {
    let least = Infinity;
    for (let i = 0; i < candidateCount; i++) {
      const start = candidates[i]!;
      const cost = (candidateCosts[i] = costs[start]! + sums.cost(start, end));
      if (cost >= least) continue;
      least = cost;
      starts[end] = start;
    }
    costs[end] = least + 2 * penalty;
    // A start that is already worse than a further sloped line here can never become the best one.
    let keptCount = 0;
    for (let i = 0; i < candidateCount; i++)
      if (candidateCosts[i]! <= least + 3 * penalty) candidates[keptCount++] = candidates[i]!;
    candidates[keptCount] = end;
    candidateCount = keptCount + 1;
  }
  const segments: Segment[] = [];
  for (let end = values.length; end > 0; end = starts[end]!) segments.push(sums.fit(starts[end]!, end));
  return segments.reverse();
}

/** Fits a line to any range of a series in constant time, by least squares. */
class RunningSums {
  readonly #values: Float64Array;
  readonly #squares: Float64Array;
  /** Sums each value times its index. */
  readonly #products: Float64Array;

  readonly #slopePenalty: number;

  constructor(values: readonly number[], slopePenalty: number) {
    this.#slopePenalty = slopePenalty;
    this.#values = new Float64Array(values.length + 1);
    this.#squares = new Float64Array(values.length + 1);
    this.#products = new Float64Array(values.length + 1);
    for (const [i, value] of values.entries()) {
      this.#values[i + 1] = this.#values[i]! + value;
      this.#squares[i + 1] = this.#squares[i]! + value * value;
      this.#products[i + 1] = this.#products[i]! + value * i;
    }
  }

  /** Returns the squared error of the line, plus the penalty if it has a slope. */
  cost(start: number, end: number): number {
    const sum = this.#values[end]! - this.#values[start]!;
    const flatError = this.#squares[end]! - this.#squares[start]! - (sum * sum) / (end - start);
    return flatError - Math.max(0, this.#gainOfSlope(start, end) - this.#slopePenalty);
  }

  fit(start: number, end: number): Segment {
    const count = end - start;
    const hasSlope = this.#gainOfSlope(start, end) > this.#slopePenalty;
    const slope = hasSlope ? this.#covariation(start, end) / indexVariation(count) : 0;
    const mean = (this.#values[end]! - this.#values[start]!) / count;
    return { start, end, first: mean - (slope * (count - 1)) / 2, slope };
  }

  /** Returns how much a slope lowers the squared error. */
  #gainOfSlope(start: number, end: number): number {
    const covariation = this.#covariation(start, end);
    return end - start > 1 ? (covariation * covariation) / indexVariation(end - start) : 0;
  }

  /** Sums each value times the distance of its index from the middle of the range. */
  #covariation(start: number, end: number): number {
    const sum = this.#values[end]! - this.#values[start]!;
    return this.#products[end]! - this.#products[start]! - (sum * (start + end - 1)) / 2;
  }
}

/** Sums the squared distances of `count` consecutive indexes from their middle. */
function indexVariation(count: number): number {
  return (count * (count * count - 1)) / 12;
}
