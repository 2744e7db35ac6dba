/**
 * Measures how fast a backlog of segments is compacted, and how this affects pushes:
 *
 *   npm run bench -- backlog [--segments 10000] [--rate 20] [--seconds 60]
 *     [--flag=-compaction-worker.niceness=0]...
 *
 * The benchmark first builds up a backlog with compaction disabled. It then measures push latency
 * at a steady rate in three phases: with compaction still disabled, while the backlog is being
 * compacted, and once the compaction worker is idle. The server is restarted for each phase, so the
 * results include its warm-up. `--flag` applies only to the last two phases.
 *
 * Compare the phases with each other rather than relying on the absolute times. A second table
 * shows how long each stage of a push takes.
 */
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";

import { ServerProcess } from "../../../test/support/server-process.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { cpuSecondsOf } from "../../support/process-cpu.ts";
import { profileBytes, push, pushSteadily, sleep, type SteadyResult } from "./pushes.ts";
import { stagesOf } from "./stages.ts";

const { values } = parseArgs({
  options: {
    segments: { type: "string", default: "10000" },
    rate: { type: "string", default: "20" },
    seconds: { type: "string", default: "60" },
    flag: { type: "string", multiple: true, default: [] },
  },
});
const segmentCount = Number(values.segments);
const perSecond = Number(values.rate);
const seconds = Number(values.seconds);

const UNLIMITED = [
  "-distributor.ingestion-rate-limit-mb=10000",
  "-distributor.ingestion-burst-size-mb=10000",
];
const WITHOUT_WORKER = ["-target=distributor,segment-writer,metastore,query-frontend,query-backend"];
/**
 * Flags that make the server write many small segments, so that building up the backlog does not
 * take hours.
 */
const TINY_SEGMENTS = ["-segment-writer.segment-duration=10ms"];
const FILLERS = 32;
/**
 * The backlog counts as drained once fewer than this many segments are waiting for compaction. We
 * don't wait for zero, because new segments always queue up until there are enough of them to
 * merge.
 */
const MAX_WAITING_BLOCKS = 100;
const POLL_INTERVAL_MS = 250;

/**
 * The rows of the table that shows how long each stage took. The table is printed after all
 * measurements have finished.
 */
const stageLines: string[] = [];
const folder = temporaryFolder("backlog");
print(`segments=${segmentCount} pushes_per_second=${perSecond} profile_bytes=${profileBytes}`);
await fill();
print("| | pushes | failed | p50 ms | p99 ms | max ms | max RSS MB | CPU s | elapsed s |");
print("| --- | --- | --- | --- | --- | --- | --- | --- | --- |");
await measure("backlog, no compaction", WITHOUT_WORKER, () => sleep(seconds * 1_000));
await measure("compacting the backlog", values.flag, (server) => drained(server.url));
await measure("idle, compaction on", values.flag, () => sleep(seconds * 1_000));
folder.remove();
print("| | stage | count | mean ms | p99 ms (upper bound) |");
print("| --- | --- | --- | --- | --- |");
for (const line of stageLines) print(line);

async function fill(): Promise<void> {
  await using server = await start([...WITHOUT_WORKER, ...TINY_SEGMENTS]);
  const filling = { isOver: false };
  let number = 0;
  let failures = 0;
  const fillers = Array.from({ length: FILLERS }, async () => {
    // It is safe to carry on after a failed push, because the backlog just ends up slightly
    // smaller.
    while (!filling.isOver) await push(server.url, number++).catch(() => failures++);
  });
  for (let count = 0; count < segmentCount;) {
    await sleep(4 * POLL_INTERVAL_MS);
    count = (await levelOf(server.url, 0)).blockCount;
  }
  filling.isOver = true;
  await Promise.all(fillers);
  const { blockCount, sizeBytes } = await levelOf(server.url, 0);
  print(
    `filled: ${number - failures} profiles in ${blockCount} segments of ${(sizeBytes / blockCount / 1e3).toFixed(0)} kB`,
  );
}

async function measure(
  name: string,
  flags: readonly string[],
  work: (server: ServerProcess) => Promise<void>,
): Promise<void> {
  await using server = await start(flags);
  const startMs = performance.now();
  let maxRssBytes = 0;
  const cpuBefore = cpuSecondsOf(server.pid);
  const watch = setInterval(() => {
    maxRssBytes = Math.max(maxRssBytes, rssOf(server.pid));
  }, POLL_INTERVAL_MS);
  const result = await pushSteadily(server.url, perSecond, work(server));
  clearInterval(watch);
  const elapsed = (performance.now() - startMs) / 1_000;
  await noteStages(name, server.url);
  printResult(name, result, [maxRssBytes / 1e6, cpuSecondsOf(server.pid) - cpuBefore, elapsed]);
}

async function noteStages(measurement: string, url: string): Promise<void> {
  const response = await fetch(`${url}/metrics`);
  const { stages, loop } = stagesOf(await response.text());
  for (const { name, count, meanMs, p99Ms } of stages)
    stageLines.push(`| ${measurement} | ${name} | ${count} | ${meanMs.toFixed(1)} | ${p99Ms.toFixed(0)} |`);
  stageLines.push(`| ${measurement} | event loop, lag | | | ${loop.p99Ms.toFixed(0)} |`);
  stageLines.push(`| ${measurement} | event loop, max lag | | | ${loop.maxMs.toFixed(0)} |`);
}

/**
 * Waits until the backlog has been compacted and only recently written segments are left in the
 * queue.
 */
async function drained(url: string): Promise<void> {
  for (;;) {
    await sleep(POLL_INTERVAL_MS * 4);
    if ((await levelOf(url, 0)).waitingBlockCount < MAX_WAITING_BLOCKS) return;
  }
}

function start(flags: readonly string[]): Promise<ServerProcess> {
  return ServerProcess.start({ dir: folder.path, flags: [...UNLIMITED, ...flags] });
}

async function levelOf(url: string, level: number) {
  const response = await fetch(`${url}/compaction`, { headers: { accept: "application/json" } });
  const report = (await response.json()) as {
    readonly levels?: readonly {
      readonly level?: number;
      readonly blockCount?: number;
      readonly sizeBytes?: string;
      readonly waitingBlockCount?: number;
    }[];
  };
  const found = report.levels?.find((one) => (one.level ?? 0) === level);
  return {
    blockCount: found?.blockCount ?? 0,
    sizeBytes: Number(found?.sizeBytes ?? 0),
    waitingBlockCount: found?.waitingBlockCount ?? 0,
  };
}

/** Returns the resident set size of a process, in bytes. This only works on Linux. */
function rssOf(pid: number): number {
  const pages = Number(readFileSync(`/proc/${pid}/statm`, "utf8").split(" ")[1]);
  return pages * 4_096;
}

function printResult(
  name: string,
  { pushes, failures, p50Ms, p99Ms, maxMs }: SteadyResult,
  rest: readonly number[],
): void {
  const cells = [p50Ms, p99Ms, maxMs, ...rest].map((cell) => cell.toFixed(1));
  print(`| ${[name, pushes, failures, ...cells].join(" | ")} |`);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
