import type { S3TestServer } from "@hearth/testing";

import { waitUntil } from "../../support/wait-until.ts";
import type { Cluster } from "./cluster.ts";
import { flood } from "./flood.ts";
import { liveBytes } from "./live-memory.ts";
import { print } from "./print.ts";

const ROUND = { durationMs: 8_000, agentCount: 300, perSecond: 150 };
const ROUND_COUNT = 6;
/**
 * How much live memory may grow after the second round, by which the buffers have filled. The later
 * rounds push at least 130 MB.
 */
const MAX_GROWTH_MB = 20;

/** Live bytes by process and thread. */
type ThreadSizes = ReadonlyMap<string, number>;

/**
 * Pushes profiles while all segment uploads hang. Checks that clients are told to retry, that
 * memory usage levels off, and that pushes succeed again once the bucket recovers.
 *
 * @param cluster - its processes must have been started with `LIVE_MEMORY_ENV`.
 * @returns a description of each failed check.
 */
export async function tryHangingBucket(cluster: Cluster, s3: S3TestServer): Promise<string[]> {
  const urls = cluster.members("distributor").map(({ url }) => url);
  const problems: string[] = [];
  const readings: ThreadSizes[] = [];
  const usualPlan = s3.plan;
  s3.plan = (call) =>
    call.operation === "put" && call.key.startsWith("segments/") ? "hang" : usualPlan(call);
  for (let round = 0; round < ROUND_COUNT; round++) {
    const statuses = await flood({ urls, ...ROUND });
    const sizes = await threadSizes(cluster);
    readings.push(sizes);
    const memory = `${totalMb([...sizes.values()])} MB in ${sizes.size} threads`;
    print(`hanging bucket: responses ${JSON.stringify(Object.fromEntries(statuses))}, ${memory}`);
    for (const status of statuses.keys())
      if (status !== 429 && status !== 503) problems.push(`hanging bucket: a push got status ${status}`);
  }
  s3.plan = usualPlan;
  const grownMb = growthMb(readings.slice(1));
  print(`hanging bucket: the threads have grown by ${grownMb} MB`);
  if (grownMb > MAX_GROWTH_MB) problems.push(`hanging bucket: memory keeps growing: ${grownMb} MB`);
  const succeeds = async (): Promise<boolean> =>
    (await flood({ urls, durationMs: 100, agentCount: 1 })).has(200);
  await waitUntil(succeeds, {
    timeoutMs: 10_000,
    what: () => "pushes succeed once the bucket responds again",
  });
  return problems;
}

/** Measures all distributors and segment writers. */
async function threadSizes(cluster: Cluster): Promise<ThreadSizes> {
  const members = [...cluster.members("distributor"), ...cluster.members("segment-writer")];
  const sizes = new Map<string, number>();
  for (const [at, threads] of (await Promise.all(members.map(liveBytes))).entries())
    for (const [thread, bytes] of Object.entries(threads)) sizes.set(`${at}/${thread}`, bytes);
  return sizes;
}

/**
 * Adds up how much each thread has grown since its first reading. Pools start their threads on
 * demand, and the 20 MB of one that starts late are no leak.
 */
function growthMb(readings: readonly ThreadSizes[]): number {
  const firstOf = (thread: string): number => readings.find((sizes) => sizes.has(thread))!.get(thread)!;
  return totalMb(Array.from(readings.at(-1)!, ([thread, bytes]) => bytes - firstOf(thread)));
}

function totalMb(sizes: readonly number[]): number {
  return Math.round(sizes.reduce((sum, size) => sum + size, 0) / 1e6);
}
