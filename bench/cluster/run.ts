/**
 * Compares a single process with a cluster of 14 processes, running the same load against an S3
 * test server. Reports the CPU time per profile and the number of PUT requests per hour, both
 * including compaction.
 *
 *   npm run bench:cluster -- [--seconds 40] [--rate 200]
 */
import { parseArgs } from "node:util";

import { systemClock } from "@hearth/runtime";
import { S3TestServer } from "@hearth/testing";

import { Cluster, metricOf, REDUNDANT_SIZES } from "../../test/cluster/cluster.ts";
import { flood } from "../../test/cluster/flood.ts";
import { PARTS } from "../../test/durability/parts.ts";
import { goldenFlags, ServerProcess } from "../../test/support/server-process.ts";
import { temporaryFolder } from "../../test/support/temporary-folder.ts";

const { values } = parseArgs({
  options: { seconds: { type: "string", default: "40" }, rate: { type: "string", default: "200" } },
});
const durationMs = Number(values.seconds) * 1000;
const FLAGS = ["-compaction-worker.start-delay=0s"];
const LOADS = [
  { name: "idle", agentCount: 0 },
  { name: "warm-up", agentCount: 400, perSecond: Number(values.rate) },
  { name: `${values.rate} per second`, agentCount: 400, perSecond: Number(values.rate) },
  { name: "full load", agentCount: 400 },
];

type Processes = Readonly<Record<string, readonly ServerProcess[]>>;

/**
 * Runs each load and prints its results. Returns the CPU time per profile for each load, in
 * milliseconds.
 */
async function measure(
  s3: S3TestServer,
  entries: readonly ServerProcess[],
  processes: Processes,
): Promise<number[]> {
  const costsMs: number[] = [];
  for (const { name, ...load } of LOADS) {
    const before = { cpu: await cpuSeconds(processes), puts: s3.counts.put, atMs: systemClock.monotonicMs() };
    const [statuses] = await Promise.all([
      flood({ ...load, urls: entries.map(({ url }) => url), durationMs }),
      systemClock.sleep(durationMs),
    ]);
    const seconds = (systemClock.monotonicMs() - before.atMs) / 1000;
    const cores = (await cpuSeconds(processes)).map((after, n) => (after - before.cpu[n]!) / seconds);
    const stored = statuses.get(200) ?? 0;
    const costMs = (1000 * seconds * sum(cores)) / stored;
    const pushes = `${(stored / seconds).toFixed(0)} profiles/s, ${sum([...statuses.values()]) - stored} failed, ${costMs.toFixed(2)} ms of CPU each, `;
    console.log(
      `  ${name}: ${statuses.size > 0 ? pushes : ""}${Math.round((3600 * (s3.counts.put - before.puts)) / seconds)} PUT/h`,
    );
    console.log(
      `    cores: ${Object.keys(processes)
        .map((part, n) => `${part} ${cores[n]!.toFixed(3)}`)
        .join(", ")}`,
    );
    costsMs.push(costMs);
  }
  return costsMs;
}

function cpuSeconds(processes: Processes): Promise<number[]> {
  const of = (member: ServerProcess): Promise<number> => metricOf(member, "process_cpu_seconds_total");
  return Promise.all(
    Object.values(processes).map(async (members) => sum(await Promise.all(members.map(of)))),
  );
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

async function measureSingle(dir: string): Promise<number[]> {
  console.log("one process");
  await using s3 = await S3TestServer.start();
  await using server = await ServerProcess.start({ dir, flags: [...goldenFlags, ...s3.flags, ...FLAGS] });
  return await measure(s3, [server], { all: [server] });
}

async function measureCluster(dir: string): Promise<number[]> {
  console.log(`cluster with ${REDUNDANT_SIZES["segment-writer"]} segment writers`);
  await using s3 = await S3TestServer.start();
  await using cluster = await Cluster.start({ dir, sizes: REDUNDANT_SIZES, flags: [...s3.flags, ...FLAGS] });
  return await measure(
    s3,
    cluster.members("distributor"),
    Object.fromEntries(PARTS.map((part) => [part, cluster.members(part)])),
  );
}

const folder = temporaryFolder("bench-cluster");
try {
  const single = await measureSingle(folder.path);
  const cluster = await measureCluster(folder.path);
  for (const [n, { name, agentCount }] of LOADS.entries())
    if (agentCount > 0)
      console.log(
        `CPU per profile, cluster / one process, ${name}: ${(cluster[n]! / single[n]!).toFixed(2)}`,
      );
} finally {
  folder.remove();
}
