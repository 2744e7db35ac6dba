/**
 * Recovers a metastore on a bucket with the latency and the errors of S3:
 *
 *   npm run bench -- recovery [--blocks 100000] [--services 5]
 *   npm run bench -- recovery --letters 30000
 *
 * The first rebuilds a lost index. All blocks are in one shard, which is the worst case for memory.
 * The metastore's peak is compared with that of a restart with the finished index.
 *
 * The second registers the dead letters of three busy writers, which leave 21,600 in an hour.
 */
import { parseArgs } from "node:util";

import { SegmentSet, kindOfLevel } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";

import { blockObject } from "../../../services/metastore/test/support/block-objects.ts";
import { dataset, START_MS, ulidAt } from "../../../services/metastore/test/support/blocks.ts";
import { runRebuildCommand } from "../../../test/faults/rebuild/rebuild-command.ts";
import { ServerProcess } from "../../../test/support/server-process.ts";
import { SlowBucket } from "../../../test/support/slow-bucket.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { cpuSecondsOf, peakMibOf } from "../../support/process-cpu.ts";
import { measureBacklogs } from "./backlog.ts";

const TENANTS = 10;
const BLOCK_MS = 40 * 60_000;

const { values } = parseArgs({
  options: {
    blocks: { type: "string", default: "100000" },
    services: { type: "string", default: "5" },
    letters: { type: "string" },
  },
});

await using bucket = await SlowBucket.start();
const { s3 } = bucket;
const folder = temporaryFolder("recovery");
try {
  await (values.letters ? measureBacklogs(bucket, folder.path, Number(values.letters)) : measure());
} finally {
  folder.remove();
}

async function measure(): Promise<void> {
  fillBucket();
  const flags = [...s3.flags, "-target=metastore", "-memory-limit=2GiB"];
  const options = { dir: folder.path, flags, isTuned: true };
  await using empty = await ServerProcess.launch(options);
  await empty.waitUntilReady({ orLogs: /does not own the bucket/u });
  console.log(`with an empty index: ${usageOf(empty)}`);
  await rebuild(empty);
  await empty.kill("SIGTERM");
  await using restarted = await ServerProcess.start(options);
  console.log(`after a restart: ${usageOf(restarted)}`);
}

async function rebuild(server: ServerProcess): Promise<void> {
  const startMs = performance.now();
  const { exitCode, stdout, stderr } = await runRebuildCommand([`-server-pid=${server.pid}`]);
  if (exitCode !== 0) throw new Error(stdout + stderr);
  const seconds = Math.round((performance.now() - startMs) / 1000);
  console.log(`${stdout}${seconds} s, ${s3.counts.get} GETs, ${s3.counts.list} LISTs, ${usageOf(server)}`);
}

function usageOf({ pid }: ServerProcess): string {
  return `${Math.round(cpuSecondsOf(pid))} s of CPU time, a peak of ${Math.round(peakMibOf(pid))} MiB`;
}

function fillBucket(): void {
  const random = seededRandom(1);
  const perTenant = Math.ceil(Number(values.blocks) / TENANTS);
  // The test server sorts all keys for each page of a listing, which is quick if they are in order.
  for (let number = 0; number < Number(values.blocks); number++) {
    const tenant = `tenant-${Math.floor(number / perTenant)}`;
    const maxTimeMs = START_MS - (perTenant - (number % perTenant)) * BLOCK_MS;
    const times = { minTimeMs: maxTimeMs - BLOCK_MS + 1, maxTimeMs };
    const datasets = Array.from({ length: Number(values.services) }, (_, at) =>
      dataset({ ...times, tenant, service: `service-${at}`, offset: 400 * at }),
    );
    const sources = [ulidAt(times.minTimeMs, random), ulidAt(maxTimeMs, random)];
    const lineage = {
      segments: SegmentSet.of(sources).toString(),
      oldestMs: times.minTimeMs,
      token: number + 1,
    };
    const origin = { sources, outputCount: 1, lineage };
    const { key, bytes } = blockObject(ulidAt(maxTimeMs, random), {
      ...times,
      tenant,
      kind: kindOfLevel(3),
      datasets,
      origin,
    });
    s3.objects.set(key, { bytes: Buffer.from(bytes), modified: new Date(maxTimeMs) });
  }
}
