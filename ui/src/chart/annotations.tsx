import type { TimeGrid } from "@hearth/analysis";
import type { TimeRange } from "@hearth/reports/text/time-range";
import type { ComponentChildren, VNode } from "preact";

import { fractionAt, rangeOfSteps } from "./grid.ts";
import { gapsOf, type ChartData } from "./series.ts";
import { timeTicks } from "./ticks.ts";

export interface Marker {
  readonly timeMs: number;
  readonly label: string;
}

interface AnnotationProps {
  readonly chart: ChartData;
  /** The chart's width in pixels. */
  readonly width: number;
}

interface BandProps {
  readonly class: string;
  readonly grid: TimeGrid;
  readonly range: TimeRange;
  readonly children?: ComponentChildren;
}

/** The width that a short label needs, in pixels. */
const LABEL_WIDTH = 74;
const CHARACTER_WIDTH = 6.5;

/** Covers a time range over the full height of the chart. */
export function Band({ grid, range, ...rest }: BandProps): VNode {
  const left = `${fractionAt(grid, range.fromMs) * 100}%`;
  const right = `${100 - fractionAt(grid, range.toMs) * 100}%`;
  return <div {...rest} style={{ inset: `0 ${right} 0 ${left}` }} />;
}

export function Gaps({ chart, width }: AnnotationProps): VNode[] {
  const { grid } = chart;
  return gapsOf(chart).map(({ start, end }) => (
    <Band class="chart-gap" grid={grid} range={rangeOfSteps(grid, start, end - 1)}>
      {((end - start) / grid.stepCount) * width > LABEL_WIDTH && <span>No profiles</span>}
    </Band>
  ));
}

export function TimeAxis({ chart: { grid }, width }: AnnotationProps): VNode[] {
  return timeTicks(rangeOfSteps(grid, 0, grid.stepCount - 1), width / LABEL_WIDTH)
    .map(({ timeMs, label }) => ({ x: Math.round(fractionAt(grid, timeMs) * width), label }))
    .filter(({ x }) => Math.min(x, width - x) > LABEL_WIDTH / 4)
    .map(({ x, label }) => (
      <span class="chart-time" style={{ left: `${x}px` }}>
        {label}
      </span>
    ));
}

/** Draws a line for each marker. Where labels would overlap, the newest one is shown. */
export function Markers({
  chart: { grid },
  width,
  markers,
}: AnnotationProps & { readonly markers: readonly Marker[] }): VNode[] {
  let freeWidth = Infinity;
  return markers
    .filter(({ timeMs }) => timeMs >= grid.startMs)
    .sort((a, b) => b.timeMs - a.timeMs)
    .map(({ timeMs, label }) => {
      const x = Math.round(fractionAt(grid, timeMs) * width);
      const labelWidth = Math.min(width / 2, label.length * CHARACTER_WIDTH);
      const left = Math.min(x, width - labelWidth);
      const fits = left + labelWidth < freeWidth;
      if (fits) freeWidth = left;
      return (
        <div class="chart-marker" style={{ left: `${x}px` }}>
          {fits && (
            <b class="cut" style={{ left: `${left - x - 2}px`, width: `${labelWidth}px` }}>
              {label}
            </b>
          )}
        </div>
      );
    });
}
