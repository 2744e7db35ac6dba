import { between, deviation, mean, median } from "@hearth/analysis/statistics";

import type { ChangeEvent } from "./change-report.ts";
import { measure, pointsIn, type Span, type Timeline } from "./timeline.ts";

export interface Spike extends Span {
  /** The height above the surrounding points, on the timeline's logarithmic scale. */
  readonly height: number;
}

const MIN_FACTOR = 1.5;
const MAX_MINUTES = 30;
/** A spike must rise this many standard deviations above the points around it. */
const MIN_DEVIATIONS = 5;

/**
 * A spike counts as recurring, like a scheduled job, if the timeline has at least this many rises
 * of a comparable or greater height. The spike itself is included in the count.
 */
const RECURRING_COUNT = 3;

/** Finds the short periods in which a service's usage was far higher than both before and after. */
export function findSpikes(line: Timeline): Spike[] {
  const { values } = line;
  const reach = pointsIn(line, MAX_MINUTES, 3);
  const spikes: Spike[] = [];
  let baseline = NaN;
  for (let start = 3; start < values.length; start++) {
    // The baseline moves slowly, so we save time by computing its median only at every third point.
    if (start % 3 === 0) baseline = median(between(values, start - reach, start));
    if (values[start]! - baseline < Math.log(MIN_FACTOR)) continue;
    const spike = spikeAt(line, start, baseline, reach);
    if (!spike) continue;
    spikes.push(spike);
    start = spike.end;
  }
  return spikes;
}

function spikeAt({ values }: Timeline, start: number, baseline: number, reach: number): Spike | undefined {
  const threshold = baseline + Math.log(MIN_FACTOR) / 2;
  const length = values.slice(start, start + reach + 1).findIndex((value) => value < threshold);
  if (length < 0) return undefined;
  const end = start + length;
  const [before, after] = [between(values, start - reach, start), values.slice(end, end + reach)];
  const height = median(values.slice(start, end)) - Math.max(baseline, median(after));
  const noise = Math.max(deviation(before), deviation(after));
  return height >= Math.max(Math.log(MIN_FACTOR), MIN_DEVIATIONS * noise)
    ? { start, end, height }
    : undefined;
}

/**
 * Separates recurring spikes from one-off spikes. Very short spikes are left out of both groups.
 */
export function classifySpikes(
  line: Timeline,
  spikes: readonly Spike[],
): { recurring: Spike[]; single: Spike[] } {
  const minLength = Math.max(
    Math.ceil((3 * 60_000) / line.grid.stepMs),
    Math.ceil(1.5 * line.pointsPerProfile),
  );
  const { recurring = [], single = [] } = Object.groupBy(
    spikes.filter(({ start, end }) => end - start >= minLength),
    ({ height }) => (countRises(line, 0.6 * height, minLength) >= RECURRING_COUNT ? "recurring" : "single"),
  );
  return { recurring, single };
}

/** Turns spikes into events, except for the warm-up after a restart. */
export function spikeEvents(line: Timeline, spikes: readonly Spike[]): ChangeEvent[] {
  return spikes.flatMap((spike) => {
    const followsGap = line.steps[spike.start]! - line.steps[spike.start - 3]! > 3;
    if (followsGap) return [];
    const before = measure(line, {
      start: Math.max(0, spike.start - pointsIn(line, MAX_MINUTES, 3)),
      end: spike.start - 1,
    });
    const after = measure(line, plateauOf(line, spike));
    const totalChange = after.level / before.level - 1;
    // Spikes are found relative to the movement that most services share, so a steady service
    // appears to spike when all other services dip. Skip the spike unless the measured level rose
    // too.
    if (totalChange < (MIN_FACTOR - 1) / 2) return [];
    return { type: "spike" as const, timeMs: after.startMs, totalChange, before, after, isOver: true };
  });
}

/** Counts the rises of at least this height, including those that are too low to be spikes. */
function countRises(line: Timeline, height: number, minLength: number): number {
  const reach = pointsIn(line, MAX_MINUTES, 3);
  let count = 0;
  let length = 0;
  let baseline = NaN;
  for (const [point, value] of line.values.entries()) {
    if (point % 3 === 0) baseline = median(between(line.values, point - reach, point + reach + 1));
    length = value - baseline >= height ? length + 1 : 0;
    if (length === minLength) count++;
  }
  return count;
}

/** Trims the points in which the usage level was still rising or already falling. */
function plateauOf({ values }: Timeline, { start, end, height }: Spike): Span {
  const inside = values.slice(start, end);
  const threshold = mean(inside) - height / 5;
  const isHigh = (value: number): boolean => value >= threshold;
  return { start: start + inside.findIndex(isHigh), end: start + inside.findLastIndex(isHigh) + 1 };
}
