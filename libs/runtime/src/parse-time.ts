/*
 * The one parser for the times that people and agents write: in `/ingest`, in the HTTP query routes
 * and in the UI. The package exports this file by itself, because browsers can't load its other
 * files.
 */
import { DAY_MS } from "./time-units.ts";

/** Examples of what {@link parseTimeNanos} accepts, for error messages. */
export const TIME_EXAMPLES =
  "Unix time, a relative time such as now-1h, a date such as 20260302, or RFC 3339 such as 2026-03-02T10:00:00Z";

type DefaultZone = "local" | "utc";

/** The latest time that a `Date` can hold. */
const MAX_MS = 8.64e15;

const UNITS: readonly (readonly [names: RegExp, sizeMs: number])[] = [
  [/^(?:ms|msecs?|milliseconds?)$/u, 1],
  [/^(?:s|secs?|seconds?)$/u, 1000],
  [/^(?:m|mins?|minutes?)$/u, 60_000],
  [/^(?:h|hrs?|hours?)$/u, 3_600_000],
  [/^(?:d|days?)$/u, DAY_MS],
  [/^(?:w|weeks?)$/u, 7 * DAY_MS],
  [/^(?:M|mon|months?)$/u, 30 * DAY_MS],
  [/^(?:y|years?)$/u, 365 * DAY_MS],
];

/** The unit of a Unix time follows from its number of digits. Any other number means seconds. */
const NANOS_BY_DIGITS: Readonly<Record<number, bigint>> = { 13: 1_000_000n, 16: 1000n, 19: 1n };

// In a query string, an unescaped `+` becomes a space. Both patterns accept the result.
const RELATIVE = /^(?:now([+-]?)|([+-]))((?:\d+[a-zA-Z]+)+)$/u;
const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+ -]\d\d:\d\d)?)?$/u;

/**
 * Parses `now`, a relative time such as `now-1h30m`, a Unix time, a date in UTC such as `20260302`,
 * or RFC 3339.
 *
 * @param defaultZone - the zone of a date and time that names none. Without it, such a time is
 *   rejected. A server must pass none, because it doesn't know its client's time zone.
 * @returns the time in Unix nanoseconds, or undefined if the text is not a time.
 */
export function parseTimeNanos(
  text: string,
  nowNanos: bigint,
  defaultZone?: DefaultZone,
): bigint | undefined {
  const compact = text.replaceAll(/[\s_,]/gu, "");
  if (compact === "now") return nowNanos;
  if (/^\d{1,19}$/u.test(compact)) return fromDigits(compact);
  const [, sign, bareSign, duration] = RELATIVE.exec(compact) ?? [];
  if (!duration) return nanosOf(dateTimeMs(text.trim(), defaultZone));
  const offset = nanosOf(durationMs(duration) * ((sign ?? bareSign) === "-" ? -1 : 1));
  return offset === undefined ? undefined : nowNanos + offset;
}

/** Like {@link parseTimeNanos}, but in Unix milliseconds. Returns NaN if the text is not a time. */
export function parseTimeMs(text: string, nowMs: number, defaultZone?: DefaultZone): number {
  const nanos = parseTimeNanos(text, nanosOf(nowMs) ?? 0n, defaultZone);
  return nanos === undefined ? NaN : Number(nanos / 1_000_000n);
}

function nanosOf(ms: number): bigint | undefined {
  return Math.abs(ms) <= MAX_MS ? BigInt(Math.floor(ms)) * 1_000_000n : undefined;
}

function fromDigits(digits: string): bigint | undefined {
  const unit = NANOS_BY_DIGITS[digits.length];
  if (unit) return BigInt(digits) * unit;
  const [, year, month, day] = /^(\d{4})(\d\d)(\d\d)$/u.exec(digits) ?? [];
  const date = Number(year) >= 1970 ? nanosOf(dateTimeMs(`${year}-${month}-${day}T00:00Z`)) : undefined;
  return date ?? nanosOf(Number(digits) * 1000);
}

/** Converts a duration such as `1h30min` to milliseconds, or to NaN if a unit is unknown. */
function durationMs(text: string): number {
  let sum = 0;
  for (const [, count, unit = ""] of text.matchAll(/(?<!\d)(\d+)(\D+)/gu))
    sum += Number(count) * (UNITS.find(([names]) => names.test(unit))?.[1] ?? NaN);
  return sum;
}

function dateTimeMs(text: string, defaultZone?: DefaultZone): number {
  const [, day = "", time = "00:00", zone = defaultZone === "utc" ? "Z" : ""] = DATE_TIME.exec(text) ?? [];
  // Date.parse would turn 30 February into a day in March.
  const dayExists = new Date(day).getUTCDate() === Number(day.slice(-2));
  return dayExists && (zone || defaultZone) ? Date.parse(`${day}T${time}${zone.replace(" ", "+")}`) : NaN;
}
