import assert from "node:assert/strict";

import { systemClock } from "@hearth/runtime";

import { eventually, type Namespace } from "./namespace.ts";
import type { Release } from "./release.ts";

/** Within this time, a metastore notices that another one has taken its bucket. */
const OWNER_CHECKED_MS = 8_000;
/** A shell script that prints the PID of the Hearth process inside a pod. */
const FIND_SERVER =
  "cd /proc; for id in [0-9]*; do if [ $id/exe -ef /usr/local/bin/node ]; then echo $id; fi; done";

/**
 * Sends SIGKILL to one of a component's processes. If the component is the metastore, we kill the
 * leader. Deleting the pod would not simulate a crash, because Kubernetes sends SIGTERM first even
 * when there is no grace period.
 */
export async function killProcess(release: Release, component: string): Promise<void> {
  const { namespace } = release;
  const pods = await namespace.pods(component);
  const pod = component === "metastore" ? await leaderOf(namespace) : pods[0]!.name;
  const id = await namespace.exec(pod, "sh", "-c", FIND_SERVER);
  // Ignore errors, because the shell may die along with the container. We confirm the kill below by
  // waiting for the restart. The exit code would not do, because the kubelet sometimes loses it.
  await namespace.exec(pod, "sh", "-c", `kill -KILL ${id}`).catch(() => undefined);
  const restartCount = pods.find(({ name }) => name === pod)!.restartCount + 1;
  const restarted = `jsonpath={.status.containerStatuses[0].restartCount}=${restartCount}`;
  await namespace.kubectl("wait", `pod/${pod}`, `--for=${restarted}`, "--timeout=2m");
  await release.settle();
}

/**
 * Tries to evict two of a component's pods at once, and checks that the PodDisruptionBudget allows
 * exactly one eviction.
 */
export async function evictTwo(release: Release, component: string): Promise<void> {
  const { namespace } = release;
  const [first, second] = await namespace.pods(component);
  const outcomes = await Promise.all([namespace.evict(first!.name), namespace.evict(second!.name)]);
  assert.equal(outcomes.filter(Boolean).length, 1, `exactly one ${component} may be evicted`);
  await release.settle();
}

export async function deleteLeader(release: Release, { withVolume }: { withVolume: boolean }): Promise<void> {
  const { namespace } = release;
  const leader = await leaderOf(namespace);
  if (withVolume) await namespace.kubectl("delete", "pvc", `data-${leader}`, "--wait=false");
  await namespace.kubectl("delete", "pod", leader);
  await release.settle();
  const isNew = (await namespace.kubectl("logs", leader)).includes("first start of this node");
  assert.equal(isNew, withVolume, "a node joins as a new member if and only if it has lost its volume");
}

/** Runs `rebuild-index` without any flags, and checks that the server does not suffer from it. */
export async function rebuildBesideServer(release: Release, pod: string): Promise<void> {
  const { namespace } = release;
  const pods = await namespace.pods();
  await namespace.exec(pod, "hearth", "rebuild-index");
  await systemClock.sleep(OWNER_CHECKED_MS);
  assert.match(await namespace.get(pod, "/metrics"), /^pyroscope_metastore_bucket_owned 1$/mu);
  await namespace.exec(pod, "hearth-ready");
  assert.deepEqual(await namespace.pods(), pods);
}

/**
 * Deletes all the metastore's volumes, and then rebuilds the index by following the procedure in
 * docs/operations/backup-and-recovery.md.
 */
export async function rebuildLostIndex(release: Release): Promise<void> {
  const { namespace } = release;
  const metastore = "pyroscope.components.metastore";
  const workerCount = "pyroscope.components.compaction-worker.replicaCount";
  await release.apply({ [`${metastore}.replicaCount`]: 0, [workerCount]: 0 });
  await namespace.kubectl("delete", "pvc", "--selector=app.kubernetes.io/component=metastore");
  // The nodes don't become ready before the rebuild.
  await release.submit({ [`${metastore}.replicaCount`]: 3 });
  await leaderOf(namespace);
  assert.match(
    await namespace.exec("hearth-metastore-0", "hearth", "rebuild-index"),
    /The index is rebuilt: [1-9]/u,
  );
  await release.apply({ [workerCount]: 1 });
}

function leaderOf(namespace: Namespace): Promise<string> {
  return eventually(async () => {
    for (const { name } of await namespace.pods("metastore")) {
      if ((await namespace.get(name, "/metrics")).includes('raft_state{state="Leader"} 1')) return name;
    }
    throw new Error("the metastore has no leader");
  });
}
