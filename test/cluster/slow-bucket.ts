import type { S3TestServer } from "@hearth/testing";

import { waitUntil } from "../support/wait-until.ts";
import type { Cluster } from "./cluster.ts";
import { flood } from "./flood.ts";
import { liveBytes } from "./live-memory.ts";
import { print } from "./print.ts";

const ROUND = { durationMs: 8_000, agentCount: 300, perSecond: 150 };
const ROUND_COUNT = 6;
/**
 * How much live memory may grow after the second round, by which the buffers have filled. The later
 * rounds push at least 130 MB. A worker thread that starts late takes about 20 MB.
 */
const MAX_GROWTH_MB = 40;

/**
 * Pushes profiles while all segment uploads hang. Checks that clients are told to retry, that
 * memory usage levels off, and that pushes succeed again once the bucket recovers.
 *
 * @param cluster - its processes must have been started with `LIVE_MEMORY_ENV`.
 * @returns a description of each failed check.
 */
export async function trySlowBucket(cluster: Cluster, s3: S3TestServer): Promise<string[]> {
  const urls = cluster.members("distributor").map(({ url }) => url);
  const problems: string[] = [];
  const sizesMb: number[] = [];
  s3.plan = ({ operation, key }) => (operation === "put" && key.startsWith("segments/") ? "hang" : undefined);
  for (let round = 0; round < ROUND_COUNT; round++) {
    const statuses = await flood({ urls, ...ROUND });
    sizesMb.push(await memoryMb(cluster));
    print(`slow bucket: responses ${JSON.stringify(Object.fromEntries(statuses))}, ${sizesMb.at(-1)} MB`);
    for (const status of statuses.keys())
      if (status !== 429 && status !== 503) problems.push(`slow bucket: a push got status ${status}`);
  }
  s3.plan = () => undefined;
  if (sizesMb.at(-1)! - sizesMb[1]! > MAX_GROWTH_MB)
    problems.push(`slow bucket: memory keeps growing: ${sizesMb.join(", ")} MB`);
  const succeeds = async (): Promise<boolean> =>
    (await flood({ urls, durationMs: 100, agentCount: 1 })).has(200);
  await waitUntil(succeeds, {
    timeoutMs: 10_000,
    what: () => "pushes succeed once the bucket is fast again",
  });
  return problems;
}

/** Returns the total live memory of all distributors and segment writers. */
async function memoryMb(cluster: Cluster): Promise<number> {
  const members = [...cluster.members("distributor"), ...cluster.members("segment-writer")];
  const sizes = await Promise.all(members.map(liveBytes));
  return Math.round(sizes.reduce((sum, size) => sum + size, 0) / 1e6);
}
