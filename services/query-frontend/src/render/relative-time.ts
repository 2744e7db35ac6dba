/**
 * Parses a time parameter of `/pyroscope/render`. Accepts `now`, a relative time such as
 * `now-1h30min`, a date or a Unix timestamp. An empty string means now.
 *
 * @returns the time in Unix milliseconds, or undefined if `text` is not a valid time.
 */
export function parseRenderTime(text: string, nowMs: number): number | undefined {
  const cleaned = text.replaceAll(/[\s_,]/gu, "");
  if (cleaned === "") return nowMs;
  if (/^\d{1,19}$/u.test(cleaned)) return parseDigits(cleaned);
  // The sign is optional because an unescaped `+` in a query string is decoded as a space, which we
  // stripped above.
  const relative = /^(?:now)?(?<sign>[+-]?)(?<offset>(?:\d{1,9}[a-zA-Z]+)*)$/u.exec(cleaned)?.groups;
  if (!relative || /[+-]$/u.test(cleaned)) return undefined;
  const offset = offsetMs(relative["offset"] ?? "");
  return offset === undefined ? undefined : nowMs + (relative["sign"] === "-" ? -offset : offset);
}

/**
 * Parses a string of digits as either a `YYYYMMDD` date or a Unix timestamp. The number of digits
 * determines whether a timestamp is in seconds, milliseconds, microseconds or nanoseconds.
 */
function parseDigits(digits: string): number {
  const date = /^(\d{4})(\d{2})(\d{2})$/u.exec(digits);
  if (date) {
    const dateMs = Date.UTC(Number(date[1]), Number(date[2]) - 1, Number(date[3]));
    if (new Date(dateMs).toISOString().slice(0, 10).replaceAll("-", "") === digits) return dateMs;
  }
  const value = Number(digits);
  switch (digits.length) {
    case 13:
      return value;
    case 16:
      return Math.trunc(value / 1e3);
    case 19:
      return Math.trunc(value / 1e6);
    default:
      return value * 1000;
  }
}

const DAY_MS = 86_400_000;

/**
 * The supported duration units. A unit name is matched against these prefixes in order, and the
 * first match wins.
 */
const UNITS: readonly (readonly [prefix: string, sizeMs: number])[] = [
  ["s", 1000],
  ["mon", 30 * DAY_MS],
  ["M", 30 * DAY_MS],
  ["min", 60_000],
  ["m", 60_000],
  ["h", 3_600_000],
  ["d", DAY_MS],
  ["w", 7 * DAY_MS],
  ["y", 365 * DAY_MS],
];

/**
 * Converts a duration such as `1h30min` to milliseconds. Returns undefined if the duration uses an
 * unknown unit.
 */
function offsetMs(text: string): number | undefined {
  let sum = 0;
  for (const [, count = "", unit = ""] of text.matchAll(/(\d+)(\D+)/gu)) {
    const size = UNITS.find(([prefix]) => unit.startsWith(prefix))?.[1];
    if (size === undefined) return undefined;
    sum += Number(count) * size;
  }
  return sum;
}
