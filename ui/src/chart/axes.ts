import { stepFor, type TimeGrid } from "@hearth/analysis";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { formatClock, formatDay, zoneOffsetMs } from "@hearth/reports/text/times";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";

const TICK_GAPS_MS = [0.25, 1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000);

/**
 * Returns the steps of a chart that begin within a range. Each step begins at a multiple of its
 * length. `intervalMs` is the usual time between two profiles, or 0 to disregard it.
 */
export function gridFor({ fromMs, toMs }: TimeRange, intervalMs: number): TimeGrid {
  const stepMs = stepFor(toMs - fromMs, intervalMs);
  const end = Math.ceil(toMs / stepMs);
  const start = Math.min(Math.ceil(fromMs / stepMs), end - 1);
  return { startMs: start * stepMs, stepMs, stepCount: end - start };
}

/** Returns the time range from one step to another, including both. Their order does not matter. */
export function rangeOfSteps({ startMs, stepMs }: TimeGrid, first: number, last: number): TimeRange {
  return {
    fromMs: startMs + Math.min(first, last) * stepMs,
    toMs: startMs + (Math.max(first, last) + 1) * stepMs,
  };
}

/** Returns a time's position on the grid, from 0 at the start to 1 at the end. */
export function fractionAt({ startMs, stepMs, stepCount }: TimeGrid, timeMs: number): number {
  return Math.max(0, Math.min(1, (timeMs - startMs) / (stepMs * stepCount)));
}

/** Returns up to three round values between 0 and `top`, for the y axis. */
export function valueTicks(top: number): number[] {
  const least = top / 4;
  const power = 10 ** Math.floor(Math.log10(least));
  const distance = power * ([1, 2, 2.5, 5].find((factor) => factor * power > least) ?? 10);
  return [distance, 2 * distance, 3 * distance].filter((value) => value <= top);
}

/** Returns about `maxCount` or fewer round local times. Midnight is labeled with its date. */
export function timeTicks(
  { fromMs, toMs }: TimeRange,
  maxCount: number,
): { timeMs: number; label: string }[] {
  const leastMs = (toMs - fromMs) / Math.max(1, maxCount);
  const distanceMs = TICK_GAPS_MS.find((each) => each >= leastMs) ?? Math.ceil(leastMs / DAY_MS) * DAY_MS;
  // Counting in local time keeps the ticks round when daylight saving time begins or ends. The
  // clock can go back within the range, so the count covers an hour more at both ends.
  const [localFromMs, localToMs] = [fromMs + zoneOffsetMs(fromMs), toMs + zoneOffsetMs(toMs)];
  const firstMs = Math.floor((localFromMs - HOUR_MS) / distanceMs) * distanceMs;
  const times: number[] = [];
  for (let localMs = firstMs; localMs < localToMs + HOUR_MS; localMs += distanceMs) {
    // If ticks are more than an hour apart, the two labels of a repeated time would overlap.
    times.push(...unixTimesOf(localMs).slice(0, distanceMs > HOUR_MS ? 1 : 2));
  }
  return times
    .filter((timeMs) => timeMs > fromMs && timeMs < toMs)
    .sort((a, b) => a - b)
    .map((timeMs) => {
      const clock = formatClock(timeMs, distanceMs < 60_000);
      return { timeMs, label: clock === "00:00" ? formatDay(timeMs) : clock };
    });
}

/** Shortens "2.50 MB" to "2.5 MB", and "4.00" to "4". */
export function trimZeros(text: string): string {
  return text.replace(/(?<!\d)\d+\.\d+/u, (digits) => String(Number(digits)));
}

/** Returns when the clock shows a time: twice in a repeated hour, and never in a skipped one. */
function unixTimesOf(localMs: number): number[] {
  const offsetsMs = new Set([zoneOffsetMs(localMs - DAY_MS), zoneOffsetMs(localMs + DAY_MS)]);
  return Array.from(offsetsMs, (offsetMs) => localMs - offsetMs).filter(
    (timeMs) => timeMs + zoneOffsetMs(timeMs) === localMs,
  );
}
