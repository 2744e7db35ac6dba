import { NO_PROFILES, parseFunctionName, type TimeGrid } from "@hearth/analysis";
import type { GetFunctionHistoryResponse } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import type { TimeRange } from "@hearth/reports/text/time-range";

import { meanOf, OTHERS_COLOR, type Series } from "../chart/series.ts";

export type History = Json<GetFunctionHistoryResponse>;

export interface FunctionSeries extends Series {
  /** The full name. Undefined for the series that sums up all other functions. */
  readonly functionName?: string;
}

/** Places a history's points (usage levels) on the chart's grid, which has the same step. */
export function levelsOn(grid: TimeGrid, { startMs = 0 }: History, points: readonly number[] = []): number[] {
  const offset = Math.round((grid.startMs - startMs) / grid.stepMs);
  return Array.from({ length: grid.stepCount }, (_, step) => {
    const point = points[step + offset] ?? NO_PROFILES;
    return point === NO_PROFILES ? NaN : point;
  });
}

/** Returns a series for each top function, and one for what they leave of the total. */
export function topSeries(grid: TimeGrid, history: History): FunctionSeries[] {
  const top = (history.functions ?? []).map(({ name = "", points, errors }, index) => ({
    name: parseFunctionName(name).short,
    functionName: name,
    levels: levelsOn(grid, history, points),
    errors: history.estimate && levelsOn(grid, history, errors),
    color: `var(--series-${index})`,
  }));
  const totals = levelsOn(grid, history, history.totalPoints);
  const rest = totals.map((total, step) =>
    Math.max(
      0,
      top.reduce((left, { levels }) => left - (levels[step] || 0), total),
    ),
  );
  // The tolerance hides what is only a rounding error.
  const hasRest = rest.some((level, step) => level > 1e-9 * totals[step]!);
  return hasRest ? [...top, { name: "Others", color: OTHERS_COLOR, levels: rest }] : top;
}

/** Returns the mean of the steps that have profiles and overlap a range, or of all such steps. */
export function meanWithin(
  { startMs, stepMs }: TimeGrid,
  levels: readonly number[],
  range?: TimeRange,
): number {
  if (!range) return meanOf(levels);
  const first = Math.max(0, Math.floor((range.fromMs - startMs) / stepMs));
  return meanOf(levels.slice(first, Math.max(0, Math.ceil((range.toMs - startMs) / stepMs))));
}
