/** Measures how fast a metastore registers the segments that writers stored during an outage. */
import { encodeBlockMeta } from "@hearth/block";
import { deadLetterKey } from "@hearth/object-store";
import { seededRandom, systemClock } from "@hearth/runtime";

import { blockObject } from "../../../services/metastore/test/support/block-objects.ts";
import { dataset, ulidAt } from "../../../services/metastore/test/support/blocks.ts";
import { metricOf } from "../../../test/faults/cluster/cluster.ts";
import { ServerProcess } from "../../../test/support/server-process.ts";
import type { SlowBucket } from "../../../test/support/slow-bucket.ts";
import { waitUntil } from "../../../test/support/wait-until.ts";

const SHARDS = 3;
const SERVICES = 10;
/** Each busy writer stores a segment this often. */
const SEGMENT_MS = 500;
const random = seededRandom(1);

/** Prints the rates for a leader that was only out of reach, and for one that was stopped. */
export async function measureBacklogs(bucket: SlowBucket, dir: string, count: number): Promise<void> {
  const options = { dir, flags: [...bucket.s3.flags, "-target=metastore"], isTuned: true };
  await using cutOff = await ServerProcess.start(options);
  storeSegments(bucket, count, Math.ceil(count / SHARDS) * SEGMENT_MS);
  console.log(`after a partition: ${await catchUp(bucket, cutOff, count, count)}`);
  await cutOff.kill("SIGTERM");
  storeSegments(bucket, count, 0);
  await using restarted = await ServerProcess.launch(options);
  console.log(`after a restart: ${await catchUp(bucket, restarted, count, 2 * count)}`);
}

/** The time counts from the listing that finds the backlog until queries no longer warn. */
async function catchUp(
  bucket: SlowBucket,
  server: ServerProcess,
  count: number,
  total: number,
): Promise<string> {
  bucket.takeRequests();
  const isComplete = async (): Promise<boolean> =>
    (await metricOf(server, "pyroscope_metastore_index_blocks")) >= total &&
    (await metricOf(server, "pyroscope_metastore_index_lag_seconds")) === 0;
  await waitUntil(() => isComplete().catch(() => false), {
    timeoutMs: 600_000,
    what: () => "the index is complete",
  });
  const requests = bucket.takeRequests();
  const first = requests.find(
    ({ operation, key }) => operation === "list" && /^(?:dlq|blocks)\//u.test(key),
  )!;
  const seconds = (systemClock.monotonicMs() - first.startMs) / 1000;
  return `${count} segments in ${seconds.toFixed(1)} s, ${Math.round(count / seconds)} a second, ${requests.length} requests`;
}

/** Stores the segments and dead letters of an outage that ended `agoMs` ago. */
function storeSegments({ s3 }: SlowBucket, count: number, agoMs: number): void {
  const modified = new Date();
  for (let number = 0; number < count; number++) {
    const maxTimeMs = modified.getTime() - agoMs - Math.floor(number / SHARDS) * SEGMENT_MS;
    const times = { minTimeMs: maxTimeMs - 10_000, maxTimeMs };
    const datasets = Array.from({ length: SERVICES }, (_, at) =>
      dataset({ ...times, service: `service-${at}`, offset: 400 * at }),
    );
    const shard = 1 + (number % SHARDS);
    const { key, bytes, meta } = blockObject(ulidAt(maxTimeMs, random), { ...times, shard, datasets });
    s3.objects.set(key, { bytes: Buffer.from(bytes), modified });
    s3.objects.set(deadLetterKey(meta), { bytes: Buffer.from(encodeBlockMeta(meta)), modified });
  }
}
