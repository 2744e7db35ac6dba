import { loadavg } from "node:os";
import { systemClock } from "@hearth/runtime";

import { cpuSecondsOf, peakMibOf, residentMibOf } from "../../support/process-cpu.ts";
import { percentile } from "../../support/statistics.ts";
import { Ingest } from "./ingest.ts";
import { Load } from "./load.ts";
import type { Options } from "./options.ts";
import { browse, checkAll, lookAtAll, practice } from "./person.ts";
import type { Server } from "./server.ts";

const REST_MS = 10_000;
/** Within this time after the history, every pod has sent both of its profiles. */
const SETTLE_MS = 20_000;
const MEMORY_INTERVAL_MS = 1000;

/** Runs the phases that run.ts lists, and returns their load. `servers` keep the measurements. */
export async function runDay(servers: readonly Server[], options: Options): Promise<Load> {
  const rested = systemClock.sleep(REST_MS);
  const load = new Load(options);
  const ingest = new Ingest(servers, load);
  await rested;
  for (const { figures, target } of servers) figures["MB, at rest"] = residentMibOf(target.pid);

  /** Runs `visit` for each server, and then pauses. The servers take turns in going first. */
  async function runRound(round: number, visit: (server: Server) => Promise<void>): Promise<void> {
    if (options.isBusy) await ingest.suspendDuring(() => Promise.all(servers.map(visit)));
    else for (const index of servers.keys()) await visit(servers[(round + index) % servers.length]!);
    await systemClock.sleep(options.pauseMs);
  }

  await measurePhase("history", servers, async () => {
    await ingest.sendHistory();
    ingest.start();
    await systemClock.sleep(SETTLE_MS);
  });

  announce("practice");
  await runRound(0, (server) => practice(server, options));

  for (const server of servers) server.acknowledgementsMs = [];
  await measurePhase("ingest alone", servers, () => systemClock.sleep(options.aloneMs));
  for (const { figures, acknowledgementsMs } of servers) {
    figures["acknowledgement, p50 ms"] = percentile(acknowledgementsMs, 0.5);
  }

  await measurePhase("with a person", servers, async () => {
    for (let round = 1; round <= options.roundCount; round++) {
      await runRound(round, (server) => browse(server, round, options));
    }
  });

  announce("all services");
  await runRound(0, lookAtAll);
  for (const { figures, target } of servers) {
    figures["MB, after all questions"] = residentMibOf(target.pid);
    figures["MB, peak"] = peakMibOf(target.pid);
    figures["CPU s, whole run"] = cpuSecondsOf(target.pid);
  }
  await ingest.stop();

  announce("last check");
  await checkAll(servers);
  return load;
}

/** Runs `work`, and notes each server's CPU time per pushed profile and its median memory. */
async function measurePhase(
  title: string,
  servers: readonly Server[],
  work: () => Promise<void>,
): Promise<void> {
  announce(title);
  const meters = servers.map((server) => ({
    server,
    cpuSecondsBefore: cpuSecondsOf(server.target.pid),
    pushCountBefore: server.pushCount,
    residentMib: [] as number[],
  }));
  const done = work().then(() => "done");
  while ((await Promise.race([done, systemClock.sleep(MEMORY_INTERVAL_MS)])) !== "done") {
    for (const { server, residentMib } of meters) residentMib.push(residentMibOf(server.target.pid));
  }
  for (const { server, cpuSecondsBefore, pushCountBefore, residentMib } of meters) {
    const cpuMs = 1000 * (cpuSecondsOf(server.target.pid) - cpuSecondsBefore);
    server.figures[`CPU ms per profile, ${title}`] = cpuMs / (server.pushCount - pushCountBefore);
    server.figures[`MB, ${title}`] = percentile(residentMib, 0.5);
  }
}

export function announce(phase: string): void {
  console.error(`${Math.round(process.uptime())} s, load ${loadavg()[0]!.toFixed(1)}: ${phase}`);
}
