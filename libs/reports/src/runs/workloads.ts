import { joinRuns, withPathsOf, type Run } from "@hearth/analysis";
import { compareProfiles, type Comparison } from "@hearth/findings";

import { InvalidQueryError, quote, quoteIfNeeded } from "../sources/errors.ts";
import { FileSource, totalOf } from "../sources/file-source.ts";
import type { Sides, Source } from "../sources/source.ts";
import { plural } from "../text/numbers.ts";
import {
  type BenchmarkResult,
  byBenchmark,
  CPU_METRIC,
  hasFailed,
  isBenchmarkRun,
  keepStacks,
  metricOf,
  parseBenchmarks,
  stacksOfBenchmark,
} from "./go-benchmarks.ts";

/** One of the two programs that a performance check compares. Side A is the older one. */
export interface GateSide {
  readonly source: Source;
  /** The number of operations in each run, if the user has stated it. */
  readonly operations?: number | undefined;
  /** Replaces the source's own output of `go test -bench`. */
  readonly benchmarkOutputs?: readonly string[];
  /** Whether each run shared one core with the other side's run of the same number. */
  readonly isPaired?: boolean;
}

/** One piece of work that both sides have done. */
export interface Workload {
  /** The name of the benchmark, or an empty string for the whole program. */
  readonly name: string;
  /** The runs that have samples. */
  readonly runs: Sides<readonly Run[]>;
  /** The cost of one unit of work in each run. Undefined if the amount of work is unknown. */
  readonly costs: Sides<readonly number[]> | undefined;
  /** The variance of the logarithm of B ÷ A that is due to the profiler's sampling. */
  readonly samplingVariance: number;
}

export interface Workloads {
  readonly workloads: readonly Workload[];
  /** Sentences that say which data is missing. If there are any, the check must not pass. */
  readonly gaps: readonly string[];
}

/** With fewer samples on a side, even a large change in one function would not show. */
const MIN_SAMPLES = 30;
/** The CPU time that `hearth exec` saves beside a profile is rounded to hundredths of a second. */
const ROUNDING_NANOS = 5e6;

/** Finds the work that both sides have done: each Go benchmark, or else the whole program. */
export async function findWorkloads(sides: Sides<GateSide>): Promise<Workloads> {
  // V8 reports the time in which a program waits as a function, whose stacks we drop.
  const runsOf = async ({ source }: GateSide) =>
    (await source.runs()).map((run) => keepStacks(run, (name) => name === "(idle)", false));
  const runs = { a: await runsOf(sides.a), b: await runsOf(sides.b) };
  const isCounted = sides.a.operations !== undefined;
  const hasOutput = [sides.a, sides.b].some((side) => outputsOf(side).length > 0);
  return hasOutput && !isCounted ? benchmarks(sides, runs) : wholeProgram(sides, runs);
}

/** Tells whether a source's values depend on the speed of the machine. */
export function isTimed({ type }: Source): boolean {
  return type.unit.endsWith("seconds") || /:samples:count/u.test(type.id);
}

/**
 * Compares the runs of two programs.
 *
 * @param costs - the cost of one unit of work in each program. By default, it is the mean total of
 *   a run.
 */
export function compareRuns(
  runs: Sides<readonly Run[]>,
  profileTypeId: string,
  costs?: Sides<number>,
): Comparison {
  const { tree, aggregates } = joinRuns([...withPathsOf(runs.b, runs.a), ...runs.b]);
  const sideOf = (key: "a" | "b") => {
    const total = runs[key].reduce((sum, run) => sum + totalOf(run), 0);
    return {
      aggregates: key === "a" ? aggregates.slice(0, runs.a.length) : aggregates.slice(runs.a.length),
      profileCount: runs[key].length,
      // `compareProfiles` compares totals per second, so we let each unit of work last one second.
      coveredMs: 1000 * (costs ? total / costs[key] : runs[key].length),
    };
  };
  return compareProfiles(
    { tree, a: sideOf("a"), b: sideOf("b"), isGauge: false },
    { profileTypeId, omitGraph: true },
  );
}

/** @throws {InvalidQueryError} if the values of the sides have different units. */
export function commonType({ a, b }: Sides<Source>): string {
  if (a.type.unit === b.type.unit) return a.type.id;
  throw new InvalidQueryError(
    `cannot compare ${quoteIfNeeded(a.type.unit)} in ${quote(a.name)} with ${quoteIfNeeded(b.type.unit)} in ${quote(b.name)}`,
  );
}

/** Returns the geometric mean, since costs are compared by their ratio. */
export function meanCosts({ a, b }: Sides<readonly number[]>): Sides<number> {
  const meanOf = (costs: readonly number[]): number =>
    Math.exp(costs.reduce((sum, cost) => sum + Math.log(cost), 0) / costs.length);
  return { a: meanOf(a), b: meanOf(b) };
}

function wholeProgram(sides: Sides<GateSide>, runs: Sides<readonly Run[]>): Workloads {
  const gaps = (["a", "b"] as const).flatMap((key) => {
    const name = quote(sides[key].source.name);
    const count = sampleCount(runs[key]);
    if (runs[key].length === 0 || runs[key].some((run) => totalOf(run) === 0))
      return `${name} has a run without samples.`;
    return count < MIN_SAMPLES
      ? `${name} has only ${plural(Math.round(count), "sample")}; at least ${MIN_SAMPLES} are needed, so run it for longer.`
      : [];
  });
  if (gaps.length > 0) return { workloads: [], gaps };
  if (sides.a.operations === undefined && [...runs.a, ...runs.b].some(isBenchmarkRun)) {
    const gap =
      "These Go benchmarks ran for a fixed time, so their totals cannot show code that is uniformly slower. " +
      "Save the output of go test beside each profile, as cpu.txt for cpu.pprof, or state the work.";
    return { workloads: [{ name: "", runs, costs: undefined, samplingVariance: 0 }], gaps: [gap] };
  }
  const costsOf = (key: "a" | "b"): number[] =>
    runs[key].map((run, i) => costOf(sides[key], run, i) / (sides[key].operations ?? 1));
  // Timer sampling misses the total by at most one sample. Allocation counts are Poisson.
  const varianceOf = (count: number): number => (isTimed(sides.a.source) ? 1 / count ** 2 : 1 / count);
  const samplingVariance = varianceOf(sampleCount(runs.a)) + varianceOf(sampleCount(runs.b));
  return {
    workloads: [{ name: "", runs, costs: { a: costsOf("a"), b: costsOf("b") }, samplingVariance }],
    gaps,
  };
}

/** Samples may include wall-clock time, so they are capped at the measured CPU time, if any. */
function costOf({ source, isPaired }: GateSide, run: Run, index: number): number {
  const isCpuTime = source instanceof FileSource && /:cpu:nanoseconds:/u.test(source.type.id);
  const coverage = source instanceof FileSource ? source.files[index]?.coverage : undefined;
  // Paired runs share one core, on which a program and its garbage collector's threads divide their
  // work differently each time. So we take the CPU time of the whole run.
  if (coverage && isPaired) return coverage.runNanos;
  return Math.min(totalOf(run), coverage && isCpuTime ? coverage.profiledNanos + ROUNDING_NANOS : Infinity);
}

function benchmarks(sides: Sides<GateSide>, runs: Sides<readonly Run[]>): Workloads {
  const metric = metricOf(sides.a.source.type.id);
  const hasCpuTime = [sides.a, sides.b].flatMap(outputsOf).every((output) => output.includes(CPU_METRIC));
  const gaps: string[] = [];
  const parsed = [sides.a, sides.b].map((side) => {
    const { source } = side;
    const output = outputsOf(side).join("\n");
    const results = parseBenchmarks(output, metric === "ns/op" && hasCpuTime ? CPU_METRIC : metric);
    const hint = metric === "ns/op" ? "" : "; add -benchmem";
    if (hasFailed(output)) gaps.push(`The benchmarks of ${quote(source.name)} failed.`);
    else if (results.length === 0)
      gaps.push(`${quote(source.name)} has no benchmark results in ${metric}${hint}.`);
    return results;
  });
  if (gaps.length > 0) return { workloads: [], gaps };
  const [a, b] = byBenchmark(parsed);
  const workloads = [...a!].flatMap(([name, before]) => {
    const after = b!.get(name);
    if (!after) {
      gaps.push(`${quote(name)} is missing in ${quote(sides.b.source.name)}.`);
      return [];
    }
    // Only a name that needs its package has it.
    const benchmark = name === before[0]!.name ? { importPath: "", name } : before[0]!;
    const own = (all: readonly Run[]) =>
      all.map((run) => stacksOfBenchmark(run, benchmark)).filter((run) => totalOf(run) > 0);
    // Go rounds allocations to whole numbers, and a ratio needs more than 0.
    const costsOf = (all: readonly BenchmarkResult[]): number[] => all.map(({ value }) => value || 0.5);
    const costs = { a: costsOf(before), b: costsOf(after) };
    return { name, runs: { a: own(runs.a), b: own(runs.b) }, costs, samplingVariance: 0 };
  });
  return { workloads, gaps };
}

function outputsOf({ source, benchmarkOutputs }: GateSide): readonly string[] {
  return benchmarkOutputs ?? source.benchmarkOutputs;
}

/** Returns Infinity if the files don't say how many samples they have. */
function sampleCount(runs: readonly Run[]): number {
  return runs.reduce(
    (sum, run) => sum + (run.sampleValue > 0 ? totalOf(run) / run.sampleValue : Infinity),
    0,
  );
}
