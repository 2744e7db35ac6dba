import { InvalidArgumentError, shorten } from "@hearth/errors";

const SECOND = 1_000_000_000n;
const DAY = 86_400n * SECOND;
/** The latest time a profile can have, since timestamps are signed 64-bit nanoseconds. */
const MAX_NANOS = 2n ** 63n - 1n;

/** The time units, each recognized by a prefix of its name. The first matching prefix wins. */
const UNITS: readonly (readonly [prefix: string, nanos: bigint])[] = [
  ["s", SECOND],
  ["mon", 30n * DAY],
  ["M", 30n * DAY],
  ["min", 60n * SECOND],
  ["m", 60n * SECOND],
  ["h", 3600n * SECOND],
  ["d", DAY],
  ["w", 7n * DAY],
  ["y", 365n * DAY],
];

/**
 * Parses a time parameter of `/ingest`. It accepts `now`, a relative time such as `now-1h30m`, a
 * date such as `20260302`, an RFC 3339 timestamp, or a Unix time. The number of digits determines
 * whether a Unix time is in seconds, milliseconds, microseconds or nanoseconds.
 *
 * @param name - the name of the parameter, for error messages.
 * @returns the time in Unix nanoseconds, or `nowNanos` if the text is empty.
 * @throws {InvalidArgumentError} for any other text, because a wrong guess would store the profile
 *   at the wrong time.
 */
export function parseTimeParameter(name: string, text: string, nowNanos: bigint): bigint {
  const cleaned = text.replaceAll(/[\s_,]/g, "");
  if (cleaned === "") return nowNanos;
  const nanos = /^\d+$/.test(cleaned)
    ? fromDigits(cleaned)
    : (fromOffset(cleaned, nowNanos) ?? fromRfc3339(text.trim()));
  if (nanos === undefined || nanos < 0n || nanos > MAX_NANOS) {
    throw new InvalidArgumentError(
      `${name}: not a time: ${shorten(text)}; expected Unix time, now-1h or RFC 3339`,
    );
  }
  return nanos;
}

function fromDigits(digits: string): bigint {
  const date = fromDate(digits);
  if (date !== undefined) return date;
  const value = BigInt(digits);
  switch (digits.length) {
    case 13:
      return value * 1_000_000n;
    case 16:
      return value * 1000n;
    case 19:
      return value;
    default:
      return value * SECOND;
  }
}

/** Parses `YYYYMMDD` in UTC. Returns undefined unless the digits are a valid date after 1900. */
function fromDate(digits: string): bigint | undefined {
  const [, year = "", month = "", day = ""] = /^(\d{4})(\d{2})(\d{2})$/.exec(digits) ?? [];
  if (Number(year) <= 1900) return undefined;
  return fromRfc3339(`${year}-${month}-${day}T00:00:00Z`);
}

function fromOffset(text: string, nowNanos: bigint): bigint | undefined {
  const match = /^(?:now)?(?:([+-])((?:\d+[a-zA-Z]+)+))?$/.exec(text);
  if (!match) return undefined;
  const offset = match[2] === undefined ? 0n : sumOfParts(match[2]);
  if (offset === undefined) return undefined;
  return match[1] === "-" ? nowNanos - offset : nowNanos + offset;
}

/** Parses a duration such as `1h30min` into nanoseconds. Returns undefined if a unit is unknown. */
function sumOfParts(text: string): bigint | undefined {
  let sum = 0n;
  for (const [, count = "0", unit = ""] of text.matchAll(/(\d+)([a-zA-Z]+)/g)) {
    const nanos = UNITS.find(([prefix]) => unit.startsWith(prefix))?.[1];
    if (nanos === undefined) return undefined;
    sum += BigInt(count) * nanos;
  }
  return sum;
}

function fromRfc3339(text: string): bigint | undefined {
  const form = /^(\d{4}-\d{2}-\d{2})T\d{2}:\d{2}:\d{2}(\.\d+)?(Z|[+-]\d{2}:\d{2})$/.exec(text);
  if (!form || !isCalendarDate(form[1] ?? "")) return undefined;
  const ms = Date.parse(text);
  return Number.isNaN(ms) ? undefined : BigInt(ms) * 1_000_000n;
}

/**
 * Returns whether the date really exists. `Date.parse` alone is not enough, because it rolls a date
 * like February 30 over into March.
 */
function isCalendarDate(date: string): boolean {
  const ms = Date.parse(`${date}T00:00:00Z`);
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(date);
}
