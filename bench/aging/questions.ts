import { post } from "../findings/server.ts";
import { cpuSecondsOf, peakMibOf, resetPeakOf } from "../process-cpu.ts";
import type { ServerProcess } from "../../test/support/server-process.ts";
import { type AgedBucket, TENANT } from "./aged-bucket.ts";
import { SERVICE } from "./aged-columns.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const QUERIER = "querier.v1.QuerierService";
const ANALYSIS = "hearth.v1.AnalysisService";
const HOUR_MS = 3_600_000;

type Question = readonly [method: string, request: object];

/** Returns the questions about the half-open range by name. */
export function questionsAbout(start: number, end: number): Readonly<Record<string, Question>> {
  const range = { labelSelector: `{service_name="${SERVICE}"}`, start, end };
  const query = { ...range, end: end - 1, profileTypeID: CPU };
  const analysis = { ...range, profileTypeId: CPU };
  const middle = (start + end) / 2;
  const flame = `${QUERIER}/SelectMergeStacktraces`;
  return {
    flame: [flame, query],
    again: [flame, query],
    region: [flame, { ...query, labelSelector: `{service_name="${SERVICE}",region="region-0"}` }],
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

/**
 * Asks a question about the last hours of the data, and prints what it cost.
 *
 * @returns whether the server answered, with the right total in the case of a whole flame graph.
 */
export async function ask(
  { url, pid }: ServerProcess,
  bucket: AgedBucket,
  { name, hours }: { name: string; hours: number },
): Promise<boolean> {
  const [method, request] = questionsAbout(bucket.endMs - hours * HOUR_MS, bucket.endMs)[name]!;
  resetPeakOf(pid);
  const [startSeconds, startMs] = [cpuSecondsOf(pid), performance.now()];
  const answer = await post({ url, tenant: TENANT }, method, request).catch((error: Error) => error);
  const cpu = `${(cpuSecondsOf(pid) - startSeconds).toFixed(2)} s of CPU`;
  const costs = `${cpu}, ${((performance.now() - startMs) / 1000).toFixed(1)} s, peak ${peakMibOf(pid).toFixed(0)} MiB`;
  const isWholeGraph = name === "flame" || name === "again";
  const problem =
    answer instanceof Error ? answer.message : isWholeGraph ? totalProblem(answer, bucket, hours) : undefined;
  // Only a short answer, such as the counts of checks, is worth showing.
  const note = problem ?? (typeof answer === "string" && answer.length < 300 ? answer : "");
  console.log(`${`${hours} h ${name}`.padEnd(16)}${problem ? "FAILED" : "ok"}  ${costs}  ${note}`.trimEnd());
  return problem === undefined;
}

function totalProblem(
  answer: string,
  { pods, cores, blocks, minutes }: AgedBucket,
  hours: number,
): string | undefined {
  const { flamegraph } = JSON.parse(answer) as { flamegraph?: { total?: string } };
  const total = Number(flamegraph?.total ?? 0);
  const expected = Math.round(pods * cores * Math.min(hours * 60, blocks * minutes) * 60e9);
  return total === expected ? undefined : `wrong total: actual=${total} expected=${expected}`;
}
