import type { TimeGrid } from "@hearth/analysis";
import { compareNames } from "@hearth/reports/text/names";
import type { TimeRange } from "@hearth/reports/text/time-range";

import { type IndexRange, indexRangesOf } from "./paths.ts";

/** The number of colors in the palette. */
const COLOR_COUNT = 8;
const MAX_VERSIONS = 24;

export const OTHERS_COLOR = "var(--edge)";

export interface NamedLevels {
  readonly name: string;
  /**
   * The value per second (or a gauge's mean per instance) in each step, or NaN if the step has no
   * profiles.
   */
  readonly levels: readonly number[];
}

export interface Series extends NamedLevels {
  readonly color: string;
  /** For an estimate, how far each level may be off in either direction. */
  readonly errors?: readonly number[] | undefined;
}

export interface ChartData {
  readonly grid: TimeGrid;
  readonly series: readonly Series[];
  /** The level of all series together. For a gauge, this is the mean per instance. */
  readonly overall: readonly number[];
  /** The level of all stacks, if the chart shows only some of them. */
  readonly allStacks?: readonly number[];
  /**
   * If true, the series are functions. They are parts of the same profiles, so they add up to the
   * total even for a gauge, whose series are otherwise means over different instances. See
   * docs/concepts/charts.md#gauges.
   */
  readonly addsUp?: boolean;
  /** If true, each series is a line of its own, so that they can be compared with each other. */
  readonly asLines?: boolean | undefined;
}

export interface Layer extends Series {
  /** The upper edge of the layer below. */
  readonly base: readonly number[];
}

/**
 * Orders versions by their arrival, and combines the oldest ones if there are too many. Ranking by
 * size would hide the newest version, which has had the least time. Colors repeat, because versions
 * that are eight releases apart rarely run together.
 */
export function limitVersions(
  parts: readonly NamedLevels[],
  overall: readonly number[],
  asLines: boolean,
): Series[] {
  const arrivalOf = ({ levels }: NamedLevels): number => levels.findIndex(Number.isFinite);
  const ordered = parts.toSorted((a, b) => arrivalOf(a) - arrivalOf(b) || compareNames(a.name, b.name));
  const [visible, rest] = [ordered.slice(-MAX_VERSIONS), ordered.slice(0, -MAX_VERSIONS)];
  const colored = visible.map((each, index) => ({ ...each, color: `var(--series-${index % COLOR_COUNT})` }));
  if (rest.length === 0) return colored;
  const levels = overall.map((total, step) =>
    asLines
      ? meanOf(rest.map((each) => each.levels[step] ?? NaN))
      : Math.max(0, total - visible.reduce((sum, each) => sum + (each.levels[step] || 0), 0)),
  );
  return [...colored, { name: asLines ? "Mean of the others" : "Others", color: OTHERS_COLOR, levels }];
}

/** Ignores the steps without profiles. */
function meanOf(levels: readonly number[]): number {
  const known = levels.filter(Number.isFinite);
  return known.reduce((sum, level) => sum + level, 0) / known.length;
}

/**
 * Removes the steps that end after `completeMs`. Their profiles have not all arrived, so the line
 * would seem to drop. If a line begins in those steps, as for a file that has just been uploaded,
 * nothing is removed.
 */
export function dropIncompleteSteps(chart: ChartData, completeMs: number): ChartData {
  const { grid, series } = chart;
  const overall = chart.overall.slice(0, Math.max(0, Math.floor((completeMs - grid.startMs) / grid.stepMs)));
  const stepCount = overall.length;
  const lastLine = indexRangesOf(chart.overall, Number.isFinite).at(-1);
  if (!lastLine || lastLine.start >= stepCount) return chart;
  return {
    ...chart,
    grid: { ...grid, stepCount },
    series: series.map((each) => ({ ...each, levels: each.levels.slice(0, stepCount) })),
    overall,
  };
}

/**
 * If the profiles begin or end within the chart, they fill only a part of their first or last step,
 * so the cost would seem lower there. Such a step is blanked, unless it is at least as high as its
 * neighbor.
 */
export function blankPartialEnds(chart: ChartData): ChartData {
  const { series, overall } = chart;
  const [first, last] = [overall.findIndex(Number.isFinite), overall.findLastIndex(Number.isFinite)];
  const isPartial = (step: number): boolean =>
    (step === first && first > 0 && overall[first]! < overall[first + 1]!) ||
    (step === last && last < overall.length - 1 && overall[last]! < overall[last - 1]!);
  const blank = (levels: readonly number[]): number[] =>
    levels.map((level, step) => (isPartial(step) ? NaN : level));
  return {
    ...chart,
    series: series.map((each) => ({ ...each, levels: blank(each.levels) })),
    overall: blank(overall),
  };
}

/** Puts each series on top of the previous one. Steps without any profile stay NaN. */
export function stack({ series, overall }: ChartData): Layer[] {
  let top = overall.map((level): number => (Number.isNaN(level) ? NaN : 0));
  return series.map((each) => {
    const base = top;
    top = base.map((level, step) => level + (each.levels[step] || 0));
    return { ...each, base, levels: top };
  });
}

export function gapsOf({ overall }: ChartData): IndexRange[] {
  return indexRangesOf(overall, Number.isNaN);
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
