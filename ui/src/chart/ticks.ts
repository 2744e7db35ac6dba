import type { TimeRange } from "@hearth/wording/time-range";
import { formatClock, formatDay } from "@hearth/wording/times";

const DAY_MS = 86_400_000;
const DISTANCES_MS = [0.25, 1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000);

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
  const distanceMs = DISTANCES_MS.find((each) => each >= leastMs) ?? Math.ceil(leastMs / DAY_MS) * DAY_MS;
  const ticks = new Map<number, string>();
  for (let index = 0; ; index++) {
    // Counting in local time keeps the ticks round when daylight saving time begins or ends.
    const timeMs = new Date(fromMs).setHours(0, 0, 0, index * distanceMs);
    if (!(timeMs < toMs)) return Array.from(ticks, ([timeMs, label]) => ({ timeMs, label }));
    if (timeMs <= fromMs) continue;
    const clock = formatClock(timeMs, distanceMs < 60_000);
    ticks.set(timeMs, clock === "00:00" ? formatDay(timeMs) : clock);
  }
}

/** Shortens "2.50 MB" to "2.5 MB", and "4.00" to "4". */
export function trimZeros(text: string): string {
  return text.replace(/(?<!\d)\d+\.\d+/u, (digits) => String(Number(digits)));
}
