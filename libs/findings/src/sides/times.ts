/*
 * Chooses the times at which a release (side B) is compared with its predecessor (side A). Only the
 * time in which a version really serves counts. In a blue-green deployment, both run for hours, but
 * one is idle.
 */
import type { Usage } from "@hearth/analysis";
import { median } from "@hearth/analysis/statistics";

import { CPU_TIME, kindOf } from "../checked-types.ts";
import { mapSides, type Sides } from "../regressions/row-table.ts";
import type { TooEarly } from "../regressions/compare-aggregates.ts";
import {
  EARLY_BASELINE_MS,
  EARLY_SIDE,
  GAUGE_SIDE_MS,
  MAX_GAP_MS,
  MAX_INSTANT_MS,
  MIN_BUSY_RATIO,
  MIN_SIDE_MS,
  SIDE_MS,
} from "../thresholds.ts";
import { advance, lengthOf, profiledMs, type Recorded, sumOver, type TimeSpan } from "./profiled-time.ts";

export interface Bounds extends Sides<TimeSpan> {
  /** The times of other changes, which a side should not span. */
  readonly breaksMs?: readonly number[] | undefined;
}

/** Returns undefined if the versions were never about as busy as each other. */
export function chooseTimes(
  recorded: Recorded,
  usages: Sides<Usage>,
  bounds: Bounds,
): Sides<TimeSpan> | TooEarly | undefined {
  const { a: older, b: newer } = servingSpans(recorded, usages, bounds);
  if (!older || !newer) return undefined;
  const around = (end: number, start: number) =>
    beforeAndAfter(recorded, usages, {
      a: { ...older, end: Math.min(older.end, end) },
      b: { ...newer, start },
      breaksMs: bounds.breaksMs,
    });
  const overlapMs = older.end - newer.start;
  const candidates = [around(newer.start, newer.start)];
  // Gauges are not compared side by side, because a new process has a smaller heap than an old one.
  if (!recorded.isGauge && overlapMs > MAX_INSTANT_MS) {
    const end = Math.min(older.end, newer.end);
    const fullMs = advance(recorded, usages.b, { fromMs: end, byMs: -SIDE_MS });
    const together = { start: Math.max(older.start, newer.start, fullMs), end };
    // Prefer the time after the rollout, when the release gets all kinds of request. A canary may
    // not.
    const afterRollout = around(overlapMs < MAX_GAP_MS ? newer.start : older.end, older.end);
    candidates.unshift(afterRollout, { a: together, b: together });
  }
  const isEnough = (usage: Usage, span: TimeSpan): boolean =>
    profiledMs(recorded, usage, span) >= MIN_SIDE_MS || hasManySamples(recorded, usage, span);
  return (
    candidates.find(({ a, b }) => isEnough(usages.a, a) && isEnough(usages.b, b)) ?? {
      measuredMs: Math.max(
        ...candidates.map(({ a, b }) =>
          Math.min(profiledMs(recorded, usages.a, a), profiledMs(recorded, usages.b, b)),
        ),
      ),
    }
  );
}

/** Tells whether a side can be evaluated before it has the usual length. */
export function hasManySamples({ profileTypeId, grid }: Recorded, usage: Usage, span: TimeSpan): boolean {
  return (
    kindOf(profileTypeId) === CPU_TIME &&
    lengthOf(span) >= EARLY_SIDE.lengthMs &&
    sumOver(grid, span, (step) => usage.sums[step]!) >= EARLY_SIDE.cpuNanos &&
    sumOver(grid, span, (step) => usage.counts[step]!) * usage.intervalMs >= EARLY_SIDE.instanceMs
  );
}

export function fullLengthMs({ isGauge }: Recorded): number {
  return isGauge ? GAUGE_SIDE_MS : SIDE_MS;
}

/** Returns the time at which a side that starts at `fromMs` has its full length. */
export function fullAtMs(recorded: Recorded, usage: Usage, fromMs: number): number {
  return advance(recorded, usage, { fromMs, byMs: fullLengthMs(recorded) });
}

/** Shortens two spans to the end of A and the start of B, which lie next to the change. */
export function beforeAndAfter(
  recorded: Recorded,
  usages: Sides<Usage>,
  { a, b, breaksMs = [] }: Bounds,
): Sides<TimeSpan> {
  const end = Math.min(
    b.end,
    fullAtMs(recorded, usages.b, b.start),
    ...breaksMs.filter((timeMs) => timeMs >= b.start + MIN_SIDE_MS),
  );
  const newerMs = profiledMs(recorded, usages.b, { start: b.start, end });
  // Side A is at least as long as B, so that the same slow growth shows on both.
  const lengthMs = newerMs < MIN_SIDE_MS ? EARLY_BASELINE_MS : Math.max(SIDE_MS, newerMs);
  const start = Math.max(
    a.start,
    advance(recorded, usages.a, { fromMs: a.end, byMs: -lengthMs }),
    ...breaksMs.filter((timeMs) => timeMs <= a.end - MIN_SIDE_MS),
  );
  return { a: { start, end: a.end }, b: { start: b.start, end } };
}

/**
 * Returns the span in which each version serves, rather than being idle. A version is idle while
 * its instances have far less work than those of the other. The old one must also have less than it
 * used to, because the new one may just be several times as slow.
 */
function servingSpans(
  { grid, isGauge }: Recorded,
  usages: Sides<Usage>,
  bounds: Bounds,
): Sides<TimeSpan | undefined> {
  const levels = mapSides(usages, ({ sums, counts, intervalMs }) =>
    sums.map((value, step) => value / counts[step]! / intervalMs),
  );
  const usual = median(levels.a.filter((_, step) => usages.b.counts[step] === 0)) || Infinity;
  const others = { a: levels.b.map((level) => Math.min(level, usual)), b: levels.a };
  return mapSides(usages, ({ firstMs, lastMs, intervalMs }, side) => {
    // Each step votes 1 if the version serves, -1 if it is idle, and 0 if it has no profiles.
    const votes = levels[side].map((level, step) => {
      if (Number.isNaN(level)) return 0;
      return !isGauge && level < MIN_BUSY_RATIO * others[side][step]! ? -1 : 1;
    });
    const steps = bestStretch(votes);
    if (!steps) return undefined;
    const timeOf = (step: number): number => grid.startMs + step * grid.stepMs;
    const start = Math.max(timeOf(steps.start), firstMs);
    return {
      start: start < bounds[side].start + intervalMs ? bounds[side].start : Math.floor(start),
      end: Math.ceil(Math.min(timeOf(steps.end), lastMs + intervalMs, bounds[side].end)),
    };
  });
}

/** Returns the stretch with the largest sum, so that a quiet minute does not end a busy hour. */
function bestStretch(votes: readonly number[]): { start: number; end: number } | undefined {
  let best: { start: number; end: number; total: number } | undefined;
  let [start, total] = [0, 0];
  for (const [step, vote] of votes.entries()) {
    if (total <= 0) [start, total] = [step, 0];
    total += vote;
    if (total > (best?.total ?? 0)) best = { start, end: step + 1, total };
  }
  return best;
}
