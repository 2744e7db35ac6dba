import type { TimeGrid } from "@hearth/analysis";
import { NO_VALUE } from "@hearth/reports/text/names";
import { profileType } from "@hearth/reports/text/profile-types";

import { querier } from "../api/client.ts";
import { selectionFields, type Selection } from "../selection/selection.ts";
import { gridFor } from "./axes.ts";
import {
  blankPartialEnds,
  dropIncompleteSteps,
  limitVersions,
  type ChartData,
  type NamedLevels,
} from "./series.ts";

/** The server picks instances by their peaks, and other series by their sums. */
const MAX_SERIES = 100;
/** Fewer steps with profiles than this make no line that would be worth smoothing. */
const MIN_SMOOTHED_STEPS = 10;

export interface ChartRequest {
  readonly selection: Selection;
  /** The label that splits the chart, or "" for a single series. */
  readonly splitBy: string;
  /** The time between two profiles of a process. */
  readonly intervalMs: number;
  /** Rates count from here: the range's start, or the tenant's first profile if that is later. */
  readonly ratesFromMs: number;
  readonly nowMs: number;
}

export async function fetchChart(request: ChartRequest, signal: AbortSignal): Promise<ChartData> {
  const { selection, splitBy } = request;
  // A gauge's series are each a mean per instance, so their stack would not match the overall mean.
  // See docs/concepts/charts.md#gauges.
  const { name, isGauge: asLines } = profileType(selection.typeId);
  return fetchOnFittingGrid(request, async (grid) => {
    const [[unsplit], parts] = await Promise.all([
      fetchLevels(request, grid, [], signal),
      splitBy ? fetchLevels(request, grid, [splitBy], signal) : [],
    ]);
    const overall = unsplit?.levels ?? emptyLevels(grid);
    const series = limitVersions(splitBy ? parts : [{ name, levels: overall }], overall, asLines);
    return { grid, series, overall, asLines };
  });
}

/** Returns the levels of each value of the label `splitBy`, on the steps of the large chart. */
export async function fetchValueLevels(
  request: ChartRequest,
  signal: AbortSignal,
): Promise<readonly NamedLevels[]> {
  const chart = await fetchOnFittingGrid(request, async (grid) => {
    const parts = await fetchLevels(request, grid, [request.splitBy], signal);
    const overall = emptyLevels(grid).map(
      (_, step) => parts.reduce((sum, { levels }) => sum + (levels[step] || 0), 0) || NaN,
    );
    return { grid, series: parts.map((part) => ({ ...part, color: "" })), overall };
  });
  return chart.series;
}

/**
 * Steps that follow the interval between profiles keep the line of a steady service flat. For a few
 * profiles, such as files that somebody uploads now and then, they would only blur when each one
 * ran, and cut off both ends of the range. Such a chart is loaded again with the shortest steps.
 */
async function fetchOnFittingGrid(
  request: ChartRequest,
  fetchOn: (grid: TimeGrid) => Promise<ChartData>,
): Promise<ChartData> {
  const smooth = await fetchOn(gridFor(request.selection, request.intervalMs));
  const fine = gridFor(request.selection, 0);
  const isSparse = smooth.overall.filter(Number.isFinite).length < MIN_SMOOTHED_STEPS;
  const chart = isSparse && fine.stepMs < smooth.grid.stepMs ? await fetchOn(fine) : smooth;
  return withCompleteSteps(chart, request);
}

function withCompleteSteps(whole: ChartData, { selection, intervalMs, nowMs }: ChartRequest): ChartData {
  // A profile is stamped with its start time but arrives one interval later, so the data for the
  // last `intervalMs` before now is still incomplete.
  const chart = dropIncompleteSteps(whole, Math.min(selection.toMs, nowMs - intervalMs));
  return profileType(selection.typeId).isGauge ? chart : blankPartialEnds(chart);
}

/** Fetches the levels (values per second, or a gauge's means per instance) of each series. */
async function fetchLevels(
  { selection, ratesFromMs }: ChartRequest,
  grid: TimeGrid,
  groupBy: readonly string[],
  signal: AbortSignal,
): Promise<NamedLevels[]> {
  const { isGauge } = profileType(selection.typeId);
  const { startMs, stepMs, stepCount } = grid;
  // SelectSeries identifies each step by its last millisecond.
  const start = startMs + stepMs - 1;
  const request = {
    ...selectionFields(selection),
    start,
    end: start + (stepCount - 1) * stepMs,
    step: stepMs / 1000,
    groupBy,
    limit: MAX_SERIES,
  };
  const options = selection.includeIdle ? "; include-idle=true" : "";
  const { series = [] } = await querier("selectSeries", request, signal, options);

  // A range within one step gets that whole step, which the start of the range must not shorten.
  const firstMs = ratesFromMs > selection.fromMs ? ratesFromMs : 0;
  const secondsUntil = (lastMs: number): number => Math.min(stepMs, lastMs + 1 - firstMs) / 1000;
  return series.map(({ labels, points = [] }) => {
    const levels = emptyLevels(grid);
    for (const { timestamp, value = 0 } of points)
      levels[Math.round((Number(timestamp) - start) / stepMs)] = isGauge
        ? value
        : value / secondsUntil(Number(timestamp));
    return { name: labels?.[0]?.value ?? NO_VALUE, levels };
  });
}

function emptyLevels({ stepCount }: TimeGrid): number[] {
  return Array<number>(stepCount).fill(NaN);
}
