/**
 * Measures the time and CPU that running servers need for an OTLP export of 1,000 small profiles
 * from 60 processes. The benchmark works with any compatible server on this machine (Linux only).
 * Given two servers, it also prints the first server's results divided by the second server's.
 *
 *   npm run bench -- otlp --url URL --pid PID [--url URL --pid PID] [--exports 10] [--pause-ms 0]
 */
import { parseArgs } from "node:util";

import { systemClock } from "@hearth/runtime";

import { cpuSecondsOf } from "../../support/process-cpu.ts";
import { nodeWideExport } from "./node-wide-export.ts";

/** The number of exports that are sent before the measurement starts. */
const WARM_UP_COUNT = 9;

const { values } = parseArgs({
  options: {
    url: { type: "string", multiple: true, default: [] },
    pid: { type: "string", multiple: true, default: [] },
    exports: { type: "string", default: "10" },
    "pause-ms": { type: "string", default: "0" },
  },
});
const count = Number(values.exports);
const pauseMs = Number(values["pause-ms"]);
if (values.url.length === 0 || values.url.length !== values.pid.length || !(count >= 1 && pauseMs >= 0)) {
  console.error("missing or invalid options; run: npm run bench -- otlp --help");
  process.exit(2);
}

const startMs = systemClock.nowMs() - 60_000;
const requests = Array.from({ length: WARM_UP_COUNT + count }, (_, i) => nodeWideExport(i + 1, startMs + i));

const results = [];
for (const [index, url] of values.url.entries()) {
  const result = await measure(url, Number(values.pid[index]));
  await checkTotal(url);
  console.log(
    `${url}: median time ${result.timeMs.toFixed(0)} ms, mean CPU ${result.cpuMs.toFixed(0)} ms per export`,
  );
  results.push(result);
}
const [first, second] = results;
if (first && second)
  console.log(
    `ratios: time ${(first.timeMs / second.timeMs).toFixed(3)}, CPU ${(first.cpuMs / second.cpuMs).toFixed(3)}`,
  );

/** The CPU time covers everything that the process does meanwhile, including compaction. */
async function measure(url: string, pid: number): Promise<{ timeMs: number; cpuMs: number }> {
  for (const { body } of requests.slice(0, WARM_UP_COUNT)) await timeExport(url, body);
  const cpuSecondsBefore = cpuSecondsOf(pid);
  const timesMs = [];
  for (const { body } of requests.slice(WARM_UP_COUNT)) timesMs.push(await timeExport(url, body));
  const cpuMs = ((cpuSecondsOf(pid) - cpuSecondsBefore) * 1000) / count;
  return { timeMs: timesMs.sort((a, b) => a - b)[count >> 1]!, cpuMs };
}

async function timeExport(url: string, body: Uint8Array): Promise<number> {
  await systemClock.sleep(pauseMs);
  const beforeMs = systemClock.monotonicMs();
  await post(`${url}/v1development/profiles`, "application/x-protobuf", body);
  return systemClock.monotonicMs() - beforeMs;
}

/** Fails unless the server returns everything that it was sent. */
async function checkTotal(url: string): Promise<void> {
  const query = {
    profileTypeID: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
    labelSelector: '{service_name=~"service-[0-9]+"}',
    start: startMs - 1,
    end: startMs + requests.length,
    maxNodes: 16,
  };
  const response = await post(
    `${url}/querier.v1.QuerierService/SelectMergeStacktraces`,
    "application/json",
    JSON.stringify(query),
  );
  const total = Number((JSON.parse(response) as { flamegraph?: { total?: string } }).flamegraph?.total ?? 0);
  const sent = requests.reduce((sum, { cpuNanos }) => sum + cpuNanos, 0);
  if (total !== sent) throw new Error(`${url} was sent ${sent} ns of CPU time, but returns ${total} ns`);
}

async function post(url: string, contentType: string, body: Uint8Array | string): Promise<string> {
  const headers = { "content-type": contentType, "x-scope-orgid": "bench" };
  const response = await fetch(url, { method: "POST", headers, body });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} responded with ${response.status}: ${text}`);
  return text;
}
