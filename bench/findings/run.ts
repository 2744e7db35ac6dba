/**
 * Compares the CPU time of the background checks with that of ingesting the same profiles, and
 * times the queries of the start page:
 *
 *   npm run bench -- findings [--services 6] [--pods 1] [--interval-s 15] [--hours 4]
 *     [--baseline PROGRAM]
 *
 * Each pod sends a CPU profile and a heap profile per interval, and each service releases once a
 * day. The benchmark pushes six hours of history and `--hours` of the future. It then moves the
 * server's clock through that future in steps of five minutes, and refreshes the findings after
 * each step, as the monitor does.
 *
 * `--baseline` names another `hearth` command, whose start page is timed on a copy of the data.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { systemClock } from "@hearth/runtime";

import { goldenFlags, longPushTimeouts, ServerProcess } from "../../test/support/server-process.ts";
import { temporaryFolder } from "../../test/support/temporary-folder.ts";
import { sleep } from "../backlog/pushes.ts";
import { cpuSecondsOf } from "../process-cpu.ts";
import { HOUR_MS, pushFleet } from "./fleet.ts";

const { values } = parseArgs({
  options: {
    services: { type: "string", default: "6" },
    pods: { type: "string", default: "1" },
    "interval-s": { type: "string", default: "15" },
    hours: { type: "string", default: "4" },
    baseline: { type: "string" },
  },
});

const HISTORY_HOURS = 6;
const REFRESHES_PER_HOUR = 12;
const PAGE_LOADS = 15;
const TARGET_SERVICES = 500;
const FLAGS = [
  ...goldenFlags,
  ...longPushTimeouts,
  "-auth.multitenancy-enabled=false",
  "-query-frontend.change-check-interval=0",
];
const STEPPED_CLOCK = { NODE_OPTIONS: `--import=${new URL("stepped-clock.mjs", import.meta.url).href}` };

const hours = Number(values.hours);
const nowMs = Math.floor(systemClock.nowMs());
const fleet = {
  serviceCount: Number(values.services),
  podCount: Number(values.pods),
  intervalMs: 1000 * Number(values["interval-s"]),
  startMs: nowMs - HISTORY_HOURS * HOUR_MS,
  releaseMs: nowMs,
  endMs: nowMs + (hours + 0.25) * HOUR_MS,
};
const folder = temporaryFolder("findings");
try {
  await measureChecks();
  await measureStartPage();
} catch (error) {
  // If the server also fails to stop, that error would hide the first one.
  throw error instanceof SuppressedError ? error.suppressed : error;
} finally {
  folder.remove();
}

async function measureChecks(): Promise<void> {
  await using server = await ServerProcess.start({
    dir: join(folder.path, "data"),
    flags: FLAGS,
    env: STEPPED_CLOCK,
    isTuned: true,
  });
  const ingest = await cpuOf(server, async () => {
    console.log(`pushed ${await pushFleet(server.url, fleet)} profiles`);
    await untilIdle(server);
  });
  const first = await cpuOf(server, () => refresh(server));
  console.log(`catching up with ${HISTORY_HOURS} hours took ${first.toFixed(2)} s of CPU time`);
  let checks = 0;
  let checkCount = 0;
  for (let step = 0; step < hours * REFRESHES_PER_HOUR; step++) {
    process.kill(server.pid, "SIGUSR2");
    await sleep(50);
    checks += await cpuOf(server, async () => {
      checkCount += await refresh(server);
      await call(server, "hearth.v1.AnalysisService/ListFindings", {});
    });
  }
  const perHour = { ingest: ingest / ((fleet.endMs - fleet.startMs) / HOUR_MS), checks: checks / hours };
  for (const [name, seconds] of Object.entries(perHour)) {
    const scaled = (seconds * TARGET_SERVICES) / fleet.serviceCount;
    console.log(
      `${name}: ${seconds.toFixed(2)} s of CPU time per hour, or ${scaled.toFixed(0)} s for ${TARGET_SERVICES} services`,
    );
  }
  console.log(
    `${checkCount} checks; they cost ${((100 * perHour.checks) / perHour.ingest).toFixed(1)}% of ingest`,
  );
}

/** Alternates between the servers, so that a busy machine slows both alike. */
async function measureStartPage(): Promise<void> {
  await using opened = new AsyncDisposableStack();
  const [dir, copy] = [join(folder.path, "data"), join(folder.path, "copy")];
  const servers: [name: string, ServerProcess][] = [];
  if (values.baseline) {
    cpSync(dir, copy, { recursive: true });
    servers.push([
      "baseline",
      opened.use(await ServerProcess.start({ dir: copy, flags: FLAGS, program: values.baseline })),
    ]);
  }
  servers.push([
    "this checkout",
    opened.use(await ServerProcess.start({ dir, flags: FLAGS, isTuned: true })),
  ]);
  const results = servers.map(([name, server]) => ({ name, server, timesMs: [] as number[], cpu: 0 }));
  for (const { server } of results) {
    for (let load = 0; load < 3; load++) await loadStartPage(server);
    await untilIdle(server);
  }
  for (let load = 0; load < PAGE_LOADS; load++) {
    for (const result of results) {
      const startMs = performance.now();
      result.cpu += await cpuOf(result.server, () => loadStartPage(result.server));
      result.timesMs.push(performance.now() - startMs);
    }
  }
  for (const { name, timesMs, cpu } of results) {
    const medianMs = timesMs.sort((a, b) => a - b)[PAGE_LOADS >> 1]!;
    console.log(
      `start page, ${name}: median ${medianMs.toFixed(0)} ms, mean CPU time ${((1000 * cpu) / PAGE_LOADS).toFixed(0)} ms`,
    );
  }
}

/** Sends the queries that the start page needs before it can show the services. */
function loadStartPage(server: ServerProcess): Promise<unknown> {
  const end = nowMs + hours * HOUR_MS;
  const range = { start: end - 3 * HOUR_MS, end };
  const profileTypeId = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
  const labelNames = ["service_name", "pyroscope_spy", "namespace", "__profile_type__"];
  return Promise.all([
    call(server, "querier.v1.QuerierService/Series", { ...range, labelNames }),
    call(server, "hearth.v1.AnalysisService/ListChanges", {
      ...range,
      profileTypeId,
      includePoints: true,
      skipChecks: true,
    }),
  ]);
}

/** Runs all due checks, and returns their number. */
async function refresh(server: ServerProcess): Promise<number> {
  for (let count = 0; ;) {
    const answer = await call(server, "hearth.v1.AnalysisService/RefreshFindings", {});
    const { completedChecks = 0, pendingChecks, failedChecks } = answer as Record<string, number | undefined>;
    if (failedChecks) throw new Error(`checks failed:\n${server.logs}`);
    count += completedChecks;
    if (!pendingChecks) return count;
  }
}

async function call(server: ServerProcess, method: string, request: object): Promise<unknown> {
  const init = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(request),
  };
  const response = await fetch(`${server.url}/${method}`, init);
  if (!response.ok)
    throw new Error(
      `${method} failed: status=${response.status} body=${await response.text()}\n${server.logs}`,
    );
  return response.json();
}

async function cpuOf({ pid }: ServerProcess, work: () => Promise<unknown>): Promise<number> {
  const before = cpuSecondsOf(pid);
  await work();
  return cpuSecondsOf(pid) - before;
}

/** Waits until compaction has nothing left to do. */
async function untilIdle(server: ServerProcess): Promise<void> {
  while ((await cpuOf(server, () => sleep(10_000))) > 0.2);
}
