/**
 * A rollup is a block that repeats all profiles of one tenant in one period of time, downsampled.
 * It has no profiles of its own, and can be built again at any time. See
 * docs/internals/long-ranges.md.
 */
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";

/** The time range `[startMs, endMs)`. */
export interface TimeSpan {
  readonly startMs: number;
  readonly endMs: number;
}

/** The period that a rollup of `level` covers. It starts at a multiple of its length. */
export interface RollupPeriod extends TimeSpan {
  readonly level: number;
}

/** The kinds of rollups, shortest first. Never change an entry: a block records only its level. */
export const ROLLUPS: readonly { readonly level: number; readonly lengthMs: number }[] = [
  { level: 8, lengthMs: HOUR_MS },
  { level: 9, lengthMs: 4 * HOUR_MS },
  { level: 10, lengthMs: DAY_MS },
];

/** The lowest level of a rollup. */
export const FIRST_DERIVED_LEVEL = 8;

/** Tells whether a block is a rollup, and so has only data that other blocks have too. */
export function isDerived({ level }: { readonly level: number }): boolean {
  return level >= FIRST_DERIVED_LEVEL;
}

/** Returns the period of a rollup that has `timeMs`, or undefined if no rollup has this level. */
export function rollupPeriodOf(level: number, timeMs: number): RollupPeriod | undefined {
  const lengthMs = ROLLUPS.find((rollup) => rollup.level === level)?.lengthMs;
  if (!lengthMs) return undefined;
  const startMs = Math.floor(timeMs / lengthMs) * lengthMs;
  return { level, startMs, endMs: startMs + lengthMs };
}

/** Returns the UTC day of a time, counted from the Unix epoch. */
export function dayOf(timeMs: number): number {
  return Math.floor(timeMs / DAY_MS);
}
