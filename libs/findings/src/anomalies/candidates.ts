/*
 * Measures the level shifts of one place, and says which of them stand out. The same rules apply to
 * a service, an instance and an endpoint. See docs/internals/anomalies.md.
 */
import { between, largest, mean, median } from "@hearth/analysis/statistics";
import { HOUR_MS } from "@hearth/runtime/time-units";

import type { ChangeEvent } from "../changes/change-report.ts";
import { ANOMALY, MIN_LEAK_MS } from "../thresholds.ts";
import {
  findShifts,
  type FittedLine,
  isLarge,
  isWarmingUp,
  noiseOf,
  overUsual,
  type Shift,
} from "./shifts.ts";
import {
  measure,
  pointsIn,
  pointsWithin,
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
  /** Whether lasting changes are looked for, however small the level is. */
  readonly findsSmallShifts?: boolean;
  /** The noise of similar places. It is absent if there are none. */
  readonly peersNoise?: number;
}

/** A level shift, which may turn out to be an anomaly. */
export interface Candidate {
  readonly event: ChangeEvent;
  /** When the level was back, or else the end of the place's profiles. */
  readonly untilMs: number;
  /** The factor of the shift itself, without the drift around it. */
  readonly factor: number;
  /** Whether it is a rise that is large enough to be shown at once. */
  readonly isClear: boolean;
  /** Whether the level was steady for a while both before and after it. */
  readonly isLasting: boolean;
  /** It is set if the shift only restores the level from before this earlier one. */
  readonly undoes?: Candidate | undefined;
}

/** A level is measured over the points around it whose fitted values are within this factor. */
const SAME_LEVEL = Math.log(1.1);

export function lineOf(series: Series): Timeline {
  const { minRise, plainLevels, findsSmallShifts } = series;
  // The offset hides rises below `minRise`, but a small service's total may still shift lastingly.
  const leastOffset = mean(plainLevels) / 10;
  const offset =
    findsSmallShifts || minRise === 0 ? Math.min(minRise / 2 || Infinity, leastOffset) : minRise / 2;
  return timelineOf({ ...series, levels: plainLevels, offset });
}

export function findCandidates(series: Series): Candidate[] {
  const timeline = lineOf(series);
  const { peersNoise } = series;
  const isShort = timeline.values.length < pointsIn(timeline, ANOMALY.briefMs);
  // In a short line, an anomaly would count as much of the noise.
  const noise =
    peersNoise !== undefined && isShort ? peersNoise : Math.max(peersNoise ?? 0, noiseOf(timeline));
  const line = findShifts(timeline, noise, series.isGauge);
  const found = new Map<Shift, Candidate>();
  for (const shift of line.shifts) {
    const own = shift.start >= ANOMALY.minBaselineSteps ? shift : fromTheStart(line, shift, series);
    const undoes = shift.undoes && found.get(shift.undoes);
    if (own && !isWarmingUp(line, own)) found.set(shift, { ...candidateOf(line, own, series), undoes });
  }
  return [...found.values()];
}

/** Saves the search for change points in the many places whose level hardly moves. */
export function mayRise({ plainLevels: levels, minRise, grid }: Series): boolean {
  // A level must hold for two steps, unless one is long enough.
  const lag = Number(grid.stepMs < ANOMALY.minRiseMs);
  let least = Infinity;
  for (let step = 0; step < levels.length; step++) {
    const level = levels[step]!;
    const other = Number.isNaN(levels[step - lag] ?? NaN) ? level : levels[step - lag]!;
    if (Math.min(level, other) >= Math.max(ANOMALY.minFactor * least, least + minRise)) return true;
    if ((level + other) / 2 < least) least = (level + other) / 2;
  }
  return false;
}

/**
 * A shift in the first points has no baseline, so it can only be a leak. A new process also fills its
 * caches, so unless peers show how much that takes, its growth counts only after a while.
 */
function fromTheStart(line: FittedLine, shift: Shift, { isGauge, peersNoise }: Series): Shift | undefined {
  const base = peersNoise === undefined ? pointsIn(line, MIN_LEAK_MS) : 0;
  const size = line.fitted[shift.settled]! - line.fitted[base]!;
  const isLeak = isGauge && size > 0 && shift.settled - base > ANOMALY.minBaselineSteps;
  return isLeak ? { ...shift, baseline: [base], start: base + 1, size } : undefined;
}

function candidateOf(line: FittedLine, shift: Shift, series: Series): Candidate {
  const { baseline, start, settled, end, size, undoes } = shift;
  const span = isLarge(shift) ? spanAtTop(line, shift) : spanAfter(line, shift);
  const before = measure(line, baseline);
  const after = {
    ...measure(line, pointsWithin(span)),
    startMs: timeOf(line, Math.min(settled, span.start)),
  };
  const isClear = isLarge(shift) && isClearRise(line, shift, { before, after }, series);

  // A service with a short history needs less time, so that its changes can be reported early.
  const lasting = Math.min(
    pointsIn(line, ANOMALY.lastingMs, 3),
    Math.max(3 * line.pointsPerProfile, Math.floor(line.values.length / 4)),
  );
  const isLasting =
    Math.min(baseline.length, end - settled) >= lasting &&
    (isClear || overUsual(line, shift, { start: baseline[0]!, end }) >= ANOMALY.minSignificance);

  const isRaised = (level: number): boolean =>
    size > 0 && level >= before.level + ANOMALY.endShare * gainOf({ before, after });
  const timeMs = widen(series, line.steps[start]!, -1, isRaised);
  const untilMs = widen(series, line.steps[end - 1]!, 1, isRaised) + line.grid.stepMs;
  const isOver = end < line.values.length;
  const isBrief = isOver
    ? untilMs - timeMs <= ANOMALY.briefMs
    : !isLasting && untilMs - timeMs < ANOMALY.lastingMs;
  const isGrowth = series.isGauge && settled - start >= ANOMALY.minBaselineSteps;
  const event: ChangeEvent = {
    type: isLarge(shift) && isGrowth ? "leak" : isLarge(shift) && isBrief ? "spike" : "step",
    timeMs,
    totalChange: factorChange(before.level, after.level),
    before,
    after,
    isOver: isOver || undoes !== undefined,
    ...(isClear && !undoes && { isAnomaly: true }),
    ...(isOver && { endMs: untilMs }),
  };
  return { event, untilMs, factor: Math.exp(size), isClear, isLasting };
}

function isClearRise(
  line: FittedLine,
  { baseline, start, settled, end }: Shift,
  { before, after }: Pick<ChangeEvent, "before" | "after">,
  { isGauge, minRise }: Series,
): boolean {
  // A gauge may swing with the garbage in it, so a rise must also exceed its upper levels.
  const recent = between(line.levels, start - pointsIn(line, HOUR_MS), start);
  const middle = median(recent);
  const usual = Math.max(before.level, isGauge ? median(recent.filter((level) => level >= middle)) : 0);
  if (after.level < Math.max(ANOMALY.minFactor * usual, before.level + minRise)) return false;
  const { values } = line;
  const others = values.toSpliced(start, end - start);
  const noise =
    others.length > 2 * ANOMALY.minBaselineSteps
      ? Math.min(line.noise, noiseOf({ ...line, values: others }))
      : line.noise;
  const raised = values.slice((start + settled) >> 1, end);
  const rise = mean(raised) - mean(baseline.map((point) => values[point]!));
  return rise >= ANOMALY.minSignificance * noise * Math.sqrt(1 / baseline.length + 1 / raised.length);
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

/** The time of day soon outweighs a small shift, so its level is measured right after it. */
function spanAfter(line: FittedLine, { settled, end }: Shift): Span {
  const next = line.shifts.find(({ start }) => start > settled)?.start ?? end;
  return { start: settled, end: Math.min(end, next, settled + pointsIn(line, HOUR_MS, 6)) };
}

/** Returns the points with a rise's present level, or with its highest one if it is over. */
function spanAtTop(line: FittedLine, { start, settled, end }: Shift): Span {
  const { fitted, shifts } = line;
  const isOver = end < fitted.length;
  // A further large rise is an anomaly of its own.
  const next = shifts.find((each) => each.start > settled && isLarge(each) && (isOver || each.end === end));
  const own = { start, end: Math.min(end, next?.start ?? end) };
  const top = isOver ? largest(pointsWithin(own), (point) => fitted[point]!)! : own.end - 1;
  const isSame = (point: number): boolean =>
    point >= own.start &&
    point < own.end &&
    Math.abs(point - top) < pointsIn(line, HOUR_MS, 6) &&
    Math.abs(fitted[point]! - fitted[top]!) <= SAME_LEVEL;
  const span = { start: top, end: top + 1 };
  while (isSame(span.start - 1)) span.start--;
  while (isSame(span.end)) span.end++;
  return span;
}

export function gainOf({ before, after }: Pick<ChangeEvent, "before" | "after">): number {
  return after.level - before.level;
}

/** Returns a change as a fraction of the old level, or 0 if there was nothing before. */
export function factorChange(before: number, after: number): number {
  return before > 0 ? after / before - 1 : 0;
}
