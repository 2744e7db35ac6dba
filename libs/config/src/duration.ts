/**
 * The length of each unit in milliseconds. The units are listed from largest to smallest, because
 * durations are formatted in that order.
 */
const UNIT_MS = {
  y: 31_536_000_000,
  w: 604_800_000,
  d: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
} as const;
/**
 * All units that the parser accepts. Units smaller than a millisecond can be parsed, but are never
 * used for formatting.
 */
const READABLE_UNIT_MS: Readonly<Record<string, number>> = {
  ...UNIT_MS,
  us: 0.001,
  µs: 0.001,
  μs: 0.001,
  ns: 0.000001,
};
const PART = /(\d+(?:\.\d+)?|\.\d+)(ms|us|[\u00B5\u03BC]s|ns|[ywdhms])/guy;
const DURATION = /^([+-]?)((?:(?:\d+(?:\.\d+)?|\.\d+)(?:ms|us|[\u00B5\u03BC]s|ns|[ywdhms]))+|0)$/u;

/**
 * Parses a duration such as `1h30m`, `500ms`, `1.5s`, `7d`, `1w` or `0`. The syntax is Go's
 * duration format, extended with days, weeks and 365-day years.
 *
 * @returns the duration in milliseconds (which may be fractional), or `undefined` if the text is
 *   not a valid duration.
 */
export function parseDuration(text: string): number | undefined {
  const match = DURATION.exec(text.trim());
  if (match === null) return undefined;
  const [, sign = "", parts = ""] = match;
  let sumMs = 0;
  for (const [, count = "", unit = ""] of parts.matchAll(PART))
    sumMs += Number(count) * (READABLE_UNIT_MS[unit] ?? 0);
  return sign === "-" ? -sumMs : sumMs;
}

/**
 * Formats a duration the way Prometheus does, for example `1w`, `31d`, `1d12h`, `1h30m`, `1.5ms` or
 * `0s`. Years and weeks are only used if they divide the duration exactly, so eight days is written
 * as `8d` rather than `1w1d`.
 */
export function formatDuration(durationMs: number): string {
  if (durationMs === 0) return "0s";
  if (durationMs < 0) return `-${formatDuration(-durationMs)}`;
  let restMs = durationMs;
  let text = "";
  for (const [unit, unitMs] of Object.entries(UNIT_MS)) {
    const mustBeExact = unit === "y" || unit === "w";
    if (mustBeExact && restMs % unitMs !== 0) continue;
    const count = unit === "ms" ? restMs : Math.floor(restMs / unitMs);
    if (count > 0) text += `${count}${unit}`;
    restMs -= count * unitMs;
  }
  return text;
}
