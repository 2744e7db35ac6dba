import { joinRuns, withPathsOf, type Run } from "@hearth/analysis";
import { compareProfiles, type Comparison } from "@hearth/findings";

import { totalOf } from "../sources/file-source.ts";
import { InvalidQueryError, quote, quoteIfNeeded } from "../sources/no-data.ts";
import type { Sides, Source } from "../sources/source.ts";

/**
 * Compares the runs of two programs.
 *
 * @param costs - the cost of one unit of work in each program. By default, it is the mean total of
 *   a run.
 */
export function compareRuns(
  runs: Sides<readonly Run[]>,
  profileTypeId: string,
  costs?: Sides<number>,
): Comparison {
  const { tree, aggregates } = joinRuns([...withPathsOf(runs.b, runs.a), ...runs.b]);
  const sideOf = (key: "a" | "b") => {
    const total = runs[key].reduce((sum, run) => sum + totalOf(run), 0);
    return {
      aggregates: key === "a" ? aggregates.slice(0, runs.a.length) : aggregates.slice(runs.a.length),
      profileCount: runs[key].length,
      // `compareProfiles` compares totals per second, so we let each unit of work last one second.
      coveredMs: 1000 * (costs ? total / costs[key] : runs[key].length),
    };
  };
  return compareProfiles(
    { tree, a: sideOf("a"), b: sideOf("b"), isGauge: false },
    { profileTypeId, omitGraph: true },
  );
}

/** @throws {InvalidQueryError} if the values of the sides have different units. */
export function commonType({ a, b }: Sides<Source>): string {
  if (a.type.unit === b.type.unit) return a.type.id;
  throw new InvalidQueryError(
    `cannot compare ${quoteIfNeeded(a.type.unit)} in ${quote(a.name)} with ${quoteIfNeeded(b.type.unit)} in ${quote(b.name)}`,
  );
}

/** Returns the geometric mean, since costs are compared by their ratio. */
export function meanCosts({ a, b }: Sides<readonly number[]>): Sides<number> {
  const meanOf = (costs: readonly number[]): number =>
    Math.exp(costs.reduce((sum, cost) => sum + Math.log(cost), 0) / costs.length);
  return { a: meanOf(a), b: meanOf(b) };
}
