import { systemClock } from "@hearth/runtime";

import { pick, type FaultContext } from "./fault-context.ts";
import { cutPair, isolateLeader } from "./network-faults.ts";
import type { RaftCluster } from "./raft-cluster.ts";
import { replaceMember } from "./replace-member.ts";

export type Fault = (context: FaultContext) => Promise<void>;

/**
 * How many writes must succeed during a fault to show that the remaining nodes can still make
 * progress.
 */
const PROGRESS = 10;
const MIN_FREEZE_MS = 1_000;
const MAX_FREEZE_MS = 4_000;
const SLOW_MS = 3_000;
/**
 * The range of fsync delays used to simulate a slow disk. The leader tolerates the minimum delay,
 * while the maximum is long enough to make it step down.
 */
const MIN_SYNC_MS = 300;
const MAX_SYNC_MS = 4_000;
/** The interval at which we alternately suspend and resume a process to simulate a slow node. */
const PULSE_MS = 50;

/**
 * The faults that can be injected, keyed by name. A fault function may return while nodes are still
 * starting, so the caller must wait for the group to become healthy.
 */
export const faults = {
  "kill a node": async (context) => {
    const { members } = context.cluster;
    await killAndRestart(context, pick(members, context.random));
  },
  "kill the leader": async (context) => killAndRestart(context, await context.cluster.leader()),
  "kill two": async ({ cluster, random }) => {
    const spared = pick(cluster.members, random);
    await crashAll(
      cluster,
      cluster.members.filter((slot) => slot !== spared),
    );
  },
  "kill all": ({ cluster }) => crashAll(cluster, cluster.members),
  "freeze the leader": async ({ cluster, random }) => {
    const leader = await cluster.leader();
    cluster.stop(leader);
    await systemClock.sleep(MIN_FREEZE_MS + random.next() * (MAX_FREEZE_MS - MIN_FREEZE_MS));
    cluster.cont(leader);
  },
  "hang the leader": async ({ cluster, load }) => {
    const leader = await cluster.leader();
    cluster.stop(leader);
    try {
      await load.untilAcknowledged(PROGRESS);
    } finally {
      cluster.cont(leader);
    }
  },
  "slow leader": async ({ cluster }) => slowDown(cluster, await cluster.leader()),
  "slow disk of the leader": async ({ cluster, load, random }) => {
    const leader = cluster.node(await cluster.leader());
    leader.slowDisk(MIN_SYNC_MS + random.next() * (MAX_SYNC_MS - MIN_SYNC_MS));
    try {
      await systemClock.sleep(SLOW_MS);
      await load.untilAcknowledged(PROGRESS);
    } finally {
      leader.slowDisk(0);
    }
  },
  "isolate the leader": (context) => isolateLeader(context, "both"),
  "leader does not hear": (context) => isolateLeader(context, "in"),
  "leader is not heard": (context) => isolateLeader(context, "out"),
  "cut a pair": cutPair,
  "wipe a follower": async (context) => {
    await wipe(context, pick(await context.cluster.followers(), context.random));
  },
  "wipe the leader": async (context) => wipe(context, await context.cluster.leader()),
  "rolling restart": async ({ cluster }) => {
    for (const slot of cluster.members) await restartInPeace(cluster, slot);
  },
  "restart the leader": async ({ cluster }) => restartInPeace(cluster, await cluster.leader()),
  "replace a member": replaceMember,
} as const satisfies Record<string, Fault>;

export type FaultName = keyof typeof faults;

/**
 * The faults that model planned maintenance. No client operation is allowed to fail during them.
 */
export const gracefulFaults: ReadonlySet<FaultName> = new Set([
  "rolling restart",
  "restart the leader",
  "replace a member",
]);

async function killAndRestart({ cluster, load }: FaultContext, slot: number): Promise<void> {
  await cluster.kill(slot);
  await load.untilAcknowledged(PROGRESS);
  await cluster.restart(slot);
}

async function crashAll(cluster: RaftCluster, slots: readonly number[]): Promise<void> {
  await Promise.all(slots.map((slot) => cluster.kill(slot)));
  for (const slot of slots) await cluster.restart(slot);
}

async function slowDown(cluster: RaftCluster, slot: number): Promise<void> {
  const endMs = systemClock.monotonicMs() + SLOW_MS;
  while (systemClock.monotonicMs() < endMs) {
    cluster.stop(slot);
    await systemClock.sleep(PULSE_MS);
    cluster.cont(slot);
    await systemClock.sleep(PULSE_MS);
  }
}

async function wipe({ cluster, load }: FaultContext, slot: number): Promise<void> {
  await cluster.kill(slot);
  cluster.wipe(slot);
  await load.untilAcknowledged(PROGRESS);
  await cluster.restart(slot);
}

async function restartInPeace(cluster: RaftCluster, slot: number): Promise<void> {
  await cluster.terminate(slot);
  await cluster.restart(slot);
  await cluster.untilHealthy();
}
