import { formatShare } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { formatRange } from "@hearth/reports/text/times";
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import { useSize } from "../browser/layout.ts";
import { Store, useStore } from "../browser/store.ts";
import { Tooltip } from "../controls/tooltip.tsx";
import { useNow } from "../time/use-time-range.ts";
import { Band, Gaps, Markers, TimeAxis, type Marker } from "./annotations.tsx";
import { rangeOfSteps } from "./grid.ts";
import { areaPath, linePath, maxOf } from "./paths.ts";
import { stack, type ChartData, type Layer, type Series } from "./series.ts";
import { trimZeros, valueTicks } from "./ticks.ts";
import { useBrush } from "./use-brush.ts";
import "./time-chart.css";

export interface TimeChartProps {
  readonly chart: ChartData;
  readonly type: ProfileType;
  readonly markers: readonly Marker[];
  readonly window: TimeRange | undefined;
  readonly onSelect: (window: TimeRange | undefined) => void;
}

/** The name of the series whose legend entry is under the pointer. */
export const hoveredSeries = new Store("");

/** Draws levels (values per second, or a gauge's means) over time, as lines or stacked areas. */
export function TimeChart({ chart, type, markers, window, onSelect }: TimeChartProps): VNode {
  const { grid } = chart;
  const ref = useRef<HTMLDivElement>(null);
  const { width } = useSize(ref);
  const { cursor, handlers } = useBrush(grid, window !== undefined, onSelect);
  const layers = chart.asLines ? chart.series : stack(chart);
  const max = maxOf(layers.flatMap((layer) => bandEdge(layer, 1)));
  const top = max * 1.06 || 1;
  const ticks = (max > 0 ? valueTicks(top) : []).map((value) => ({
    value,
    label: trimZeros(type.formatShortLevel(value)),
  }));
  const step = cursor?.step ?? grid.stepCount - 1;
  const hovered = rangeOfSteps(grid, cursor?.anchor ?? step, step);
  const hoveredText = formatRange(hovered, useNow());
  const isSelecting = cursor?.anchor !== undefined;
  const selected = isSelecting ? hovered : window;
  return (
    <div
      ref={ref}
      class="chart"
      style={{ marginLeft: `${maxOf(ticks.map(({ label }) => label.length)) + 1.5}ch` }}
      tabIndex={0}
      role="slider"
      aria-label={`${type.name} over time. To select a window, use Shift with the arrow keys, then press Enter.`}
      aria-valuemax={grid.stepCount - 1}
      aria-valuenow={step}
      aria-valuetext={`${hoveredText}: ${isSelecting ? "selected" : type.formatLevel(chart.overall[step] ?? NaN)}`}
      {...handlers}
    >
      {ticks.map(({ value, label }) => (
        <div class="chart-gridline" style={{ bottom: `${(value / top) * 100}%` }}>
          <span>{label}</span>
        </div>
      ))}
      <Layers layers={layers} top={top} stepCount={grid.stepCount} />
      {selected && (
        <div class="chart-mask">
          <Band class="chart-window" grid={grid} range={selected} />
        </div>
      )}
      <Gaps chart={chart} width={width} />
      <TimeAxis chart={chart} width={width} />
      <Markers chart={chart} width={width} markers={markers} />
      {cursor && !isSelecting && <Band class="chart-cursor" grid={grid} range={hovered} />}
      {cursor && (
        <Tooltip at={cursor.at}>
          <b>{hoveredText}</b>
          {!isSelecting && <StepValues chart={chart} type={type} step={step} />}
        </Tooltip>
      )}
    </div>
  );
}

interface LayersProps {
  readonly layers: readonly (Series | Layer)[];
  readonly top: number;
  readonly stepCount: number;
}

function Layers({ layers, top, stepCount }: LayersProps): VNode {
  const hovered = useStore(hoveredSeries);
  const hasHovered = layers.some(({ name }) => name === hovered);
  // Lower layers are drawn last, so that an empty layer does not cover the line below it.
  return (
    <svg viewBox={`0 0 ${stepCount} 100`} preserveAspectRatio="none" aria-hidden="true">
      {layers.toReversed().map((layer) => (
        <g style={{ color: layer.color }} opacity={hasHovered && layer.name !== hovered ? 0.25 : 1}>
          {"base" in layer && <path class="chart-area" d={areaPath(layer.levels, top, layer.base)} />}
          {layer.errors && (
            <path class="chart-error" d={areaPath(bandEdge(layer, 1), top, bandEdge(layer, -1))} />
          )}
          <path class="chart-line" d={linePath(layer.levels, top)} />
        </g>
      ))}
    </svg>
  );
}

function bandEdge({ levels, errors }: Series, direction: 1 | -1): number[] {
  return levels.map((level, step) => Math.max(0, level + direction * (errors?.[step] || 0)));
}

function StepValues({
  chart,
  type,
  step,
}: Pick<TimeChartProps, "chart" | "type"> & { readonly step: number }): VNode {
  const rows = chart.series.filter(({ levels }) => Number.isFinite(levels[step])).reverse();
  if (rows.length === 0) return <p>No profiles</p>;
  if (rows.length > 1)
    rows.push({ name: type.isGauge ? "Mean per instance" : "Total", color: "none", levels: chart.overall });
  const allStacks = chart.allStacks?.[step];
  return (
    <div class="chart-values">
      {rows.map(({ name, color, levels, errors }) => (
        <>
          <i class="swatch" style={{ background: color }} />
          <span class="cut">{name}</span>
          <b class="num">
            {type.formatLevel(levels[step] ?? NaN)}
            {errors && ` ±${type.formatShortLevel(errors[step]!)}`}
          </b>
        </>
      ))}
      {allStacks !== undefined && (
        <p class="quiet">
          {formatShare(chart.overall[step]! / allStacks)} of {type.formatLevel(allStacks)} in all stacks
        </p>
      )}
    </div>
  );
}
