import { type Cell, coverageOf, isGauge } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";
import { mergeUsage, rangeLevelOf, type TimeGrid, type Usage } from "@hearth/analysis/usage";
import { buildOf, type ComparedProfiles, newVersionOf } from "@hearth/findings";

import type { ReducedFunctions } from "../functions/function-data.ts";
import { decodeUsage, type UsageReports } from "../usage/decode-usage.ts";
import { decodeCellsOfSides, type EncodedCells } from "./decode-cells.ts";

/** One compared selection: its cells (stacks summed by labels and time) and totals over time. */
interface CellsAndUsage {
  readonly cells: EncodedCells;
  readonly usage: UsageReports;
  /** The same usage in one step, grouped by the labels that describe a build. */
  readonly builds: UsageReports;
  /** If the cells are only a sample, the total of all selected samples. */
  readonly sampledTotal: number | undefined;
  /** If the cells are an estimate, the most that one retained sample stands for. */
  readonly samplingInterval?: number;
}

export interface ComparisonInputs {
  readonly profileTypeId: string;
  /** The length of the time buckets that was asked for. The cells may have longer ones. */
  readonly stepMs: number;
  /** The sums of all profiles, if a side is large and the caller needs them. */
  readonly whole: ReducedFunctions | undefined;
  /** The time that each side's rates are divided by. By default, it is the profiled time. */
  readonly divisorsMs?: readonly (number | undefined)[];
  readonly a: CellsAndUsage;
  readonly b: CellsAndUsage;
}

/** Turns the result of `fetchComparison` into the input of `compareProfiles`. */
export function decodeComparison(inputs: ComparisonInputs): ComparedProfiles {
  const { tree, sides, weighted } = decodeCellsOfSides([inputs.a.cells, inputs.b.cells]);
  const [a, b] = [inputs.a, inputs.b].map(({ usage, sampledTotal, samplingInterval }, i) => {
    const whole = mergeUsage(decodeUsage(usage).groups, usage.grid);
    const cells = sampledTotal === undefined ? sides[i]! : scaledTo(sampledTotal, sides[i]!);
    const coverage = coverageOf(whole, usage.grid);
    const divisorMs = inputs.divisorsMs?.[i] ?? coverage.coveredMs;
    return {
      ...coverage,
      ...(weighted[i]!.length > 0 && { weighted: weighted[i]! }),
      shown: {
        total: whole.total,
        level: rangeLevelOf(whole, { ...usage, divisorMs }, isGauge(inputs.profileTypeId)),
      },
      cells: samplingInterval ? cells.map((cell) => ({ ...cell, samplingInterval })) : cells,
      bucketsMs: bucketsOf(whole, usage.grid, inputs.stepMs),
    };
  });
  const isSampled = inputs.a.sampledTotal !== undefined || inputs.b.sampledTotal !== undefined;
  const builds = { a: decodeUsage(inputs.a.builds).groups, b: decodeUsage(inputs.b.builds).groups };
  return {
    tree,
    a: a!,
    b: b!,
    isGauge: isGauge(inputs.profileTypeId),
    builds: { a: buildOf(builds.a), b: buildOf(builds.b) },
    newVersion: newVersionOf(builds),
    ...(isSampled && { sampledBucketsMs: { a: a!.bucketsMs, b: b!.bucketsMs } }),
  };
}

/** All cells get the same factor, so that the smallest values still show what one sample weighs. */
function scaledTo(total: number, cells: readonly Cell[]): Cell[] {
  const factor = total / (sum(cells.map(({ values }) => sum(values))) || 1);
  return cells.map((cell) => ({
    ...cell,
    profileCount: factor * cell.profileCount,
    values: Float64Array.from(cell.values).map((value) => factor * value),
  }));
}

function bucketsOf({ counts }: Usage, grid: TimeGrid, stepMs: number): number[] {
  const timesMs = counts.flatMap((count, step) => (count > 0 ? grid.startMs + step * grid.stepMs : []));
  return timesMs.map((timeMs) => Math.floor(timeMs / stepMs) * stepMs);
}
