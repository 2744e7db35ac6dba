// All times are shown and read in one time zone: the local one, unless the user has chosen UTC.

let isUtc = false;

/** Switches the whole page to UTC or back, because a browser has nothing like the variable `TZ`. */
export function setUtc(value: boolean): void {
  isUtc = value;
}

export function usesUtc(): boolean {
  return isUtc;
}

/** Returns how far the time zone is ahead of UTC at a time. */
export function zoneOffsetMs(timeMs: number): number {
  return isUtc ? 0 : -new Date(timeMs).getTimezoneOffset() * 60_000;
}

/** Formats the time zone's offset at a time as in RFC 3339, such as "+05:30". */
export function formatOffset(timeMs: number): string {
  const offsetMs = zoneOffsetMs(timeMs);
  return (offsetMs < 0 ? "-" : "+") + new Date(Math.abs(offsetMs)).toUTCString().slice(-12, -7);
}

/** Names the time zone at a time, such as "UTC", "UTC-4" or "UTC+5:30". */
export function formatZone(timeMs: number): string {
  return zoneOffsetMs(timeMs) ? `UTC${formatOffset(timeMs).replaceAll(/(?<=[+-])0|:00/gu, "")}` : "UTC";
}

/** Formats a time of day, such as "14:30" or "14:30:15". */
export function formatClock(timeMs: number, withSeconds = false): string {
  return wallClock(timeMs)
    .toUTCString()
    .slice(-12, withSeconds ? -4 : -7);
}

/** Formats a date, such as "19 Dec". */
export function formatDay(timeMs: number): string {
  return wallClock(timeMs).toUTCString().slice(5, 11).replace(/^0/u, "");
}

/** Formats a date, such as "2026-12-19". Returns "" if the time is invalid. */
export function formatDate(timeMs: number): string {
  return (wallClock(timeMs).toJSON() as string | null)?.slice(0, 10) ?? "";
}

/** Formats a time of day, and adds the date unless `referenceMs` is on the same day. */
export function formatTime(timeMs: number, referenceMs: number, withSeconds = false): string {
  const isSameDay = formatDate(timeMs) === formatDate(referenceMs);
  return (isSameDay ? "" : `${formatDay(timeMs)}, `) + formatClock(timeMs, withSeconds);
}

/** Formats a time range, such as "14:30 to 15:00", with dates, seconds and zones if needed. */
export function formatRange({ fromMs, toMs }: { fromMs: number; toMs: number }, referenceMs: number): string {
  const withSeconds = toMs - fromMs < 300_000 && (fromMs % 60_000 !== 0 || toMs % 60_000 !== 0);
  const [from, to] = [formatTime(fromMs, referenceMs, withSeconds), formatTime(toMs, fromMs, withSeconds)];
  const [fromZone, toZone] = [formatZone(fromMs), formatZone(toMs)];
  return fromZone === toZone ? `${from} to ${to}` : `${from} ${fromZone} to ${to} ${toZone}`;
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

/** Returns a note such as "(ran 5 s)" if a service ran for less than half of `spanMs`, or "". */
export function describeActivity(activeMs: number, spanMs: number): string {
  return activeMs > 0 && activeMs < spanMs / 2 ? `(ran ${formatDuration(Math.max(1000, activeMs))})` : "";
}

/** Returns a date whose UTC fields are what a clock in the time zone shows. */
function wallClock(timeMs: number): Date {
  return new Date(timeMs + zoneOffsetMs(timeMs));
}
