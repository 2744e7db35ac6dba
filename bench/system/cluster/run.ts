/**
 * Compares a single process with a cluster of 14 processes. The benchmark measures CPU time per
 * profile and PUT requests per hour, and both figures include compaction. The two systems take
 * turns, so that changes in the speed of the machine affect both alike.
 *
 *   npm run bench -- cluster [--rounds 4] [--seconds 20]
 */
import { parseArgs } from "node:util";

import { systemClock } from "@hearth/runtime";
import { S3TestServer } from "@hearth/testing";

import { Cluster, metricOf, REDUNDANT_SIZES } from "../../../test/faults/cluster/cluster.ts";
import { flood } from "../../../test/faults/cluster/flood.ts";
import { COMPONENTS } from "../../../test/faults/durability/components.ts";
import { goldenFlags, ServerProcess } from "../../../test/support/server-process.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "4" }, seconds: { type: "string", default: "20" } },
});
const AGENTS = 200;
/**
 * The duration of the warm-up. V8 needs about this long under load to optimize the code in every
 * process and thread.
 */
const WARM_UP_MS = 60_000;
const IDLE_MS = 10_000;

interface System {
  readonly name: string;
  readonly s3: S3TestServer;
  /** The processes that accept pushes. */
  readonly entries: readonly ServerProcess[];
  readonly processes: Readonly<Record<string, readonly ServerProcess[]>>;
}

/** The measurements collected from a system during one period of load. */
interface Usage {
  readonly seconds: number;
  readonly storedCount: number;
  readonly failedCount: number;
  readonly putCount: number;
  /** The CPU time used by each entry in {@link System.processes}. */
  readonly cpuSeconds: readonly number[];
}

async function compare(systems: readonly [single: System, cluster: System]): Promise<void> {
  for (const system of systems) report("idle", system, [await measure(system, 0, IDLE_MS)]);
  for (const system of systems) report("warm-up", system, [await measure(system, AGENTS, WARM_UP_MS)]);
  const single: Usage[] = [];
  const cluster: Usage[] = [];
  for (let round = 1; round <= Number(values.rounds); round++) {
    single.push(await measure(systems[0], AGENTS, Number(values.seconds) * 1000));
    cluster.push(await measure(systems[1], AGENTS, Number(values.seconds) * 1000));
    console.log(`round ${round}: ratio ${(costMs(cluster.slice(-1)) / costMs(single.slice(-1))).toFixed(2)}`);
  }
  report("full load", systems[0], single);
  report("full load", systems[1], cluster);
  console.log(`CPU per profile, cluster / one process: ${(costMs(cluster) / costMs(single)).toFixed(2)}`);
}

async function measure(system: System, agentCount: number, durationMs: number): Promise<Usage> {
  const { s3, entries } = system;
  const before = { cpu: await cpuSecondsOf(system), puts: s3.counts.put, atMs: systemClock.monotonicMs() };
  const urls = entries.map(({ url }) => url);
  const [statuses] = await Promise.all([
    flood({ agentCount, urls, durationMs }),
    systemClock.sleep(durationMs),
  ]);
  const storedCount = statuses.get(200) ?? 0;
  return {
    seconds: (systemClock.monotonicMs() - before.atMs) / 1000,
    storedCount,
    failedCount: sum([...statuses.values()]) - storedCount,
    putCount: s3.counts.put - before.puts,
    cpuSeconds: (await cpuSecondsOf(system)).map((after, n) => after - before.cpu[n]!),
  };
}

function report(load: string, { name, processes }: System, usages: readonly Usage[]): void {
  const perSecond = (count: (usage: Usage) => number): number =>
    sum(usages.map(count)) / sum(usages.map(({ seconds }) => seconds));
  const rate = perSecond(({ storedCount }) => storedCount);
  const failed = sum(usages.map(({ failedCount }) => failedCount));
  const pushes =
    rate > 0 ? `${rate.toFixed(0)} profiles/s, ${costMs(usages).toFixed(2)} ms of CPU each, ` : "";
  const cores = Object.keys(processes).map(
    (component, n) => `${component} ${perSecond(({ cpuSeconds }) => cpuSeconds[n]!).toFixed(3)}`,
  );
  console.log(
    `${name}, ${load}: ${pushes}${failed} failed, ${Math.round(3600 * perSecond(({ putCount }) => putCount))} PUT/h`,
  );
  console.log(`  cores: ${cores.join(", ")}`);
}

function costMs(usages: readonly Usage[]): number {
  return (
    (1000 * sum(usages.flatMap(({ cpuSeconds }) => cpuSeconds))) /
    sum(usages.map(({ storedCount }) => storedCount))
  );
}

function cpuSecondsOf({ processes }: System): Promise<number[]> {
  const of = (member: ServerProcess): Promise<number> => metricOf(member, "process_cpu_seconds_total");
  return Promise.all(
    Object.values(processes).map(async (members) => sum(await Promise.all(members.map(of)))),
  );
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

const folder = temporaryFolder("bench-cluster");
try {
  const optionsFor = ({ flags }: S3TestServer) => ({
    dir: folder.path,
    flags: [...goldenFlags, ...flags, "-compaction-worker.start-delay=0s"],
    isTuned: true,
  });
  await using singleS3 = await S3TestServer.start();
  await using clusterS3 = await S3TestServer.start();
  await using server = await ServerProcess.start(optionsFor(singleS3));
  await using cluster = await Cluster.start({ ...optionsFor(clusterS3), sizes: REDUNDANT_SIZES });
  const processes = Object.fromEntries(
    COMPONENTS.map((component) => [component, cluster.members(component)]),
  );
  await compare([
    { name: "one process", s3: singleS3, entries: [server], processes: { all: [server] } },
    { name: "cluster", s3: clusterS3, entries: cluster.members("distributor"), processes },
  ]);
} finally {
  folder.remove();
}
