/*
 * Turns the change points of a timeline into level shifts. A *move* is a jump between two fitted
 * lines, or a steep line. Moves in one direction that follow each other form one *shift*, such as
 * the stages of a rollout. A shift is over once most of it has been taken back. All sizes are
 * natural logarithms of factors, so 0.69 is a doubling.
 */
import { deviation, largest, median } from "@hearth/analysis/statistics";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { ANOMALY } from "../thresholds.ts";
import { findSegments, type Segment } from "./change-points.ts";
import { pointsIn, type Span, type Timeline } from "./timeline.ts";

/** The level is still the old one at the point before `start`, and is the new one at `settled`. */
interface Move {
  readonly start: number;
  readonly settled: number;
  readonly size: number;
}

export interface Shift extends Move {
  /** The recent ordinary points, oldest first. The size is measured from their median. */
  readonly baseline: readonly number[];
  /** The point at which the level is back, or the number of points. */
  readonly end: number;
  /** It is set if the shift only restores the level from before this earlier one. */
  readonly undoes?: Shift;
}

export interface FittedLine extends Timeline {
  /** The value of the fitted lines at each point. */
  readonly fitted: readonly number[];
  /** See {@link noiseOf}. */
  readonly noise: number;
  readonly shifts: readonly Shift[];
}

/**
 * The Schwarz criterion charges each parameter the noise's variance times the logarithm of the number
 * of points. Real load also wanders, which would pass for further lines, so we charge twice as much.
 */
const PENALTY = 2;
/** A move that is this many times slower than its neighbor is a drift. */
const MIN_SPEED_RATIO = 8;
/** Even a steady program varies this much. Without this floor, any wiggle would be a change. */
const MIN_NOISE = 0.02;
/** A third of the differences of normally distributed values are below this many standard deviations. */
const THIRD_OF_DIFFERENCES = 0.61;

/**
 * Estimates the standard deviation of a point, from pairs of points that share no profile. A frequent
 * job may affect half of the pairs, so we look at the smallest third of the differences.
 */
export function noiseOf({ values, pointsPerProfile }: Timeline): number {
  const sizes = Float64Array.from(values.slice(pointsPerProfile + 1), (value, i) =>
    Math.abs(value - values[i]!),
  ).sort();
  const noise = sizes[Math.floor(sizes.length / 3)]! / THIRD_OF_DIFFERENCES;
  // In a short line, one spike touches most pairs, but few points.
  return Math.max(MIN_NOISE, Math.min(noise, deviation(values)) * Math.sqrt(pointsPerProfile) || 0);
}

/** Returns a timeline's fitted lines and its shifts, oldest first. */
export function findShifts(line: Timeline, noise: number, isGauge: boolean): FittedLine {
  const { values, pointsPerProfile } = line;
  // A rise must show in more than one profile, even if profiles are rare.
  const minPoints = Math.max(pointsIn(line, ANOMALY.minRiseMs), Math.floor(1.5 * pointsPerProfile));
  const penalty = PENALTY * Math.log(values.length) * noise ** 2;
  const segments = findSegments(runningMedian(values, minPoints - 1), penalty);
  const fitted = segments.flatMap(({ start, end, first, slope }) =>
    Array.from({ length: end - start }, (_, i) => first + slope * i),
  );
  // A rate follows the time of day, so a gentle slope is no move. A gauge may leak at any speed.
  const minSlope = isGauge ? 0 : (Math.log(ANOMALY.minHourlyFactor) * line.grid.stepMs) / HOUR_MS;
  const moves = joinMoves(movesOf(segments, fitted, minSlope), fitted, pointsIn(line, ANOMALY.briefMs));
  return { ...line, fitted, noise, shifts: follow(line, fitted, moves) };
}

/** Removes the bursts and dips of up to `reach` points, also at both ends. */
function runningMedian(values: readonly number[], reach: number): readonly number[] {
  if (reach === 0) return values;
  return values.map((_, i) => {
    const start = Math.max(0, Math.min(i - reach, values.length - 2 * reach - 1));
    return median(values.slice(start, start + 2 * reach + 1));
  });
}

function movesOf(segments: readonly Segment[], fitted: readonly number[], minSlope: number): Move[] {
  return segments
    .flatMap(({ start, end, slope }) => [
      ...(start > 0 ? [moveOf(fitted, start, start)] : []),
      ...(Math.abs(slope) > minSlope ? [moveOf(fitted, start + 1, end - 1)] : []),
    ])
    .filter(({ size }) => Math.abs(size) >= Math.log(ANOMALY.minMoveFactor));
}

function joinMoves(moves: readonly Move[], fitted: readonly number[], maxPause: number): Move[] {
  const runs: Move[][] = [];
  for (const next of moves) {
    const last = runs.at(-1)?.at(-1);
    if (last && last.size * next.size > 0 && next.start - last.settled <= maxPause) runs.at(-1)!.push(next);
    else runs.push([next]);
  }
  return runs.flatMap((run) => splitOffDrift(run, fitted));
}

/** A drift just before or after a jump is not part of it, because it is smaller and far slower. */
function splitOffDrift(run: readonly Move[], fitted: readonly number[]): Move[] {
  const [first, last] = [run[0]!.start, run.at(-1)!.settled];
  const cut = run.findIndex(({ start, settled }, i) => {
    if (i === 0) return false;
    const end = run[i - 1]!.settled;
    return (
      dwarfs(moveOf(fitted, start, last), moveOf(fitted, first, start - 1)) ||
      dwarfs(moveOf(fitted, start, settled), moveOf(fitted, first, start - 1)) ||
      dwarfs(moveOf(fitted, first, end), moveOf(fitted, end + 1, last))
    );
  });
  if (cut < 0) return [moveOf(fitted, first, last)];
  return [...splitOffDrift(run.slice(0, cut), fitted), ...splitOffDrift(run.slice(cut), fitted)];
}

function dwarfs(a: Move, b: Move): boolean {
  const speedOf = ({ start, settled, size }: Move): number => Math.abs(size) / (settled + 1 - start);
  return a.size / b.size > 2 && speedOf(a) > MIN_SPEED_RATIO * speedOf(b);
}

function moveOf(fitted: readonly number[], start: number, settled: number): Move {
  return { start, settled, size: fitted[settled]! - fitted[start - 1]! };
}

/**
 * Measures each move from its baseline, and finds its end. The end of a spike is measured from the
 * level before the spike, so it is no shift unless the level settles elsewhere.
 */
function follow(line: Timeline, fitted: readonly number[], moves: readonly Move[]): Shift[] {
  const moved = withoutDrift(fitted, moves);
  const shifts: Shift[] = [];
  for (const move of moves) {
    const { settled } = move;
    // A spike may wobble, but a small bump must not hide a large rise within it.
    const isPartOf = (shift: Shift): boolean =>
      isBrief(line, shift) && settled < shift.end && (isLarge(shift) || !isLarge(move));
    if (shifts.some(isPartOf)) continue;
    const ended = largest(
      shifts.filter(({ end }) => end >= move.start && end <= settled),
      ({ size }) => Math.abs(size),
    );
    const sizeFrom = (points: readonly number[]): number =>
      fitted[settled]! - median(points.map((point) => line.values[point]!));
    const baseline = baselineBefore(line, move, shifts);
    const size = sizeFrom(baseline);
    // A fall can leave a rise behind, but only if it is the end of a spike.
    const isReversed = size * move.size < 0;
    if (!(Math.abs(size) >= Math.log(ANOMALY.minMoveFactor)) || (isReversed && !ended)) continue;
    const shift = { start: isReversed ? ended!.end : move.start, settled, size, baseline };
    const mayReturn =
      ended && !isBrief(line, ended) && !isWarmingUp(line, ended) && ended.size / size < -1 / 2;
    // The level may have drifted in between, so a return has either the same size or the same level.
    const rest = mayReturn
      ? Math.min(Math.abs(ended.size + size), Math.abs(sizeFrom(ended.baseline)))
      : Infinity;
    if (ended && rest <= ANOMALY.endShare * Math.abs(size)) {
      shifts.push({ ...shift, end: fitted.length, undoes: ended });
      continue;
    }
    // The time of day can take back a small shift, which has then not ended. A large one has.
    const end = endOf(line, shift, isLarge(shift) ? fitted : moved);
    const next = { ...shift, end };
    const begun = shifts.findLastIndex((each) => isContinuedBy(line, each, next));
    if (begun < 0) shifts.push(next);
    else shifts[begun] = { ...shifts[begun]!, settled, size: sizeFrom(shifts[begun]!.baseline) };
  }
  return shifts;
}

/** Growth may pause, or be interrupted by a job, and is still one shift if all of it ends together. */
function isContinuedBy(line: Timeline, earlier: Shift, later: Shift): boolean {
  const isGrowing = ({ start, settled, size }: Move): boolean =>
    size > 0 && settled - start >= ANOMALY.minBaselineSteps;
  return (
    !earlier.undoes &&
    later.start - earlier.settled <= pointsIn(line, ANOMALY.briefMs) &&
    // A fall that takes two steps may end the two at different ones.
    Math.abs(earlier.end - later.end) <= 1 &&
    !dwarfs(later, earlier) &&
    ([earlier, later].every(isLarge) || [earlier, later].every(isGrowing))
  );
}

export function isLarge({ size }: Move): boolean {
  return size >= Math.log(ANOMALY.minFactor);
}

/** Returns the point from which the level stays back. A dip in a long shift doesn't end it. */
function endOf(line: Timeline, { start, settled, size }: Move, heights: readonly number[]): number {
  const isBack = (height: number): boolean => 1 + (height - heights[settled]!) / size <= ANOMALY.endShare;
  const most = pointsIn(line, ANOMALY.warmUpMs / 2);
  let end = settled + 1;
  for (; end < heights.length; end++) {
    if (!isBack(heights[end]!)) continue;
    if (heights.slice(end, end + Math.min(most, (end - start) >> 2)).every(isBack)) break;
  }
  return end;
}

/** A process is busiest while it starts, so a fall in its first minutes is only the end of that. */
export function isWarmingUp(line: Timeline, { start, size }: Shift): boolean {
  return size < 0 && start < pointsIn(line, ANOMALY.warmUpMs);
}

function isBrief(line: Timeline, { start, end }: Shift): boolean {
  return end - start <= pointsIn(line, ANOMALY.briefMs, 3) && end < line.values.length;
}

/**
 * Collects points backwards. It skips spikes and dips, and stops at a lasting shift, unless these are
 * small beside the move.
 */
function baselineBefore(line: Timeline, { start, size }: Move, all: readonly Shift[]): number[] {
  const brief = pointsIn(line, ANOMALY.briefMs, 3);
  const earlier = all.filter(
    (shift) => Math.abs(shift.size) >= Math.min(Math.abs(size) / 2, Math.log(ANOMALY.minFactor)),
  );
  const first = earlier.findLast((shift) => !isBrief(line, shift))?.settled ?? 0;
  const skipped = earlier.filter((shift) => isBrief(line, shift));
  const points: number[] = [];
  for (let point = start - 1; point >= first && points.length < brief; point--)
    if (!skipped.some((shift) => point >= shift.start && point < shift.end)) points.push(point);
  return points.reverse();
}

/** Returns the fitted values as they would be if the level only changed during moves. */
function withoutDrift(fitted: readonly number[], moves: readonly Move[]): number[] {
  const isMoving = new Uint8Array(fitted.length);
  for (const { start, settled } of moves) isMoving.fill(1, start, settled + 1);
  let sum = 0;
  return fitted.map((value, i) => (sum += isMoving[i] ? value - fitted[i - 1]! : 0));
}

/**
 * Divides a move by the line's median movement over the same amount of time. Real load swings, so a
 * move means little unless it is far larger than that.
 *
 * @param limits - the points around the move on which its two levels may be measured.
 */
export function overUsual(line: FittedLine, { start, settled, size }: Move, limits: Span): number {
  const { values, steps, noise } = line;
  const sums = [0];
  for (const value of values) sums.push(sums.at(-1)! + value);
  const most = pointsIn(line, ANOMALY.lastingMs, 3);
  const before = Math.max(1, Math.min(most, start - limits.start));
  const after = Math.max(1, Math.min(most, Math.min(limits.end, values.length) - settled));
  const meanOf = (first: number, count: number): number => (sums[first + count]! - sums[first]!) / count;
  // The level also moves during a gap.
  const length =
    before + Math.min(steps[settled]! - steps[start - 1]! - 1, settled - start + 2 * most) + after;
  const others: number[] = [];
  for (let first = 0; first + length <= values.length; first++)
    if (first + length <= start || first >= settled)
      others.push(Math.abs(meanOf(first + length - after, after) - meanOf(first, before)));
  const ofNoise = noise * Math.sqrt((1 / before + 1 / after) / 2) * 0.9;
  // With too little history, we assume a random walk that moves by half of the noise in each step.
  const usual = others.length < length / 2 ? (noise / 2) * Math.sqrt(length / 2) : median(others);
  return (
    (Math.sign(size) * (meanOf(settled, after) - meanOf(start - before, before))) / Math.max(ofNoise, usual)
  );
}
