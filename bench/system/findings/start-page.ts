import { cpSync } from "node:fs";
import { join } from "node:path";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { ServerProcess } from "../../../test/support/server-process.ts";
import { type Fleet, push, uploadsOf } from "./fleet.ts";
import { cpuOf, FLAGS, post, refresh, type Target, untilIdle } from "./server.ts";

/** Profiles are this rare to keep the run short, which gives the analysis more weight. */
const INTERVAL_MS = 3 * MINUTE_MS;
const HISTORY_MS = 6 * HOUR_MS;
const PERIOD_MS = 3 * HOUR_MS;
const LOADS = 9;
const [CPU, NODE_CPU] = ["cpu", "wall"].map((period) => `process_cpu:cpu:nanoseconds:${period}:nanoseconds`);

type Load = (target: Target, range: { start: number; end: number }) => Promise<unknown>;
type Contestant = readonly [name: string, server: ServerProcess];

/** Times the start page and the top functions, before and after the background checks have run. */
export async function measureStartPage(
  folder: string,
  { serviceCount, baseline }: { serviceCount: number; baseline: string | undefined },
): Promise<void> {
  const [dir, copy] = [join(folder, "page"), join(folder, "copy")];
  const end = Date.now();
  const releaseMs = (service: number): number => end - (24 * HOUR_MS * (service + 0.5)) / serviceCount;
  const fleet = { tenant: "fleet", serviceCount, instanceCount: 1, releaseMs };
  await pushHistory(dir, fleet, end);
  cpSync(dir, copy, { recursive: true });
  await using opened = new AsyncDisposableStack();
  const own = opened.use(await ServerProcess.start({ dir, flags: FLAGS, isTuned: true }));
  const servers: Contestant[] = [["this checkout", own]];
  if (baseline)
    servers.push([
      "baseline",
      opened.use(await ServerProcess.start({ dir: copy, flags: FLAGS, program: baseline })),
    ]);
  const time = (what: string, load: Load, among = servers): Promise<void> =>
    timeLoads(what, among, ({ url }) => load({ url, tenant: fleet.tenant }, { start: end - PERIOD_MS, end }));
  await time("start page before any check", loadStartPage);
  const seconds = await cpuOf(own, () => refresh({ url: own.url, tenant: fleet.tenant }));
  console.log(`the first refresh took ${seconds.toFixed(1)} s of CPU time`);
  await time("start page", loadStartPage);
  await time("the findings of other types", (target, range) =>
    post(target, "hearth.v1.AnalysisService/ListChanges", { ...range, skipChecks: true }),
  );
  await time(
    "top functions",
    (target, range) => post(target, "hearth.v1.AnalysisService/ListTopFunctions", range),
    servers.slice(0, 1),
  );
}

async function pushHistory(dir: string, fleet: Fleet, endMs: number): Promise<void> {
  await using server = await ServerProcess.start({ dir, flags: FLAGS, isTuned: true });
  for (let timeMs = endMs - HISTORY_MS; timeMs < endMs; timeMs += INTERVAL_MS) {
    const uploads = Array.from({ length: fleet.serviceCount }, (_, service) =>
      uploadsOf(fleet, service, timeMs),
    );
    await push(server.url, fleet, uploads.flat());
  }
  await untilIdle(server, 6000);
}

/** Alternates between the servers, so that a busy machine slows all of them alike. */
async function timeLoads(
  what: string,
  servers: readonly Contestant[],
  load: (server: ServerProcess) => Promise<unknown>,
): Promise<void> {
  const results = servers.map(([name, server]) => ({
    name,
    server,
    elapsed: [] as number[],
    cpu: [] as number[],
  }));
  for (let round = 0; round <= LOADS; round++) {
    for (const { server, elapsed, cpu } of results) {
      const startMs = performance.now();
      cpu.push(1000 * (await cpuOf(server, () => load(server))));
      elapsed.push(performance.now() - startMs);
    }
  }
  const describe = ([first, ...rest]: number[]): string =>
    `${rest.sort((a, b) => a - b)[LOADS >> 1]!.toFixed(0)} ms (at first ${first!.toFixed(0)} ms)`;
  for (const { name, elapsed, cpu } of results)
    console.log(`${what}, ${name}: ${describe(elapsed)}, CPU time ${describe(cpu)}`);
}

/** Sends the queries that the start page needs before it can show the services. */
async function loadStartPage(target: Target, range: object): Promise<void> {
  const labelNames = ["service_name", "pyroscope_spy", "namespace", "__profile_type__"];
  const request = { ...range, includePoints: true, skipChecks: true };
  const listChanges = (profileTypeId: string | undefined) =>
    post(target, "hearth.v1.AnalysisService/ListChanges", { ...request, profileTypeId });
  await Promise.all([
    post(target, "querier.v1.QuerierService/Series", { ...range, labelNames }),
    listChanges(CPU),
  ]);
  await listChanges(NODE_CPU);
}
