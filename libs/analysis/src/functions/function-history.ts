import { type CellProfile, sumCells } from "../cells/cell-profile.ts";
import { NO_PROFILES } from "../usage/no-profiles.ts";
import { compareText } from "../compare-text.ts";
import { identifyFunctions, selfByFunctionNode } from "../names/identify-functions.ts";
import type { TimeGrid } from "../usage/usage.ts";
import { indexFunctions } from "./function-index.ts";

/** Values in each step of a grid. */
export interface StepSums {
  /** Profiles count whether or not they contain any of the functions. */
  readonly profileCounts: Float64Array;
  readonly totals: Float64Array;
  readonly functions: readonly { readonly name: string; readonly sums: Float64Array }[];
}

/** Holds the inputs for turning sums into levels. */
export interface HistoryTimes {
  readonly grid: TimeGrid;
  /** The half-open range that was read. It may cover only a part of the first and last step. */
  readonly startMs: number;
  readonly endMs: number;
  readonly intervalMs: number;
  /** The time from the first profile to the end of the last one. */
  readonly coveredMs: number;
}

export interface FunctionHistory {
  readonly name: string;
  readonly total: number;
  readonly points: readonly number[];
}

export interface HistoryReport {
  readonly startMs: number;
  readonly stepMs: number;
  readonly isGauge: boolean;
  readonly functions: readonly FunctionHistory[];
  readonly totalPoints: readonly number[];
}

/** Converts sums to levels: the value per second, or the mean per profile for a gauge. */
export function reportHistory(steps: StepSums, times: HistoryTimes, isGauge: boolean): HistoryReport {
  const levels = (sums: Float64Array): number[] =>
    Array.from(steps.profileCounts, (count, step) =>
      count === 0 ? NO_PROFILES : sums[step]! / (isGauge ? count : secondsOf(times, step)),
    );
  return {
    startMs: times.grid.startMs,
    stepMs: times.grid.stepMs,
    isGauge,
    functions: steps.functions.map(({ name, sums }) => ({
      name,
      total: sums.reduce((total, sum) => total + sum, 0),
      points: levels(sums),
    })),
    totalPoints: levels(steps.totals),
  };
}

/**
 * Sums the `count` largest functions in each step. A stack counts toward its deepest own function,
 * or else toward the callee of its call pair, so the functions never add up to more than the total.
 *
 * @param profile - its cells must start where steps of the grid start.
 */
export function topFunctionSums(
  { tree, cells }: CellProfile,
  { startMs, stepMs, stepCount }: TimeGrid,
  { count, prefixes }: { readonly count: number; readonly prefixes: readonly string[] },
): StepSums {
  const identified = identifyFunctions(tree);
  const self = selfByFunctionNode(identified, sumCells(tree, cells));
  const { pairs, pairOf } = indexFunctions({ ...identified, self }, { prefixes });
  const nameOfPair = pairs.map(({ caller, callee }) => caller || callee);
  const totalByName = new Map<string, number>();
  for (let node = 1; node < self.length; node++) {
    const name = nameOfPair[pairOf[node]!]!;
    if (self[node]! > 0) totalByName.set(name, (totalByName.get(name) ?? 0) + self[node]!);
  }
  const functions = [...totalByName]
    .sort(([a, totalA], [b, totalB]) => totalB - totalA || compareText(a, b))
    .slice(0, count)
    .map(([name]) => ({ name, sums: new Float64Array(stepCount) }));
  const sumsByName = new Map(functions.map(({ name, sums }) => [name, sums]));
  const sumsOfPair = nameOfPair.map((name) => sumsByName.get(name));
  const [profileCounts, totals] = [new Float64Array(stepCount), new Float64Array(stepCount)];
  for (const { nodes, values, ...cell } of cells) {
    const step = Math.round((cell.startMs - startMs) / stepMs);
    profileCounts[step]! += cell.profileCount;
    for (let i = 0; i < nodes.length; i++) {
      const node = identified.nodeOf[nodes[i]!]!;
      const sums = node === 0 ? undefined : sumsOfPair[pairOf[node]!];
      totals[step]! += values[i]!;
      if (sums) sums[step]! += values[i]!;
    }
  }
  return { profileCounts, totals, functions };
}

/**
 * Returns the time that the profiles of a step stand for. It is less than the step if the range
 * ends within the step, or if the whole recording is shorter than a step.
 */
function secondsOf({ grid, startMs, endMs, intervalMs, coveredMs }: HistoryTimes, step: number): number {
  const fromMs = grid.startMs + step * grid.stepMs;
  const readMs = Math.min(endMs, fromMs + grid.stepMs) - Math.max(startMs, fromMs);
  return Math.min(grid.stepMs, Math.max(intervalMs, Math.min(readMs, coveredMs))) / 1000;
}
