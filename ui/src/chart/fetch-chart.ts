import type { TimeGrid } from "@hearth/analysis";
import { INSTANCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { NO_VALUE } from "@hearth/reports/text/names";
import { profileType } from "@hearth/reports/text/profile-types";

import { querier } from "../api/client.ts";
import { selectionFields, type Selection } from "../selection/selection.ts";
import { gridFor } from "./axes.ts";
import {
  blankPartialEnds,
  dropIncompleteSteps,
  limitSeries,
  limitVersions,
  MAX_SERIES,
  type ChartData,
  type NamedLevels,
} from "./series.ts";

/**
 * The chart ranks versions by their age, and shows the mean of the lines that it leaves out. For
 * both purposes, we fetch many more series than it shows. The server picks instances by their
 * peaks, and other series by their sums.
 */
const MAX_CANDIDATES = 100;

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
  const { selection, splitBy, intervalMs, nowMs } = request;
  const { name, isGauge } = profileType(selection.typeId);
  const grid = gridFor(selection, intervalMs);
  const [[unsplit], parts] = await Promise.all([
    fetchLevels(request, grid, [], signal),
    splitBy ? fetchLevels(request, grid, [splitBy], signal) : [],
  ]);
  const overall = unsplit?.levels ?? emptyLevels(grid);
  const limit = isVersion(splitBy) ? limitVersions : limitSeries;
  const asLines = isDrawnAsLines(request);
  const series = limit(splitBy ? parts : [{ name, levels: overall }], overall, asLines);
  // A profile is stamped with its start time but arrives one interval later, so the data for the
  // last `intervalMs` before now is still incomplete.
  const chart = dropIncompleteSteps(
    { grid, series, overall, asLines },
    Math.min(selection.toMs, nowMs - intervalMs),
  );
  return isGauge ? chart : blankPartialEnds(chart);
}

/**
 * Fetches the levels (values per second, or a gauge's means per instance) of each series, largest
 * series first. Asks for more series than the chart shows, so that the caller can tell whether the
 * chart needs an "Others" series.
 */
async function fetchLevels(
  { selection, splitBy, ratesFromMs }: ChartRequest,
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
    limit: isDrawnAsLines({ selection, splitBy }) || isVersion(groupBy[0]) ? MAX_CANDIDATES : MAX_SERIES + 1,
  };
  const { series = [] } = await querier("selectSeries", request, signal);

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

/**
 * Tells whether series are drawn as lines rather than stacked. A gauge's series are each a mean per
 * instance, so their stack would not match the overall mean. Stacking instances would hide the one
 * that differs. See docs/concepts/charts.md#gauges.
 */
function isDrawnAsLines({ selection, splitBy }: Pick<ChartRequest, "selection" | "splitBy">): boolean {
  return profileType(selection.typeId).isGauge || INSTANCE_LABELS.includes(splitBy);
}

function isVersion(label = ""): boolean {
  return VERSION_LABELS.includes(label);
}

function emptyLevels({ stepCount }: TimeGrid): number[] {
  return Array<number>(stepCount).fill(NaN);
}
