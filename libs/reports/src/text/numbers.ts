export type Format = (value: number) => string;

const MINUS = "\u2212";
const THIN_SPACE = "\u2009";

const NANOS_PER_UNIT = [
  [3600e9, "h"],
  [60e9, "min"],
  [1e9, "s"],
  [1e6, "ms"],
  [1e3, "µs"],
] as const;

/** Formats a number with three digits: 123, 12.3, 1.23, 0.12. Small numbers get more decimals. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return "–";
  if (value < 0) return MINUS + formatNumber(-value);
  if (value < 0.0001) return value === 0 ? "0" : "<0.0001";
  if (value < 0.0995) return value.toPrecision(2);
  if (value < 99.95) return value.toFixed(value < 9.995 ? 2 : 1);
  return groupDigits(Math.round(value));
}

export function formatBytes(bytes: number): string {
  return scaled(bytes, ["B", "kB", "MB", "GB", "TB", "PB"]);
}

export function formatCount(count: number): string {
  return scaled(count, ["", "k", "M", "G", "T"]);
}

export function formatNanos(nanos: number): string {
  const [size, unit] = NANOS_PER_UNIT.find(([least]) => Math.abs(nanos) >= least) ?? [1, "ns"];
  return nanos === 0 ? "0" : formatNumber(nanos / size) + THIN_SPACE + unit;
}

/** Formats a fraction of a whole, such as 0.251, as "25.1%". */
export function formatShare(fraction: number): string {
  if (!(fraction > 0)) return "0%";
  return fraction < 0.0005 ? "<0.1%" : `${(fraction * 100).toFixed(fraction >= 0.9995 ? 0 : 1)}%`;
}

/** Formats a relative change, such as 0.46, as "+46%". Growth from zero is "new". */
export function formatChange(change: number): string {
  if (!Number.isFinite(change)) return change > 0 ? "new" : "–";
  return formatSigned(change, (size) => `${(size * 100).toFixed(size < 0.0995 ? 1 : 0)}%`);
}

/**
 * Formats an estimated relative change in whole percent, like the summary of a finding. From 1,000%
 * on, which is usual for lock waits, it is a multiple such as "+25×".
 */
export function formatEstimate(change: number): string {
  return formatSigned(change, (size) =>
    size < 9.995 ? `${Math.round(size * 100)}%` : `${groupDigits(Number(size.toPrecision(2)))}×`,
  );
}

export function formatSigned(value: number, format: Format): string {
  const size = format(Math.abs(value));
  // A value that rounds to zero has no sign, and "+<0.0001" would be hard to read.
  if (size.startsWith("<")) return format(0);
  return /[1-9]/u.test(size) ? (value > 0 ? "+" : MINUS) + size : size;
}

/** Returns a count with its noun, such as "1 service" or "3 services". */
export function plural(count: number, noun: string, pluralNoun = `${noun}s`): string {
  return `${groupDigits(count)} ${count === 1 ? noun : pluralNoun}`;
}

/** Formats 1234 as "1,234". The first call of `toLocaleString` would delay the first paint. */
function groupDigits(whole: number): string {
  // Backtracks on at most 25 characters: no number is printed with more.
  return String(whole).replaceAll(/\B(?=(?:\d{3})+$)/gu, ",");
}

function scaled(value: number, units: readonly string[]): string {
  let power = 0;
  while (Math.abs(value) / 1000 ** power >= 999.5 && power < units.length - 1) power++;
  const digits = formatNumber(value / 1000 ** power);
  return `${power === 0 ? digits.replace(/\.0+$/u, "") : digits}${THIN_SPACE}${units[power]}`.trimEnd();
}
