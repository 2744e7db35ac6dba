// All times are shown in the local time zone.

/** Formats a time of day, such as "14:30" or "14:30:15". */
export function formatClock(timeMs: number, withSeconds = false): string {
  return new Date(timeMs).toTimeString().slice(0, withSeconds ? 8 : 5);
}

/** Formats a date, such as "19 Dec". */
export function formatDay(timeMs: number): string {
  const date = new Date(timeMs);
  return `${date.getDate()} ${date.toDateString().slice(4, 7)}`;
}

/** Formats a time of day, and adds the date unless `referenceMs` is on the same day. */
export function formatTime(timeMs: number, referenceMs: number, withSeconds = false): string {
  const isSameDay = new Date(timeMs).toDateString() === new Date(referenceMs).toDateString();
  return (isSameDay ? "" : `${formatDay(timeMs)}, `) + formatClock(timeMs, withSeconds);
}

/** Formats a time range, such as "14:30 to 15:00", with dates and seconds where they matter. */
export function formatRange({ fromMs, toMs }: { fromMs: number; toMs: number }, referenceMs: number): string {
  const withSeconds = toMs - fromMs < 300_000 && (fromMs % 60_000 !== 0 || toMs % 60_000 !== 0);
  return `${formatTime(fromMs, referenceMs, withSeconds)} to ${formatTime(toMs, fromMs, withSeconds)}`;
}

/** Formats a duration, such as "45 s", "20 min", "3 h" or "7 days". */
export function formatDuration(durationMs: number): string {
  const seconds = Math.round(durationMs / 1000);
  const minutes = Math.round(seconds / 60);
  if (seconds < 120 && seconds !== 60) return `${seconds} s`;
  if (minutes < 120 && minutes !== 60) return `${minutes} min`;
  return minutes < 2880 ? `${Math.round(minutes / 6) / 10} h` : `${Math.round(minutes / 1440)} days`;
}

export function formatAgo(elapsedMs: number): string {
  return `${formatDuration(Math.max(0, elapsedMs))} ago`;
}

/** Says for how long a service ran, as in "(ran 5 s)", or returns "" if it mostly did. */
export function describeActivity(activeMs: number, spanMs: number): string {
  return activeMs > 0 && activeMs < spanMs / 2 ? `(ran ${formatDuration(Math.max(1000, activeMs))})` : "";
}
