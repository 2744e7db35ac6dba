import { stepFor } from "@hearth/analysis";
import type { TimeSpan } from "@hearth/block";
import { CLIENT_ACCEPT } from "@hearth/reports/text/api";

import type { AgedBucket } from "./aged-bucket.ts";
import { SERVICE } from "./aged-columns.ts";
import { INTERVAL_MS } from "./aging-service.ts";
import { ANALYSIS, type Call, CPU, EXACT, type FlameResponse, nodesOf, percent, QUERIER } from "./ask.ts";
import type { Question, Send } from "./measure.ts";

interface History {
  readonly totalPoints?: readonly number[];
  readonly functions?: readonly { readonly points: readonly number[]; readonly errors?: readonly number[] }[];
}

/** Grafana's ranges start at any time, so its steps cut the minutes and hours of our sums. */
const UNALIGNED_MS = 7321;

/** Returns the calls about the half-open range by name. */
export function callsAbout(
  start: number,
  end: number,
  { pod = "", callSite = [] }: Partial<AgedBucket> = {},
): Readonly<Record<string, Call>> {
  const range = { labelSelector: `{service_name="${SERVICE}"}`, start, end };
  const query = { ...range, end: end - 1, profileTypeID: CPU };
  const analysis = { ...range, profileTypeId: CPU };
  const middle = (start + end) / 2;
  const flame = `${QUERIER}/SelectMergeStacktraces`;
  const filtered = (matcher: string): Call => [
    flame,
    { ...query, labelSelector: `{service_name="${SERVICE}",${matcher}}` },
  ];
  const stackTraceSelector = { callSite: callSite.map((name) => ({ name })) };
  // The steps of the UI's charts start at multiples of their length.
  const stepMs = stepFor(end - start, INTERVAL_MS);
  const stepEndOf = (timeMs: number): number => timeMs - (timeMs % stepMs) + stepMs - 1;
  return {
    flame: [flame, query],
    region: filtered('region="region-0"'),
    pod: filtered(`pod="${pod}"`),
    slot: filtered('pod=~".*-0"'),
    details: [`${QUERIER}/SelectMergeProfile`, { ...query, maxNodes: 500, stackTraceSelector }],
    chart: [
      `${QUERIER}/SelectSeries`,
      {
        ...query,
        start: stepEndOf(start + stepMs - 1),
        end: stepEndOf(end - 1),
        step: stepMs / 1000,
        groupBy: ["version"],
      },
    ],
    labels: [`${ANALYSIS}/GetLabelTotals`, analysis],
    pprof: [`${QUERIER}/SelectMergeProfile`, { ...query, maxNodes: 8192 }],
    series: [`${QUERIER}/SelectSeries`, { ...query, step: Math.max(15, (end - start) / 360_000) }],
    analyze: [`${ANALYSIS}/AnalyzeProfile`, analysis],
    compare: [
      `${ANALYSIS}/CompareProfiles`,
      { profileTypeId: CPU, a: { ...range, end: middle }, b: { ...range, start: middle } },
    ],
    history: [`${ANALYSIS}/GetFunctionHistory`, analysis],
    top: [`${ANALYSIS}/ListTopFunctions`, analysis],
    findings: [`${ANALYSIS}/RefreshFindings`, {}],
  };
}

export function agingQuestions(bucket: AgedBucket, { startMs, endMs }: TimeSpan): Record<string, Question> {
  const calls = callsAbout(startMs, endMs, bucket);
  const cpuMs = bucket.pods * bucket.cores * (endMs - Math.max(startMs, bucket.startMs));
  const flame = wholeFlameGraph(calls["flame"]!, cpuMs);
  const query = { ...calls["flame"]![1], start: startMs };
  return {
    ...Object.fromEntries(Object.entries(calls).map(([name, call]) => [name, plainQuestion(call)])),
    flame,
    again: flame,
    chart: plainQuestion(calls["chart"]!, { accept: CLIENT_ACCEPT }),
    grafana: grafanaChart({ ...query, step: 7200 }),
    "grafana-pods": grafanaChart({ ...query, step: 7200, groupBy: ["pod"] }),
    "grafana-pods-10m": grafanaChart({ ...query, step: 600, groupBy: ["pod"] }),
    history: async (send) => describeBand(await send(calls["history"]!)),
    difference: (send) => describeDifference(send, calls["flame"]!),
  };
}

/** Asks for a flame graph, whose total must be `cpuMs`. */
export function wholeFlameGraph(call: Call, cpuMs: number, headers?: object): Question {
  return async (send) => {
    const total = BigInt((await send<FlameResponse>(call, headers)).flamegraph?.total ?? 0);
    const expected = BigInt(Math.round(cpuMs)) * 1_000_000n;
    if (total !== expected) throw new Error(`wrong total: actual=${total} expected=${expected}`);
    return "";
  };
}

/** Asks for a chart as Grafana does, without our options in the `Accept` header. */
export function grafanaChart(request: { start: number; step: number; groupBy?: string[] }): Question {
  return async (send) => {
    const { series = [] } = await send<{ series?: { points: unknown[] }[] }>([
      `${QUERIER}/SelectSeries`,
      { ...request, start: request.start + UNALIGNED_MS },
    ]);
    if (series.length === 0) throw new Error("the chart is empty");
    return `${series.length} series with ${series.flatMap(({ points }) => points).length} points`;
  };
}

function plainQuestion(call: Call, headers?: object): Question {
  return async (send) => {
    const response = JSON.stringify(await send(call, headers));
    // Only a short response, such as the counts of checks, is worth showing.
    return response.length < 300 ? response : `${Math.ceil(response.length / 1000)} KB`;
  };
}

/** The relative error of a value falls with its square root, so any function tells that of 1%. */
function describeBand({ functions = [], totalPoints = [] }: History): string {
  const bounds = functions.flatMap(({ points, errors = [] }) =>
    errors.map((error, i) => (points[i]! > 0 ? error / Math.sqrt(points[i]! * 0.01 * totalPoints[i]!) : 0)),
  );
  if (bounds.length === 0) return "";
  bounds.sort((a, b) => b - a);
  const [largest, median] = [bounds[0]!, bounds[Math.floor(bounds.length / 2)]!].map(percent);
  return `the steps of a function with 1% have bounds of up to ${largest} (median ${median})`;
}

async function describeDifference(send: Send, [method, request]: Call): Promise<string> {
  const shown = nodesOf(await send([method, request]));
  const exact = nodesOf(await send([method, { ...request, maxNodes: 4 * shown.size }], EXACT));
  const smallest = Math.min(...shown.values());
  let largest = 0;
  for (const [path, value] of shown) largest = Math.max(largest, Math.abs(value - (exact.get(path) ?? 0)));
  // By leaving a node out, a graph only says that it is no larger than those that it shows.
  for (const [path, value] of exact) if (!shown.has(path)) largest = Math.max(largest, value - smallest);
  return `${shown.size} nodes are off by at most ${percent(largest / exact.get(";total")!)} of the total`;
}
