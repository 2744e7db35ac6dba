/*
 * Measures the level shifts of one place, and says which of them stand out. The same rules apply to
 * a service, an instance and an endpoint. See docs/internals/anomalies.md.
 */
import { between, largest, mean, median } from "@hearth/analysis/statistics";
import { HOUR_MS } from "@hearth/runtime/time-units";

import type { ChangeEvent } from "../changes/change-report.ts";
import { ANOMALY, MIN_LEAK_MS } from "../thresholds.ts";
import { findShifts, type FittedLine, isWarmingUp, noiseOf, overUsual, type Shift } from "./shifts.ts";
import {
  measure,
  pointsIn,
  pointsOf,
  type Span,
  type Timeline,
  timelineOf,
  type TimelineSource,
  timeOf,
} from "./timeline.ts";

export interface Series extends Omit<TimelineSource, "offset"> {
  /** These are the levels without warm-ups and routines, which are NaN. Lines are fitted to them. */
  readonly plainLevels: readonly number[];
  readonly isGauge: boolean;
  /** See `CheckedKind`. */
  readonly minRise: number;
  /** The noise of similar places, in case the series is too short to show its own. */
  readonly peersNoise?: number;
}

/** A level shift, which may turn out to be an anomaly. */
export interface Candidate {
  readonly event: ChangeEvent;
  /** When the level was back, or else the end of the place's profiles. */
  readonly untilMs: number;
  /** Whether it is a rise that is large enough to be shown at once. */
  readonly isClear: boolean;
  /** Whether the level was steady for a while both before and after it. */
  readonly isLasting: boolean;
  /** It is set if the shift only restores the level from before this earlier one. */
  readonly undoes?: Candidate | undefined;
}

/** A level is measured over the points around it whose fitted values are within this factor. */
const SAME_LEVEL = Math.log(1.1);
/** With fewer points, a line has no level that it could depart from. */
const MIN_BASELINE_POINTS = 3;

export function lineOf(series: Series): Timeline {
  // The offset hides rises below `minRise`, but a small service's total may still shift lastingly.
  return timelineOf({
    ...series,
    levels: series.plainLevels,
    offset: Math.min(series.minRise / 2 || Infinity, mean(series.levels) / 10),
  });
}

export function findCandidates(series: Series): Candidate[] {
  const timeline = lineOf(series);
  const line = findShifts(timeline, Math.max(series.peersNoise ?? 0, noiseOf(timeline)), series.isGauge);
  const found = new Map<Shift, Candidate>();
  for (const shift of line.shifts) {
    const own = shift.start >= MIN_BASELINE_POINTS ? shift : series.isGauge && afterFilling(line, shift);
    const undoes = shift.undoes && found.get(shift.undoes);
    if (own && !isWarmingUp(line, own)) found.set(shift, { ...candidateOf(line, own, series), undoes });
  }
  return [...found.values()];
}

/** Saves the search for change points in the many places whose level hardly moves. */
export function mayRise({ plainLevels: levels, minRise }: Series): boolean {
  let least = Infinity;
  for (const level of levels) {
    if (level >= Math.max(ANOMALY.minFactor * least, least + minRise)) return true;
    if (level < least) least = level;
  }
  return false;
}

/** A new process fills its caches. So growth from the first point on counts only after a while. */
function afterFilling(line: FittedLine, shift: Shift): Shift | undefined {
  const base = pointsIn(line, MIN_LEAK_MS);
  const size = line.fitted[shift.settled]! - line.fitted[base]!;
  return base < shift.settled && size > 0 ? { ...shift, baseline: [base], start: base + 1, size } : undefined;
}

function candidateOf(line: FittedLine, shift: Shift, series: Series): Candidate {
  const { isGauge, minRise } = series;
  const { baseline, start, settled, end, size, undoes } = shift;
  const { values, noise } = line;
  const { length } = values;
  const hour = pointsIn(line, HOUR_MS, 6);
  const top = topOf(line, shift);
  const isLarge = size >= Math.log(ANOMALY.minFactor);
  const next = Math.min(end, line.shifts.find((each) => each.start > settled)?.start ?? end);
  // The time of day soon outweighs a small shift, so its level is measured right after it.
  const span = isLarge
    ? sameLevel(line, top, { start: Math.max(start, top + 1 - hour), end: Math.min(end, top + hour) })
    : { start: settled, end: Math.min(next, settled + hour) };
  const before = measure(line, baseline);
  // A gauge may swing with the garbage in it, so a rise must also exceed its upper levels.
  const recent = between(line.levels, start - hour, start);
  const upper = isGauge ? median(recent.filter((level) => level >= median(recent))) : 0;
  const after = { ...measure(line, pointsOf(span)), startMs: timeOf(line, Math.min(settled, span.start)) };

  const from = mean(baseline.map((point) => values[point]!));
  const raised = values.slice((start + Math.min(settled, top)) >> 1, end);
  const error = noise * Math.sqrt(1 / baseline.length + 1 / raised.length);
  const isClear =
    after.level >= Math.max(ANOMALY.minFactor * Math.max(before.level, upper), before.level + minRise) &&
    isLarge &&
    mean(raised) - from >= ANOMALY.minSignificance * error;

  // A service with a short history needs less time, so that its changes can be reported early.
  const lasting = Math.min(
    pointsIn(line, ANOMALY.lastingMs, 3),
    Math.max(3 * line.pointsPerProfile, Math.floor(length / 4)),
  );
  const isLasting =
    Math.min(start - baseline[0]!, end - settled) >= lasting &&
    (isClear || overUsual(line, shift, { start: baseline[0]!, end }) >= ANOMALY.minSignificance);

  const middle = before.level + ANOMALY.endShare * (after.level - before.level);
  const timeMs = widen(series, line.steps[start]!, -1, (level) => size > 0 && level >= middle);
  const untilMs =
    widen(series, line.steps[end - 1]!, 1, (level) => size > 0 && level >= middle) + line.grid.stepMs;
  const isOver = end < length;
  const isBrief = isOver
    ? untilMs - timeMs <= ANOMALY.briefMs
    : !isLasting && untilMs - timeMs < ANOMALY.lastingMs;
  const isGrowth = isGauge && size > 0 && settled - start >= MIN_BASELINE_POINTS;
  const event: ChangeEvent = {
    type: isGrowth && isLarge ? "leak" : isBrief && isLarge ? "spike" : "step",
    timeMs,
    totalChange: before.level > 0 ? after.level / before.level - 1 : 0,
    before,
    after,
    isOver: isOver || undoes !== undefined,
    ...(isClear && !undoes && { isAnomaly: true }),
    ...(isOver && { endMs: untilMs }),
  };
  return { event, untilMs, isClear, isLasting };
}

/**
 * A rise may begin or end within a warm-up or a routine. This follows it there from `step` on, and
 * returns the start of the last step that it reaches.
 */
function widen(
  { grid, levels, plainLevels }: Series,
  step: number,
  direction: -1 | 1,
  isRaised: (level: number) => boolean,
): number {
  let last = step;
  while (Number.isNaN(plainLevels[last + direction]) && isRaised(levels[last + direction]!))
    last += direction;
  return grid.startMs + last * grid.stepMs;
}

/** Returns the point with a rise's present level, or with its highest one if it is over. */
function topOf({ fitted, shifts }: FittedLine, { start, settled, end }: Shift): number {
  // A further large rise is an anomaly of its own.
  const isOver = end < fitted.length;
  const next = shifts.find(
    (each) =>
      each.start > settled && each.size >= Math.log(ANOMALY.minFactor) && (isOver || each.end === end),
  );
  const last = Math.min(end, next?.start ?? end) - 1;
  const points = Array.from({ length: last + 1 - start }, (_, i) => start + i);
  return isOver ? largest(points, (point) => fitted[point]!)! : last;
}

function sameLevel({ fitted }: FittedLine, point: number, limits: Span): Span {
  const isSame = (other: number): boolean =>
    other >= limits.start && other < limits.end && Math.abs(fitted[other]! - fitted[point]!) <= SAME_LEVEL;
  let [start, end] = [point, point + 1];
  while (isSame(start - 1)) start--;
  while (isSame(end)) end++;
  return { start, end };
}

export function gainOf({ before, after }: Pick<ChangeEvent, "before" | "after">): number {
  return after.level - before.level;
}
