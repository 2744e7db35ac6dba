/** Runs servers on an aged bucket. */
import { join } from "node:path";

import { runRebuildCommand } from "../../../test/faults/rebuild/rebuild-command.ts";
import { ServerProcess } from "../../../test/support/server-process.ts";
import { sleep } from "../backlog/pushes.ts";
import { FLAGS, untilIdle } from "../findings/server.ts";
import { cpuSecondsOf, peakMibOf } from "../../support/process-cpu.ts";
import { TENANT } from "./ask.ts";

const EAGER_COMPACTION = [
  "-compaction-worker.start-delay=0s",
  "-compaction-worker.job-poll-interval=1s",
  "-metastore.index.cleanup-interval=1s",
];
/** Compaction is done once this many looks in a row have found no job. */
const QUIET_LOOKS = 20;
const LOOK_INTERVAL_MS = 250;

/** Registers the blocks of `dir`/bucket in a new metastore. */
export async function register(dir: string): Promise<void> {
  const { exitCode, stderr } = await runRebuildCommand([
    `-storage.filesystem.dir=${join(dir, "bucket")}`,
    `-metastore.raft.dir=${join(dir, "metastore", "raft")}`,
    `-metastore.raft.snapshots-dir=${join(dir, "metastore", "snapshots")}`,
  ]);
  if (exitCode !== 0) throw new Error(`rebuild-index failed: ${stderr}`);
}

/**
 * Runs a server until compaction has nothing more to do, and prints what that cost.
 *
 * @throws if a job fails.
 */
export async function compact(dir: string, flags: readonly string[]): Promise<void> {
  await using server = await start(dir, [...EAGER_COMPACTION, ...flags]);
  for (let quietLooks = 0; quietLooks < QUIET_LOOKS;) {
    await sleep(LOOK_INTERVAL_MS);
    const failure = /.*compaction failed.*/u.exec(server.logs);
    if (failure) throw new Error(failure[0]);
    quietLooks = (await hasJobs(server)) ? 0 : quietLooks + 1;
  }
  const { pid } = server;
  console.log(
    `start and compaction: ${cpuSecondsOf(pid).toFixed(1)} s of CPU, peak ${peakMibOf(pid).toFixed(0)} MiB`,
  );
}

/** Starts a server that does nothing but serve queries, and waits until it has warmed up. */
export async function startForQuestions(dir: string, flags: readonly string[]): Promise<ServerProcess> {
  const server = await start(dir, [
    "-compaction-worker.start-delay=24h",
    "-query-backend.warm-up=true",
    ...flags,
  ]);
  await untilIdle(server, 1_000);
  return server;
}

function start(dir: string, flags: readonly string[]): Promise<ServerProcess> {
  return ServerProcess.start({ dir, flags: [...FLAGS, ...flags], isTuned: true });
}

export async function hasJobs({ url }: ServerProcess): Promise<boolean> {
  const headers = { accept: "application/json", "x-scope-orgid": TENANT };
  const response = await fetch(`${url}/compaction`, { headers });
  if (!response.ok) throw new Error(`cannot read the state of compaction: ${await response.text()}`);
  const report = (await response.json()) as { jobCount?: number; levels?: { readyJobCount?: number }[] };
  return Boolean(report.jobCount) || (report.levels ?? []).some(({ readyJobCount }) => readyJobCount);
}
