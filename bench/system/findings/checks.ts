/*
 * Lets a few hours pass quickly for four small fleets, and refreshes their findings every five
 * minutes as the monitor does. Three things make them cost as much per service as a large fleet:
 *
 * - A busy server has blocks of 1,000 seconds, and about ten newer and smaller ones. Here, each
 *   push holds 50 seconds, and compaction merges 20 of them, once.
 * - The cache shrinks with the number of services.
 * - Each refresh finds new profiles that no query has read.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { ServerProcess } from "../../../test/support/server-process.ts";
import { type Fleet, PROGRAM_COUNT, push, uploadsIn } from "./fleet.ts";
import { cpuOf, FLAGS, refresh, untilIdle } from "./server.ts";

/** All costs are CPU seconds. */
export interface CheckCosts {
  readonly perRefresh: number;
  /** The cost of a refresh for each service, if no check is due. */
  readonly perServiceAndRefresh: number;
  /** The added cost of the search for lasting changes and leaks. */
  readonly perServiceAndHour: number;
  /** The same for a service without a version label, which is searched more often. */
  readonly perUnversionedServiceAndHour: number;
  readonly perRelease: number;
}

export const REFRESHES_PER_HOUR = 12;

const PUSH_MS = 50_000;
const PUSHES_PER_REFRESH = HOUR_MS / REFRESHES_PER_HOUR / PUSH_MS;
/** Each push of each of the four fleets becomes a segment. */
const LEVELS = "[{ maxblocks: 80, maxage: 100h }, { maxblocks: 1000, maxage: 100h }]";
const DEFAULT_CACHE_BYTES = 2 ** 28;
const HISTORY_HOURS = 6;
/** The refreshes begin earlier than the measurement, so that it does not include catching up. */
const WARM_UP_HOURS = 1;
/** The verdict on a release is refined for four hours, and scans are up to as far apart. */
const MEASURED_HOURS = 4;

interface Tally extends Fleet {
  seconds: number;
  checkCount: number;
  /** The CPU seconds of each refresh that found no check due. */
  readonly quiet: number[];
}

export async function measureChecks(
  dir: string,
  { serviceCount, instanceCount, targetCount }: Omit<Fleet, "tenant"> & { targetCount: number },
): Promise<CheckCosts> {
  const startMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;
  const measuredMs = startMs + HISTORY_HOURS * HOUR_MS;
  const tally = (fleet: Fleet): Tally => ({ ...fleet, seconds: 0, checkCount: 0, quiet: [] });
  const small = tally({ tenant: "small", serviceCount: PROGRAM_COUNT, instanceCount });
  const large = tally({ tenant: "large", serviceCount, instanceCount });
  const unversioned = tally({ ...large, tenant: "unversioned", isUnversioned: true });
  const releasing = tally({ ...small, tenant: "releasing", releaseMs: () => measuredMs - MINUTE_MS });
  const fleets = [small, large, unversioned, releasing];
  const cacheShare = fleets.reduce((sum, fleet) => sum + fleet.serviceCount, 0) / targetCount;
  await using server = await start(dir, startMs, cacheShare);
  for (let pushes = 1, nowMs = startMs; nowMs < measuredMs + MEASURED_HOURS * HOUR_MS; pushes++) {
    const span = { startMs: nowMs, endMs: (nowMs += PUSH_MS) };
    process.kill(server.pid, "SIGUSR2");
    for (const fleet of fleets) await push(server.url, fleet, uploadsIn(fleet, span));
    if (pushes % PUSHES_PER_REFRESH > 0 || nowMs <= measuredMs - WARM_UP_HOURS * HOUR_MS) continue;
    await untilIdle(server, 400);
    // The first call after the pushes collects their garbage, so the fleets take turns at that.
    fleets.push(fleets.shift()!);
    for (const fleet of fleets) {
      let count = 0;
      const seconds = await cpuOf(server, async () => (count = await refresh({ ...fleet, url: server.url })));
      if (nowMs <= measuredMs) continue;
      fleet.seconds += seconds;
      fleet.checkCount += count;
      if (count === 0) fleet.quiet.push(seconds);
    }
  }
  for (const { tenant, serviceCount, seconds, checkCount } of fleets)
    console.log(`${tenant}: ${serviceCount} services, ${checkCount} checks, ${seconds.toFixed(2)} s`);
  return costsOf({ small, large, unversioned, releasing });
}

/** Takes the fixed cost from the small fleet, and the others from its differences to the rest. */
function costsOf(fleets: Record<"small" | "large" | "unversioned" | "releasing", Tally>): CheckCosts {
  const { small, large, unversioned, releasing } = fleets;
  const meanQuiet = ({ quiet }: Tally): number => quiet.reduce((sum, each) => sum + each, 0) / quiet.length;
  const moreServices = large.serviceCount - small.serviceCount;
  const perServiceAndRefresh = (meanQuiet(large) - meanQuiet(small)) / moreServices;
  const perHour = (large.seconds - small.seconds) / moreServices / MEASURED_HOURS;
  const perServiceAndHour = perHour - REFRESHES_PER_HOUR * perServiceAndRefresh;
  const withoutLabel = (unversioned.seconds - large.seconds) / large.serviceCount / MEASURED_HOURS;
  return {
    perRefresh: meanQuiet(small) - small.serviceCount * perServiceAndRefresh,
    perServiceAndRefresh,
    perServiceAndHour,
    perUnversionedServiceAndHour: perServiceAndHour + withoutLabel,
    perRelease: (releasing.seconds - small.seconds) / releasing.serviceCount,
  };
}

function start(dir: string, startMs: number, cacheShare: number): Promise<ServerProcess> {
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, "config.yaml"), `metastore: { levels: ${LEVELS} }`);
  return ServerProcess.start({
    dir,
    flags: [
      ...FLAGS,
      `-config.file=${join(dir, "config.yaml")}`,
      `-query-backend.cache-size=${Math.round(cacheShare * DEFAULT_CACHE_BYTES)}`,
      "-segment-writer.segment-duration=10ms",
      "-compaction-worker.start-delay=0s",
      // A merge must start at once and must not starve, or it would still run during a refresh.
      "-compaction-worker.job-poll-interval=200ms",
      "-compaction-worker.niceness=0",
    ],
    env: {
      NODE_OPTIONS: `--import=${new URL("stepped-clock.mjs", import.meta.url).href}`,
      CLOCK_START_MS: String(startMs),
      CLOCK_STEP_MS: String(PUSH_MS),
    },
    isTuned: true,
  });
}
