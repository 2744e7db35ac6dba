import { formatDuration } from "@hearth/config";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

const UNITS = ["B", "kB", "MB", "GB", "TB", "PB"];

/**
 * Formats a byte count, choosing a unit that keeps the number below 1,000. Examples: `0 B`, `999
 * B`, `1.5 kB`, `23 MB`.
 */
export function bytesText(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (Number(value.toPrecision(3)) >= 1_000 && unit < UNITS.length - 1) {
    value /= 1_000;
    unit++;
  }
  return `${value < 10 && unit > 0 ? value.toFixed(1) : value.toFixed(0)} ${UNITS[unit]}`;
}

/** Formats a time in UTC, to the second: `2026-01-01 00:00:00`. */
export function timeText(unixMs: number): string {
  return new Date(unixMs).toISOString().slice(0, 19).replace("T", " ");
}

/**
 * Formats a duration for display. It is rounded to seconds if it is under an hour, to minutes if it
 * is under a day, and to hours otherwise. A negative duration is shown as `0s`.
 */
export function spanText(ms: number): string {
  const step = ms < HOUR_MS ? 1_000 : ms < DAY_MS ? MINUTE_MS : HOUR_MS;
  return formatDuration(Math.max(0, Math.round(ms / step) * step));
}
