import type { TimeGrid } from "@hearth/analysis";
import { formatShare } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { formatRange } from "@hearth/reports/text/times";
import type { ComponentChildren, DOMAttributes, VNode } from "preact";
import { useRef, useState } from "preact/hooks";

import { useSize } from "../browser/layout.ts";
import { Store, useStore } from "../browser/store.ts";
import { Tooltip } from "../controls/menu.tsx";
import type { Point } from "../controls/placement.ts";
import { useNow } from "../time/use-time-range.ts";
import { fractionAt, rangeOfSteps, timeTicks, trimZeros, valueTicks } from "./axes.ts";
import { areaPath, linePath, maxOf } from "./paths.ts";
import { gapsOf, stack, type ChartData, type Layer, type Series } from "./series.ts";

import "./time-chart.css";

export interface TimeChartProps {
  readonly chart: ChartData;
  readonly type: ProfileType;
  /** The least value that the scale must reach. Charts that are compared share it. */
  readonly max?: number;
  readonly markers: readonly Marker[];
  /** The part of the chart's time range that the user has selected. */
  readonly window: TimeRange | undefined;
  /** The two times that are being compared. They are shaded in the colors of their sides. */
  readonly periods?: Record<"a" | "b", TimeRange> | undefined;
  readonly onSelect: (window: TimeRange | undefined) => void;
}

/** The name of the series whose legend entry is under the pointer. */
export const hoveredSeries = new Store("");

interface Cursor {
  readonly step: number;
  /** The step at which the selection began. It is undefined unless the user is selecting. */
  readonly anchor: number | undefined;
  /** The position of the tooltip. */
  readonly at: Point;
}

interface Brush {
  readonly cursor: Cursor | undefined;
  readonly handlers: DOMAttributes<HTMLDivElement>;
}

const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowRight: 1,
  PageUp: -10,
  PageDown: 10,
  Home: -Infinity,
  End: Infinity,
};

/** A labeled vertical line, such as for a release. */
interface Marker {
  readonly timeMs: number;
  readonly label: string;
}

/** The width that a short label needs, in pixels. */
const LABEL_WIDTH = 74;
const CHARACTER_WIDTH = 6.5;

/**
 * Draws levels over time, as lines or stacked areas. A level is a value per second, or the mean per
 * instance of a gauge such as the live heap.
 */
export function TimeChart(props: TimeChartProps): VNode {
  const { chart, type, markers, window, periods, onSelect } = props;
  const { grid } = chart;
  const ref = useRef<HTMLDivElement>(null);
  const { width } = useSize(ref);
  const { cursor, handlers } = useBrush(grid, window !== undefined, onSelect);
  const layers = chart.asLines ? chart.series : stack(chart);
  const max = maxOf([props.max ?? 0, ...layers.flatMap((layer) => bandEdge(layer, 1))]);
  const top = max * 1.06 || 1;
  const ticks = (max > 0 ? valueTicks(top) : []).map((value) => ({
    value,
    label: trimZeros(type.formatShortLevel(value)),
  }));
  const unit = ticks.length > 0 ? type.levelUnit : "";
  const step = cursor?.step ?? grid.stepCount - 1;
  const hovered = rangeOfSteps(grid, cursor?.anchor ?? step, step);
  const hoveredText = formatRange(hovered, useNow());
  const isSelecting = cursor?.anchor !== undefined;
  const selected = isSelecting ? hovered : window;
  // Peers are compared during the same time, which then needs only one shade.
  const shaded = (["a", "b"] as const).filter(
    (key) => periods && (key === "b" || periods.a.fromMs !== periods.b.fromMs),
  );
  return (
    <div
      ref={ref}
      class="chart"
      style={{ marginLeft: `${maxOf([unit.length - 1, ...ticks.map(({ label }) => label.length)]) + 1.5}ch` }}
      tabIndex={0}
      role="slider"
      aria-label={`${type.name} over time. To select a window, use Shift with the arrow keys, then press Enter.`}
      aria-valuemax={grid.stepCount - 1}
      aria-valuenow={step}
      aria-valuetext={`${hoveredText}: ${isSelecting ? "selected" : type.formatLevel(chart.overall[step] ?? NaN)}`}
      {...handlers}
    >
      {unit && <span class="chart-unit">{unit}</span>}
      {ticks.map(({ value, label }) => (
        <div class="chart-gridline" style={{ bottom: `${(value / top) * 100}%` }}>
          <span>{label}</span>
        </div>
      ))}
      <Layers layers={layers} top={top} stepCount={grid.stepCount} />
      <div class="chart-mask">
        {selected && <Band class="chart-window" grid={grid} range={selected} />}
        {shaded.map((key) => (
          <Band class={`chart-period ${key}`} grid={grid} range={periods![key]}>
            {key.toUpperCase()}
          </Band>
        ))}
      </div>
      <Gaps chart={chart} width={width} />
      <TimeAxis chart={chart} width={width} />
      <Markers chart={chart} width={width} markers={markers} />
      {cursor && !isSelecting && <Band class="chart-cursor" grid={grid} range={hovered} />}
      {cursor && (
        <Tooltip at={cursor.at}>
          <b>{hoveredText}</b>
          {!isSelecting && <StepValues chart={chart} type={type} step={step} />}
          {!selected && <p class="quiet">Click or drag to select a time</p>}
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

/** Returns the upper (1) or lower (-1) edge of the margin of error around a series. */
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

/**
 * Lets the user point at steps and select a window, with a pointer or the keyboard.
 *
 * @param hasWindow - if true, a plain click clears the window. Otherwise, it selects one step.
 * @param onSelect - receives the window, or undefined if the user clears it.
 */
function useBrush(
  grid: TimeGrid,
  hasWindow: boolean,
  onSelect: (window: TimeRange | undefined) => void,
): Brush {
  const [cursor, setCursor] = useState<Cursor | undefined>(undefined);
  const lastStep = grid.stepCount - 1;
  const clamp = (step: number): number => Math.max(0, Math.min(lastStep, step));
  const clear = (): void => setCursor(undefined);
  const finish = (window?: TimeRange): void => {
    clear();
    onSelect(window);
  };
  const follow = (event: PointerEvent, isStart: boolean): void => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    const step = clamp(Math.floor(((event.clientX - left) / width) * grid.stepCount));
    setCursor({ step, anchor: isStart ? step : cursor?.anchor, at: { x: event.clientX, y: event.clientY } });
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const offset = event.altKey || event.metaKey ? undefined : KEY_STEPS[event.key];
    const current = cursor?.step ?? lastStep;
    const anchor = cursor?.anchor ?? current;
    if (event.key === "Escape") finish();
    else if (event.key === "Enter") finish(rangeOfSteps(grid, anchor, current));
    else if (offset === undefined) return;
    else {
      const { left, width, bottom } = (event.currentTarget as Element).getBoundingClientRect();
      const step = clamp(current + offset);
      setCursor({
        step,
        anchor: event.shiftKey ? anchor : undefined,
        at: { x: left + (width * step) / grid.stepCount, y: bottom },
      });
    }
    event.preventDefault();
  };
  const handlers: Brush["handlers"] = {
    onPointerDown(event) {
      if (event.button !== 0) return;
      event.currentTarget.setPointerCapture(event.pointerId);
      follow(event, true);
    },
    onPointerMove: (event) => follow(event, false),
    onPointerUp() {
      if (cursor?.anchor === undefined) return;
      const clears = hasWindow && cursor.anchor === cursor.step;
      finish(clears ? undefined : rangeOfSteps(grid, cursor.anchor, cursor.step));
    },
    onPointerLeave: clear,
    onBlur: clear,
    onKeyDown,
  };
  return { cursor, handlers };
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

/** Covers a time range over the full height of the chart. */
function Band({ grid, range, ...rest }: BandProps): VNode {
  const left = `${fractionAt(grid, range.fromMs) * 100}%`;
  const right = `${100 - fractionAt(grid, range.toMs) * 100}%`;
  return <div {...rest} style={{ inset: `0 ${right} 0 ${left}` }} />;
}

function Gaps({ chart, width }: AnnotationProps): VNode[] {
  const { grid } = chart;
  return gapsOf(chart).map(({ start, end }) => (
    <Band class="chart-gap" grid={grid} range={rangeOfSteps(grid, start, end - 1)}>
      {((end - start) / grid.stepCount) * width > LABEL_WIDTH && <span>No profiles</span>}
    </Band>
  ));
}

function TimeAxis({ chart: { grid }, width }: AnnotationProps): VNode[] {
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
function Markers({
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
