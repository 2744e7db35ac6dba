/** A unit in which values are displayed, along with the conversion factors from other units. */
interface Scale {
  readonly suffix: string;
  readonly factors: ReadonlyMap<string, number>;
}

const KIB = 1024;

const BYTES: Scale = {
  suffix: "B",
  factors: new Map([
    ...["b", "byte"].map((unit) => [unit, 1] as const),
    ...["kb", "kbyte", "kilobyte"].map((unit) => [unit, KIB] as const),
    ...["mb", "mbyte", "megabyte"].map((unit) => [unit, KIB ** 2] as const),
    ...["gb", "gbyte", "gigabyte"].map((unit) => [unit, KIB ** 3] as const),
    ...["tb", "tbyte", "terabyte"].map((unit) => [unit, KIB ** 4] as const),
    ...["pb", "pbyte", "petabyte"].map((unit) => [unit, KIB ** 5] as const),
  ]),
};

const SECONDS: Scale = {
  suffix: "s",
  factors: new Map([
    ...["ns", "nanosecond"].map((unit) => [unit, 1e-9] as const),
    ...["us", "μs", "microsecond"].map((unit) => [unit, 1e-6] as const),
    ...["ms", "millisecond"].map((unit) => [unit, 1e-3] as const),
    ...["s", "sec", "second"].map((unit) => [unit, 1] as const),
    ...["hr", "hour"].map((unit) => [unit, 3600] as const),
  ]),
};

/**
 * Formats a value with at most two decimal places. Durations are converted to seconds and sizes to
 * bytes; values in any other unit are not converted.
 */
export function valueText(value: number, unit: string): string {
  const scale = [BYTES, SECONDS].find(({ factors }) => factors.has(singular(unit)));
  const scaled = value * (scale?.factors.get(singular(unit)) ?? 1);
  const text = scaled.toFixed(2).replace(/\.00$/u, "");
  return text === "0" ? "0" : text + (scale?.suffix ?? "");
}

function singular(unit: string): string {
  const lower = unit.toLowerCase();
  return lower.length > 2 ? lower.replace(/s$/u, "") : lower;
}

/**
 * Formats `value` as a percentage of `total`, with two decimal places. Percentages below 1% get two
 * significant digits instead.
 */
export function percentText(value: number, total: number): string {
  const percent = total === 0 ? 0 : (Math.abs(value) / Math.abs(total)) * 100;
  if (percent >= 99.95 && percent <= 100.05) return "100%";
  return percent >= 1 ? `${percent.toFixed(2)}%` : `${twoDigits(percent)}%`;
}

function twoDigits(value: number): string {
  if (value === 0) return "0";
  if (value >= 1e-4) return String(Number(value.toPrecision(2)));
  const [mantissa = "", exponent = ""] = Number(value.toPrecision(2)).toExponential().split("e-");
  return `${mantissa}e-${exponent.padStart(2, "0")}`;
}
