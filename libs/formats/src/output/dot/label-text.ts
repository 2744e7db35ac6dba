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

const CPP_ANONYMOUS = /^\(anonymous namespace\)::/u;
/** Matches the major version in a Go package path, such as the `/v2` in `example.com/x/v2/y`. */
const GO_VERSION = /^(.*?)\/v(?:[2-9]|[1-9]\d+)([./].*)$/su;

/**
 * Patterns that extract the short form of a function name, in languages other than Go. The first
 * pattern that matches is used.
 */
const SHORT_FORMS: readonly RegExp[] = [
  // For Java names, keep the class and method, and drop the package and arguments.
  /^(?:[a-z]\w*\.)*([A-Z][\w$]*\.(?:<init>|[a-z][\w$]*(?:\$\d+)?))(?:\(|$)/u,
  // For C++ names, keep the class and method, and drop the namespaces.
  /^(?:[_a-zA-Z]\w*::)+(_*[A-Z]\w*::~?[_a-zA-Z]\w*(?:<.*>)?)/u,
];

/** Shortens a function name for display by removing package paths and namespaces. */
export function shortFunctionName(name: string): string {
  const plain = name.replace(CPP_ANONYMOUS, "").replace(GO_VERSION, "$1$2");
  // A Go name has a dot after its package path. We look for the path only before the last dot,
  // because one pattern for both would search the rest of the name again after every slash.
  const beforeLastDot = plain.slice(0, Math.max(0, plain.lastIndexOf(".", plain.length - 2)));
  const goPath = /^(?:[\w.-]+\/)+(?=[^.])/u.exec(beforeLastDot)?.[0];
  if (goPath !== undefined) return plain.slice(goPath.length);
  for (const form of SHORT_FORMS) {
    const short = form.exec(plain)?.[1];
    if (short !== undefined) return short;
  }
  return plain;
}
