/*
 * To explain a peak, we compare it with an ordinary time nearby. A *window* is the part of the
 * chart that the user has selected. The minutes just before it will not do, because a click in the
 * middle of a spike would compare the spike with itself. A *level* is the height of the chart: the
 * value per second (a rate), or a gauge's mean per instance. This module is small, so that the
 * query frontend's main thread can load it without the statistical tests.
 */
import { deviation, largest, mean, median, present } from "@hearth/analysis/statistics";
import { levelsOf, type TimeGrid, type Usage } from "@hearth/analysis/usage";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { Span } from "../anomalies/timeline.ts";
import type { Sides } from "../regressions/row-table.ts";
import { ANOMALY, MIN_UNIFORM_CHANGE } from "../thresholds.ts";

/** A half-open range in Unix milliseconds. */
export interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

/** B is the peak, and A is the baseline that it is compared with. */
export interface PeakPeriods extends Sides<Period> {
  /** The standard deviation that the difference of their levels has on an ordinary day. */
  readonly noise: number;
  /** Whether the caller has named both periods, and so wants any difference explained. */
  readonly hasGivenBaseline?: boolean;
}

const MAX_STEPS = 720;
const MIN_STEP_MS = 5000;
/** Peaks are ranked by their mean over this time, so that a lasting one beats a single profile. */
const MIN_PEAK_MS = MINUTE_MS;
/** The baseline of a rate has at least this many profiles of each instance, if there is room. */
const BASELINE_PROFILES = 4;
/** A gauge is measured over this fraction of its profiled time, at both ends of its growth. */
const GAUGE_FRACTION = 1 / 20;
/**
 * Favors baselines near the peak. One that is a whole grid away must be closer to the usual level
 * by this fraction of the peak's height.
 */
const DISTANCE_PENALTY = 0.1;
/** Two levels are alike below the first ratio, and clearly apart above the second. */
const RATIO = { alike: 1 + MIN_UNIFORM_CHANGE, apart: 4 / 3 };
/** A chart's first level is measured over this fraction of the time before a window. */
const OPENING_FRACTION = 1 / 5;

/** Returns the grid on which {@link choosePeriods} needs the usage. It lies within the range. */
export function gridAround(range: Period, window: Period = range, isGauge = false): TimeGrid {
  // The window may lie anywhere in a spike, and a rate's baseline must be outside of that.
  const reachMs = Math.max(ANOMALY.briefMs, 2 * (window.endMs - window.startMs));
  const startMs = isGauge ? range.startMs : Math.max(range.startMs, window.startMs - reachMs);
  const lengthMs = (isGauge ? window.endMs : Math.min(range.endMs, window.endMs + reachMs)) - startMs;
  const stepCount = Math.min(MAX_STEPS, Math.ceil(lengthMs / MIN_STEP_MS));
  return { startMs, stepMs: lengthMs / stepCount, stepCount };
}

/**
 * Chooses the two periods that explain a window. For a rate, B is the window, or else the highest
 * peak. For a gauge, B is the highest point in the window, and A is where the growth began. If a
 * gauge only falls in the window, A is that point, and B is the window's end. See
 * docs/concepts/charts.md#gauges.
 *
 * @param baseline - takes the place of A, if there is a window.
 * @returns undefined if the grid has no time to compare with.
 */
export function choosePeriods(
  usage: Usage,
  { grid, window, isGauge }: { grid: TimeGrid; window: Period | undefined; isGauge: boolean },
  baseline?: Period,
): PeakPeriods | undefined {
  const { startMs, stepMs, stepCount } = grid;
  const levels = isGauge ? usage.sums.map((sum, i) => sum / usage.counts[i]!) : levelsOf(usage, grid, false);
  const profileSteps = Math.ceil(usage.intervalMs / stepMs);
  const stepsOf = (period: Period): Span => ({
    start: Math.floor((period.startMs - startMs) / stepMs),
    end: Math.ceil((period.endMs - startMs) / stepMs),
  });
  const selected = window && { ...stepsOf(window), end: Math.min(stepCount, stepsOf(window).end) };
  const nearby = isGauge
    ? growthIn(levels, selected, profileSteps)
    : peakIn(levels, selected ?? highestPeak(levels, Math.ceil(MIN_PEAK_MS / stepMs)), profileSteps);
  const chosen = nearby && selected && !isGauge ? acrossShift(levels, nearby, profileSteps) : nearby;
  const spans =
    baseline && selected ? { a: stepsOf(baseline), b: (isGauge && chosen?.b) || selected } : chosen;
  if (!spans) return undefined;
  const timeOf = (step: number): number => Math.round(startMs + step * stepMs);
  const periodOf = ({ start, end }: Span): Period => ({ startMs: timeOf(start), endMs: timeOf(end) });
  // Steps that are two profile intervals apart share no profile, and their difference hardly
  // includes any trend.
  const ordinary = levels.slice().fill(NaN, spans.b.start, spans.b.end);
  const jumps = ordinary.slice(2 * profileSteps).map((level, i) => level - ordinary[i]!);
  const varianceOf = ({ start, end }: Span): number => Math.min(1, profileSteps / (end - start)) / 2;
  return {
    a: periodOf(spans.a),
    ...(baseline && window && { a: baseline, hasGivenBaseline: true }),
    b: window && !isGauge ? window : periodOf(spans.b),
    noise: (deviation(jumps) || 0) * Math.sqrt(varianceOf(spans.a) + varianceOf(spans.b)),
  };
}

function peakIn(levels: number[], b: Span | undefined, profileSteps: number): Sides<Span> | undefined {
  if (!b) return undefined;
  // If the cost has not come down again, only the time before it is ordinary.
  const medians = present([median(levels.slice(0, b.start)), median(levels.slice(b.end))]);
  // An endpoint that is called only during the peak has no profiles around it, and so costs
  // nothing.
  const around = levels.map((level) => (medians.length > 0 ? level : 0)).fill(NaN, b.start, b.end);
  const usual = medians.length > 0 ? Math.min(...medians) : 0;
  const length = Math.max(b.end - b.start, BASELINE_PROFILES * profileSteps);
  const a = findBaseline(around, { peak: b, height: meanIn(levels, b) - usual, usual, length });
  return a && { a, b };
}

/**
 * After a lasting rise or fall (a shift), a window is like most of the time around it. This moves
 * its baseline to before that shift, if there is one.
 */
function acrossShift(levels: readonly number[], { a, b }: Sides<Span>, profileSteps: number): Sides<Span> {
  const level = meanIn(levels, b);
  const ratioTo = (other: number): number => Math.max(level / other, other / level);
  const before = levels.slice(0, b.start);
  const known = present(before);
  const length = Math.max(BASELINE_PROFILES * profileSteps, Math.floor(OPENING_FRACTION * known.length));
  // A process is busiest while it starts, so a high first level alone is no fall.
  const usual =
    median(known) > RATIO.apart * level ? median(known) : Math.min(level, median(known.slice(0, length)));
  const isShift =
    known.length >= length && ratioTo(meanIn(levels, a)) < RATIO.alike && ratioTo(usual) > RATIO.apart;
  return { a: (isShift && findBaseline(before, { peak: b, height: level - usual, usual, length })) || a, b };
}

function growthIn(
  levels: number[],
  selected: Span | undefined,
  profileSteps: number,
): Sides<Span> | undefined {
  const length = Math.max(profileSteps, Math.floor(GAUGE_FRACTION * present(levels).length));
  const within = levels.slice().fill(NaN, 0, selected?.start ?? 0);
  const first = levels.findIndex((level) => !Number.isNaN(level));
  const later = fullSpans(within, length).filter(({ start }) => start > first);
  const b = largest(later.toReversed(), (span) => meanIn(levels, span));
  if (!b) return undefined;
  const before = levels.slice(0, b.start);
  const usual = Math.min(...present(before));
  const [top, last] = [meanIn(levels, b), later.at(-1)!];
  if (selected && top < RATIO.alike * usual && top > RATIO.apart * meanIn(levels, last))
    return { a: b, b: last };
  const a = findBaseline(before, { peak: b, height: top - usual, usual, length });
  return a && { a, b };
}

/** Returns the steps around the highest point that reach half of its height above the ordinary. */
function highestPeak(levels: readonly number[], length: number): Span | undefined {
  const middle = median(levels);
  const usual = median(levels.filter((level) => level <= middle));
  // A process is busiest while it starts, so a peak must come after an ordinary step.
  const first = levels.findIndex((level) => level <= middle);
  const spans = fullSpans(levels.slice().fill(NaN, 0, first + 1), length);
  const top = largest(spans, (span) => meanIn(levels, span));
  if (!top) return undefined;
  const half = (meanIn(levels, top) + usual) / 2;
  let { start, end } = top;
  while (levels[start - 1]! > half) start--;
  while (levels[end]! > half) end++;
  return { start, end };
}

/** Returns the span that stays closest to the usual level, preferably near the peak. */
function findBaseline(
  levels: readonly number[],
  { peak, height, usual, length }: { peak: Span; height: number; usual: number; length: number },
): Span | undefined {
  const errors = levels.map((level) => Math.abs(level - usual) / (Math.abs(height) || usual || 1));
  return largest(fullSpans(levels, length), (span) => {
    const distance = Math.max(peak.start - span.end, span.start - peak.end) / levels.length;
    return -meanIn(errors, span) - DISTANCE_PENALTY * distance;
  });
}

/** Lists the spans of a length that have a level in every step, or else shorter ones. */
function fullSpans(levels: readonly number[], length: number): Span[] {
  const spans: Span[] = [];
  let run = 0;
  for (const [step, level] of levels.entries()) {
    run = Number.isNaN(level) ? 0 : run + 1;
    if (run >= length) spans.push({ start: step + 1 - length, end: step + 1 });
  }
  return spans.length > 0 || length <= 1 ? spans : fullSpans(levels, Math.ceil(length / 2));
}

function meanIn(values: readonly number[], { start, end }: Span): number {
  return mean(values.slice(start, end));
}
