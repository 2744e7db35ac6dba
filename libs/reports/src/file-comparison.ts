import {
  callPair,
  location,
  paragraph,
  table,
  text,
  value,
  type Block,
  type Report,
  type Text,
} from "./report.ts";
import { commonType, compareRuns, meanCosts } from "./runs/compare-runs.ts";
import { isBenchmarkRun } from "./runs/go-benchmarks.ts";
import { findWorkloads } from "./runs/workloads.ts";
import type { Sides, Source } from "./sources/source.ts";
import { changedCalls } from "./text/comparison.ts";
import { formatEstimate } from "./text/numbers.ts";
import { typeNoun } from "./text/profile-types.ts";
import { withPositions } from "./top.ts";

/**
 * Compares the mean runs of two programs, or the iterations of the Go benchmark that changed most.
 * It claims nothing about noise, which is what `hearth gate` is for.
 */
export async function reportFileComparison(sides: Sides<Source>, limit: number): Promise<Report> {
  const { a, b } = sides;
  const typeId = commonType(sides);
  const benchmarks = await benchmarksOf(sides);
  const chosen = benchmarks.find(({ runs }) => runs.a.length > 0 && runs.b.length > 0);
  const runs = chosen?.runs ?? { a: await a.runs(), b: await b.runs() };
  const comparison = compareRuns(runs, typeId, chosen?.costs);
  const { totalChange, difference } = comparison;
  const { rows: changed, rest, restName } = changedCalls(difference, limit);
  const withChange = <Row extends Sides<number>>(row: Row) => ({
    ...row,
    change: (row.b - row.a) / difference.a,
  });
  const calls = await withPositions(b, changed.map(withChange));
  const subject: Text = chosen ? text`An iteration of ${value(chosen.name)}` : "A run";
  const percent = Math.round(100 * Math.abs(totalChange));
  const amount = percent === 0 ? "about the same" : `${percent}% ${totalChange > 0 ? "more" : "less"}`;
  const headline = text`${subject} needs ${amount} ${typeNoun(a.type)} in B: ${a.type.formatTotal(difference.b)}, against ${a.type.formatTotal(difference.a)} in A.`;
  const caveat =
    !chosen && runs.b.some(isBenchmarkRun)
      ? "Go benchmarks run for a fixed time, so this says little. Save the output of go test beside each profile, as cpu.txt for cpu.pprof."
      : "";
  const amounts = (each: Sides<number>): string[] => [a.type.formatTotal(each.a), a.type.formatTotal(each.b)];
  const summary = benchmarks.map(({ name, costs }) => ({
    cells: [formatEstimate(costs.b / costs.a - 1), ...amounts(costs), value(name)],
  }));
  const rows = calls.map((call) => ({
    cells: [formatEstimate(call.change), ...amounts(call), callPair(call), location(call)],
  }));
  rows.push({ cells: [formatEstimate(withChange(rest).change), ...amounts(rest), restName, ""] });
  const blocks: Block[] = [
    paragraph(text`A: ${a.caption}`),
    paragraph(text`B: ${b.caption}`),
    ...(summary.length > 1
      ? [table("benchmark", [">Change", ">A per op", ">B per op", "Benchmark"], summary)]
      : []),
    { ...paragraph(caveat), headline },
    ...(calls.length > 0
      ? [table("call", [">Of A", ">A", ">B", "Your code → what it calls", "Line"], rows)]
      : []),
  ];
  const data = {
    a: a.jsonFields,
    b: b.jsonFields,
    benchmark: chosen?.name,
    totalChange,
    calls,
    callCount: difference.callCount,
  };
  return { blocks, data };
}

/** Lists the Go benchmarks that both sides have results for, the largest change first. */
async function benchmarksOf({ a, b }: Sides<Source>) {
  if (a.benchmarkOutputs.length === 0 || b.benchmarkOutputs.length === 0) return [];
  const { workloads } = await findWorkloads({ a: { source: a }, b: { source: b } });
  const sizeOf = (costs: Sides<number>): number => Math.abs(Math.log(costs.b / costs.a));
  return workloads
    .map(({ name, runs, costs }) => ({ name, runs, costs: meanCosts(costs!) }))
    .sort((x, y) => sizeOf(y.costs) - sizeOf(x.costs));
}
