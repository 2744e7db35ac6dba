/** The tolerance allows for sampling noise, but not for an amount that was halved or doubled. */
const TOLERANCE = 0.35;
const SHOWN_NODES = 5;

/** Describes what a query must find after a sender has run. */
export interface Expectation {
  readonly profileType: string;
  /** The labels to select, in addition to the service name. */
  readonly labels: Readonly<Record<string, string>>;
  /** Matches the path to the hot function: the names from the root on, separated by `;`. */
  readonly path: RegExp;
  /** How much the function really used, in the unit of the profile type. */
  readonly amount: number | { readonly shareOfPrintedCpuTime: number };
  /**
   * Whether the profiler also counts the time in which a thread waits for a core. If so, the amount
   * may be as high as the elapsed time.
   */
  readonly countsWaiting?: boolean;
  /** Raises the upper limit by this much, since an amount of 0 would have no tolerance. */
  readonly allowance?: number;
}

/** Describes a finished run of a sender. */
export interface Run {
  readonly output: string;
  readonly elapsedMs: number;
}

export interface Verdict {
  readonly isMet: boolean;
  /** The amount that was found, or what is wrong. Lines after the first one give details. */
  readonly message: string;
}

/**
 * Checks a flame graph against an expectation.
 *
 * @param rows - one `path total self` row per node, as returned by `flameRows`.
 */
export function check(expectation: Expectation, rows: readonly string[], run: Run): Verdict {
  const [, type, unit] = expectation.profileType.split(":");
  const format = (value: number): string => {
    if (unit === "count") return String(value);
    return unit === "bytes" ? `${(value / 2 ** 20).toFixed(0)} MiB` : `${(value / 1e9).toFixed(2)} s`;
  };
  const nodes = rows.map(parseRow).filter(({ total }) => total > 0);
  if (nodes.length === 0)
    return {
      isMet: false,
      message: `no ${expectation.profileType} with ${JSON.stringify(expectation.labels)}`,
    };

  const found = nodes
    .filter(({ path }) => expectation.path.test(path))
    .reduce((sum, { total }) => sum + total, 0);
  const amount = amountOf(expectation, run);
  const min = amount * (1 - TOLERANCE);
  const max =
    Math.max(amount, expectation.countsWaiting ? elapsedNanos(run) : 0) * (1 + TOLERANCE) +
    (expectation.allowance ?? 0);
  if (found >= min && found <= max) return { isMet: true, message: `${type} ${format(found)}` };

  const largest = nodes.sort((a, b) => b.self - a.self).slice(0, SHOWN_NODES);
  const lines = [
    `${type} ${format(found)} in ${expectation.path}, expected ${format(min)} to ${format(max)}`,
    ...largest.map(({ path, self }) => `${format(self)} in ${path}`),
  ];
  return { isMet: false, message: lines.join("\n") };
}

function parseRow(row: string): { path: string; total: number; self: number } {
  const words = row.split(" ");
  return { path: words.slice(0, -2).join(" "), total: Number(words.at(-2)), self: Number(words.at(-1)) };
}

function amountOf({ amount }: Expectation, { output }: Run): number {
  if (typeof amount === "number") return amount;
  const printedMs = /used (\d+) ms of CPU time/u.exec(output)?.[1];
  if (printedMs === undefined) throw new Error("the program did not print its CPU time");
  return Number(printedMs) * 1e6 * amount.shareOfPrintedCpuTime;
}

/** Returns the time that the hot function took, or else that of the whole run. */
function elapsedNanos({ output, elapsedMs }: Run): number {
  return Number(/burn took (\d+) ms/u.exec(output)?.[1] ?? elapsedMs) * 1e6;
}
