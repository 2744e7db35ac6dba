import { NO_PROFILES, type TimeGrid } from "@hearth/analysis";
import { errorOf } from "@hearth/analysis/estimate";
import type { GetFunctionHistoryResponse } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import { equals, formatFilters } from "@hearth/reports/text/filters";
import { NO_VALUE } from "@hearth/reports/text/names";
import { profileType } from "@hearth/reports/text/profile-types";
import { shortNamesFor } from "@hearth/reports/text/short-names";

import { analysisService } from "../api/client.ts";
import { filtersOf } from "../selection/sample-ids.ts";
import { analysisFields, type Selection } from "../selection/selection.ts";
import { OTHERS_COLOR, type ChartData, type Series } from "./series.ts";

/** Each series of a split chart costs a request, so a chart with more is not split. */
const MAX_SPLIT_SERIES = 6;

/** A dummy name for when only totals are needed. Without one, the server would rank functions. */
const ANY_NAME = "main";

export interface SplitChart extends ChartData {
  readonly splitBy: string;
  /** True for a span or trace, whose levels are the totals of their steps. */
  readonly levelsAreTotals?: boolean;
}

export type History = Json<GetFunctionHistoryResponse>;

export interface FunctionSeries extends Series {
  /** The full name. Undefined for the series that sums up all other functions. */
  readonly functionName?: string;
}

/**
 * Narrows a chart of all stacks to those that pass the selection's filters and contain a function.
 * The series keep their names and colors.
 *
 * @param functionName - empty if only the filters narrow the chart.
 */
export async function fetchNarrowedChart(
  allStacks: SplitChart,
  { selection, functionName }: { readonly selection: Selection; readonly functionName: string },
  signal: AbortSignal,
): Promise<SplitChart> {
  const { grid } = allStacks;
  const type = profileType(selection.typeId);
  const fetchLevels = async (
    selector: string,
    unfiltered: readonly number[],
  ): Promise<Pick<Series, "levels" | "errors"> & Pick<History, "levelsAreTotals">> => {
    const history = await fetchHistory(
      allStacks,
      { ...selection, selector },
      [functionName || ANY_NAME],
      signal,
    );
    const { estimate, levelsAreTotals = false, functions: [named] = [] } = history;
    const levels = levelsOn(grid, history, functionName ? named?.points : history.totalPoints);
    if (!estimate) return { levels, levelsAreTotals };
    if (functionName) return { levels, errors: levelsOn(grid, history, named?.errors) };
    // The server sends margins of error only for functions. For totals, we derive them from the
    // sampling interval (the most that one sample stands for), converted to the chart's unit.
    const sum = unfiltered.reduce((total, level) => total + (level || 0), 0);
    return {
      levels,
      errors: levels.map((level) => errorOf(level, (estimate.samplingInterval! / estimate.total!) * sum)),
    };
  };
  const fetchPart = async (part: Series): Promise<Series> => {
    const filter = equals(allStacks.splitBy, part.name === NO_VALUE ? "" : part.name);
    const selector = `{${formatFilters([...filtersOf(selection), filter])}}`;
    return { ...part, ...(await fetchLevels(selector, part.levels)) };
  };
  const splitBy = allStacks.series.length <= MAX_SPLIT_SERIES ? allStacks.splitBy : "";
  const [overall, parts] = await Promise.all([
    fetchLevels(selection.selector, allStacks.overall),
    Promise.all(splitBy ? allStacks.series.map(fetchPart) : []),
  ]);
  const series = splitBy ? parts : [{ name: type.name, color: "var(--series-0)", ...overall }];
  const asLines = splitBy ? allStacks.asLines : type.isGauge;
  return {
    grid,
    series,
    asLines,
    overall: withGapsOf(allStacks, overall.levels),
    splitBy,
    // A total is no share of a rate.
    ...(overall.levelsAreTotals && !type.isGauge
      ? { levelsAreTotals: true }
      : { allStacks: allStacks.overall }),
  };
}

/** Splits a chart by the functions that cost the most. */
export async function fetchTopChart(
  allStacks: ChartData,
  selection: Selection,
  signal: AbortSignal,
): Promise<SplitChart> {
  const { grid } = allStacks;

  const history = await fetchHistory(allStacks, selection, [], signal);
  return {
    grid,
    series: topSeries(grid, history),
    overall: withGapsOf(allStacks, levelsOn(grid, history, history.totalPoints)),
    splitBy: "",
    addsUp: true,
    ...(history.levelsAreTotals
      ? { levelsAreTotals: true }
      : selection.filter && { allStacks: allStacks.overall }),
  };
}

/**
 * Places a history's points (values per second, or a gauge's means per instance) on the chart's
 * grid, which has the same step.
 */
export function levelsOn(grid: TimeGrid, { startMs = 0 }: History, points: readonly number[] = []): number[] {
  const offset = Math.round((grid.startMs - startMs) / grid.stepMs);
  return Array.from({ length: grid.stepCount }, (_, step) => {
    const point = points[step + offset] ?? NO_PROFILES;
    return point === NO_PROFILES ? NaN : point;
  });
}

/** Returns a series for each top function, and one for what they leave of the total. */
export function topSeries(grid: TimeGrid, history: History): FunctionSeries[] {
  const shorten = shortNamesFor((history.functions ?? []).map(({ name = "" }) => name));
  const top = (history.functions ?? []).map(({ name = "", points, errors }, index) => ({
    name: shorten(name),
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

/** Sets a step to NaN if it is NaN in the given chart, as when the service starts or stops. */
function withGapsOf({ overall }: ChartData, levels: readonly number[]): number[] {
  return levels.map((level, step) => (Number.isNaN(overall[step]) ? NaN : level));
}

function fetchHistory(
  { grid: { startMs, stepMs, stepCount } }: ChartData,
  selection: Selection,
  functionNames: readonly string[],
  signal: AbortSignal,
): Promise<History> {
  const times = { start: startMs, end: startMs + stepCount * stepMs, stepMs };
  return analysisService(
    "getFunctionHistory",
    { ...analysisFields(selection), ...times, functionNames },
    signal,
  );
}
