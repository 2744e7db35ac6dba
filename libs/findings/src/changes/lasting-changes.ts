/*
 * A lasting change is a transition between two steady usage levels, such as from 2 to 3 cores.
 * Every jump (see `findJumps`) and every rollout of a release is a candidate. We evaluate a
 * candidate by comparing the hour before it with the hour after it.
 */
import { between, deviation, mean, median } from "@hearth/analysis/statistics";

import type { ChangeEvent } from "./change-report.ts";
import { MAX_ROLLOUT_MS, type Rollout } from "./releases.ts";
import { measure, pointAt, pointsIn, type Span, type Timeline, timeOf } from "./timeline.ts";

interface Transition extends Span {
  /**
   * Whether a jump was found here. If false, the transition is a candidate only because a release
   * was rolled out.
   */
  readonly hasJump: boolean;
}

interface Surroundings {
  readonly before: Span;
  readonly after: Span;
}

/** The smallest relative changes to report, without and with a release at the same time. */
const MIN_CHANGE = 0.12;
const MIN_CHANGE_WITH_RELEASE = 0.1;
const MIN_LASTING_MINUTES = 15;
const MEASURED_MINUTES = 60;

/**
 * The minimum share of points that must agree with a change. A point before the transition agrees
 * if it is closer to the old level, and a point after it agrees if it is closer to the new level.
 */
const MIN_AGREEMENT = 0.85;

/**
 * Returns the lasting changes of the totals, oldest first. Totals cannot tell whether a release is
 * responsible, so these events never blame one. The caller must remove the spikes from `line`.
 */
export function findLastingChanges(line: Timeline, rollouts: readonly Rollout[]): ChangeEvent[] {
  // A service with a short history needs fewer points on each side of a change, so that its changes
  // can be reported early.
  const minLength = Math.min(
    pointsIn(line, MIN_LASTING_MINUTES, 3),
    Math.max(3 * line.pointsPerProfile, Math.floor(line.values.length / 4)),
  );
  const candidates = joinNearby(line, transitionsOf(line, rollouts, minLength), minLength);
  const lasting = candidates.filter(({ hasJump }, i) => {
    const around = surroundings(line, candidates, i);
    return isLasting(line, around, minLength) && exceedsDrift(line, around, hasJump);
  });
  const events = lasting
    .map((_, i) => eventOf(line, surroundings(line, lasting, i), rollouts))
    .filter(
      ({ totalChange, coincidingRelease }) =>
        Math.abs(totalChange) >= (coincidingRelease ? MIN_CHANGE_WITH_RELEASE : MIN_CHANGE),
    );
  return markOver(events);
}

/** Sets `isOver` on the changes that were undone later, and on those that only undo another. */
function markOver(events: readonly ChangeEvent[]): ChangeEvent[] {
  let hasReturned = false;
  return events.map((event, i) => {
    // The event after a return (see `isReturn`) is never one itself. For example, shipping a slow
    // release again after a rollback is a new change.
    hasReturned = !hasReturned && isReturn(event, events[i - 1]);
    return { ...event, isOver: hasReturned || isUndone(event, events.slice(i + 1)) };
  });
}

function transitionsOf(line: Timeline, rollouts: readonly Rollout[], minLength: number): Transition[] {
  const jumps = findJumps(line).map((span) => ({ ...span, hasJump: true }));
  const released = rollouts
    .map(({ release, settledMs }) => ({
      start: pointAt(line, release.timeMs),
      end: pointAt(line, settledMs),
      hasJump: false,
    }))
    // Ignore releases that follow each other closely. `joinNearby` would merge them into one long
    // transition, which would hide the jumps inside it.
    .filter(
      ({ start, end }, i, all) =>
        start - (all[i - 1]?.end ?? -Infinity) >= minLength &&
        (all[i + 1]?.start ?? Infinity) - end >= minLength,
    );
  return [...jumps, ...released].sort((a, b) => a.start - b.start);
}

/** Joins the stages of a rollout into one transition, and likewise the two ends of a short dip. */
function joinNearby(line: Timeline, transitions: readonly Transition[], minLength: number): Transition[] {
  const joined: Transition[] = [];
  const direction = ({ start, end }: Span): number =>
    Math.sign(
      mean(between(line.values, end, end + minLength)) - mean(between(line.values, start - minLength, start)),
    );
  for (const next of transitions) {
    const last = joined.at(-1);
    const isNextStage = last?.hasJump && next.hasJump && direction(last) === direction(next);
    if (!last || next.start - last.end >= (isNextStage ? 2 : 1) * minLength) joined.push(next);
    else
      joined[joined.length - 1] = {
        start: last.start,
        end: Math.max(last.end, next.end),
        hasJump: last.hasJump || next.hasJump,
      };
  }
  return joined;
}

function surroundings(line: Timeline, transitions: readonly Transition[], index: number): Surroundings {
  const { start, end } = transitions[index]!;
  const reach = pointsIn(line, MEASURED_MINUTES, 6);
  return {
    before: { start: Math.max(start - reach, transitions[index - 1]?.end ?? 0), end: start },
    after: { start: end, end: Math.min(end + reach, transitions[index + 1]?.start ?? line.values.length) },
  };
}

function isLasting(line: Timeline, around: Surroundings, minLength: number): boolean {
  const [before, after] = [valuesIn(line, around.before), valuesIn(line, around.after)];
  if (before.length < minLength || after.length < minLength) return false;
  const change = median(after) - median(before);
  const middle = median(before) + change / 2;
  const shareMoved = (values: number[]): number =>
    mean(values.map((value) => Number((value - middle) * change > 0)));
  // `line.values` is relative to the movement that most services share, so a steady service appears
  // to change when the rest of the fleet moves. We therefore require the measured level to move in
  // the same direction.
  const actualChange = measure(line, around.after).level - measure(line, around.before).level;
  return (
    Math.abs(change) >= Math.log(1 + MIN_CHANGE_WITH_RELEASE) &&
    change * actualChange > 0 &&
    Math.min(1 - shareMoved(before), shareMoved(after)) >= MIN_AGREEMENT
  );
}

/**
 * Tells whether the change is clearly larger than what the slope before and after it would explain.
 * Otherwise, a harmless release during a gradual rise would be blamed for that rise.
 */
function exceedsDrift(line: Timeline, around: Surroundings, hasJump: boolean): boolean {
  const [before, after] = [valuesIn(line, around.before), valuesIn(line, around.after)];
  // Weight each side's slope by its precision, which grows with the cube of the number of points.
  const weight = before.length ** 3 / (before.length ** 3 + after.length ** 3);
  const slope = weight * slopeOf(before) + (1 - weight) * slopeOf(after);
  const distance = around.after.start - around.before.end + (before.length + after.length) / 2;
  const change = mean(after) - mean(before);
  const excess = Math.sign(change) * (change - slope * distance);
  const noise = (hasJump ? 1 : 1.5) * (deviation(before) + deviation(after));
  return excess >= Math.max(Math.abs(change) / 3, noise, Math.log(1 + MIN_CHANGE_WITH_RELEASE));
}

function slopeOf(values: readonly number[]): number {
  const half = values.length >> 1;
  return (median(values.slice(-half)) - median(values.slice(0, half))) / (values.length - half);
}

function eventOf(line: Timeline, around: Surroundings, rollouts: readonly Rollout[]): ChangeEvent {
  const [before, after] = [measure(line, around.before), measure(line, around.after)];
  const halfwayMs = timeOf(line, halfwayPoint(line, around));
  const release = rollouts.findLast(
    ({ release: { timeMs } }) =>
      timeMs >= before.endMs - MAX_ROLLOUT_MS && timeMs < halfwayMs + 2 * line.grid.stepMs,
  )?.release;
  const timeMs = release && release.timeMs >= before.endMs ? release.timeMs : halfwayMs;
  const totalChange = after.level / before.level - 1;
  return {
    type: "step",
    timeMs,
    totalChange,
    before,
    after,
    ...(release && { coincidingRelease: release }),
    isOver: false,
  };
}

/** Estimates the point at which the transition is half done. */
function halfwayPoint(line: Timeline, { before, after }: Surroundings): number {
  const [from, to] = [median(valuesIn(line, before)), median(valuesIn(line, after))];
  const transition = line.values.slice(before.end, after.start);
  return before.end + transition.filter((value) => Math.abs(value - from) < Math.abs(value - to)).length;
}

/** A change is undone once later changes have taken back two thirds of it. */
function isUndone(event: ChangeEvent, later: readonly ChangeEvent[]): boolean {
  let sum = 0;
  return later.some(
    ({ totalChange }) => (sum += Math.log1p(totalChange)) / Math.log1p(event.totalChange) <= -2 / 3,
  );
}

/**
 * Tells whether `event` restores the usage level from before `previous`, as the recovery from an
 * outage does. Such an event is not a regression.
 */
function isReturn(event: ChangeEvent, previous: ChangeEvent | undefined): boolean {
  return previous !== undefined && isUndone(previous, [event]) && isUndone(event, [previous]);
}

function valuesIn({ values }: Timeline, { start, end }: Span): number[] {
  return values.slice(start, end);
}

/*
 * Real load drifts and swings, so a difference between two periods proves little. A jump counts
 * only if it is far larger than the service's usual movement over the same amount of time.
 */

/**
 * The time scales at which we look for jumps, from sudden to gradual. Each scale compares the means
 * of two windows that are `window` minutes long and `ramp` minutes apart. A window is extended if
 * necessary to cover `minProfiles` profile intervals.
 */
const SCALES = [
  { window: 5, ramp: 2, minProfiles: 2 },
  { window: 15, ramp: 4, minProfiles: 4 },
  { window: 20, ramp: 15, minProfiles: 5 },
  { window: 20, ramp: 35, minProfiles: 6 },
];

const MIN_JUMP = Math.log(1.08);

/**
 * A jump must be at least this many times the median movement. If movements are normally
 * distributed, that is about four standard deviations.
 */
const MIN_RELATIVE_JUMP = 6;
const MAX_JUMPS_PER_SCALE = 12;

/** Returns the spans in which a service's usage, such as its CPU time, moved unusually fast. */
function findJumps(line: Timeline): Span[] {
  const { values, pointsPerProfile } = line;
  const noise = median(values.slice(pointsPerProfile).map((value, i) => Math.abs(value - values[i]!)));
  const sums = [0];
  for (const value of values) sums.push(sums.at(-1)! + value);
  const jumps: Span[] = [];
  for (const scale of SCALES) {
    const window = Math.min(
      pointsIn(line, scale.window, scale.minProfiles),
      Math.floor(line.values.length / 3),
    );
    const ramp = pointsIn(line, scale.ramp, 1);
    if (window < 2) break;
    const sizes = movements(sums, window, ramp);
    const hide = ({ start, end }: Span): unknown =>
      sizes.fill(NaN, Math.max(0, start - ramp - window + 1), end + window);
    for (const jump of jumps) hide(jump);
    for (let count = 0; count < MAX_JUMPS_PER_SCALE; count++) {
      const size = sizes.reduce((largest, next) => (next > largest ? next : largest), 0);
      if (size < MIN_JUMP) break;
      const start = sizes.indexOf(size);
      hide({ start, end: start + ramp });
      if (size < MIN_RELATIVE_JUMP * usualMovement({ noise, pointsPerProfile }, sizes, window, ramp)) break;
      jumps.push({ start, end: start + ramp });
    }
  }
  return jumps;
}

/**
 * For each point, returns the absolute difference between two means: that of the window before the
 * point, and that of the window that starts `ramp` points later. The result is NaN where a window
 * does not fit. `sums` holds the running sums of the timeline's values.
 */
function movements(sums: readonly number[], window: number, ramp: number): number[] {
  return sums.map((_, start) => {
    const end = start + ramp;
    if (start < window || end + window >= sums.length) return NaN;
    return Math.abs(sums[end + window]! - sums[end]! - (sums[start]! - sums[start - window]!)) / window;
  });
}

function usualMovement(
  { noise, pointsPerProfile }: { noise: number; pointsPerProfile: number },
  sizes: readonly number[],
  window: number,
  ramp: number,
): number {
  const hasHistory = sizes.filter((size) => size >= 0).length >= 2 * (window + ramp);
  // With too little history to measure the usual movement, we estimate it: we assume that the level
  // is a random walk, which moves by half of `noise` in each profile interval.
  if (!hasHistory) return (noise / 2) * Math.sqrt((ramp + window / 2) / pointsPerProfile);
  return Math.max(median(sizes), noise * Math.sqrt(pointsPerProfile / window));
}
