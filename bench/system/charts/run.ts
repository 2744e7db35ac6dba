// Measures what the default of `SelectSeries` costs a server, compared with an explicit sum.
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { seededRandom, systemClock } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { buildPprof } from "@hearth/testing";

import { Tenant } from "../../../test/integration/deletion/deletion-client.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../../test/support/server-process.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { cpuSecondsOf } from "../../support/process-cpu.ts";

const USAGE = `Usage: npm run bench -- charts [--pods 20] [--hours 6]

Pushes a CPU and a heap profile for every 15 seconds of each pod, and prints the server's CPU time
for Grafana's charts, with and without an aggregation. Runs on Linux.`;
const INTERVAL_MS = 15_000;
const TYPES = ["process_cpu:cpu:nanoseconds:cpu:nanoseconds", "memory:inuse_space:bytes:space:bytes"];
const ROUNDS = 5;
/** The kernel counts CPU time in hundredths of a second, so a round must be much longer. */
const ROUND_SECONDS = 0.4;

const { values } = parseArgs({
  options: {
    pods: { type: "string", default: "20" },
    hours: { type: "string", default: "6" },
    help: { type: "boolean" },
  },
});
const endMs = systemClock.nowMs();
const random = seededRandom(1);
if (values.help) console.log(USAGE);
else await run(Number(values.pods), Number(values.hours));

async function run(podCount: number, hours: number): Promise<void> {
  const folder = temporaryFolder("charts");
  try {
    const flags = [...goldenFlags, ...longPushTimeouts, "-compaction-worker.start-delay=0s"];
    await using server = await ServerProcess.start({ dir: folder.path, flags, isTuned: true });
    const tenant = new Tenant(server.url, "bench");
    for (let startMs = endMs - hours * HOUR_MS; startMs < endMs; startMs += HOUR_MS / 12) {
      const series = TYPES.flatMap((type) =>
        Array.from({ length: podCount }, (_, pod) => fiveMinutes(type, pod, startMs)),
      );
      await tenant.call("push.v1.PusherService/Push", { series });
    }
    console.log("waiting for compaction");
    await sleep(60_000);
    for (const type of TYPES) {
      await compare(server, type, { hours: 1, groupBy: [] });
      await compare(server, type, { hours, groupBy: [] });
      await compare(server, type, { hours, groupBy: ["pod"] });
    }
  } finally {
    folder.remove();
  }
}

function fiveMinutes(type: string, pod: number, startMs: number): object {
  const [name, sampleType = "", unit = "", periodType = ""] = type.split(":");
  const samples = Array.from({ length: HOUR_MS / 12 / INTERVAL_MS }, (_, i) => {
    const profile = buildPprof({
      sampleTypes: [[sampleType, unit]],
      periodType: [periodType, unit],
      period: 1,
      timeNanos: BigInt(startMs + i * INTERVAL_MS + 701 * pod + Math.floor(100 * random.next())) * 1_000_000n,
      durationNanos: BigInt(INTERVAL_MS) * 1_000_000n,
      samples: [{ stack: ["work", "main"], values: [1e9 + Math.floor(1e8 * random.next())] }],
    });
    return { rawProfile: Buffer.from(profile).toString("base64") };
  });
  const labels = Object.entries({ __name__: name, service_name: "shop", pod: `shop-${pod}` });
  return { labels: labels.map(([key, value]) => ({ name: key, value })), samples };
}

async function compare(
  server: ServerProcess,
  profileTypeID: string,
  { hours, groupBy }: { hours: number; groupBy: string[] },
): Promise<void> {
  // Grafana asks for about 1,000 points, but for no step below 15 seconds.
  const step = Math.max(15, Math.round((hours * 3600) / 1000));
  const query = {
    profileTypeID,
    labelSelector: "{}",
    start: endMs - hours * HOUR_MS,
    end: endMs,
    step,
    groupBy,
  };
  const rounds: { sumMs: number; defaultMs: number; ratio: number }[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const sumMs = await cpuMsOf(server, { ...query, aggregation: "TIME_SERIES_AGGREGATION_TYPE_SUM" });
    const defaultMs = await cpuMsOf(server, query);
    rounds.push({ sumMs, defaultMs, ratio: defaultMs / sumMs });
  }
  const { sumMs, defaultMs, ratio } = rounds.sort((a, b) => a.ratio - b.ratio)[ROUNDS >> 1]!;
  console.log(
    `${profileTypeID.split(":")[1]}, ${hours} h, by [${groupBy.join()}]: ` +
      `sum ${sumMs.toFixed(1)} ms, default ${defaultMs.toFixed(1)} ms, ratio ${ratio.toFixed(2)}`,
  );
}

async function cpuMsOf({ url, pid }: ServerProcess, query: object): Promise<number> {
  const before = cpuSecondsOf(pid);
  for (let count = 1; ; count++) {
    await new Tenant(url, "bench").call("querier.v1.QuerierService/SelectSeries", query);
    const seconds = cpuSecondsOf(pid) - before;
    if (seconds >= ROUND_SECONDS) return (1000 * seconds) / count;
  }
}
