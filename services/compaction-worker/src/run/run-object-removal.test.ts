import { describe, expect, it, jest } from "@jest/globals";
import { blockObjectKey } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";

import { compactionWorkerMetrics } from "../metrics.ts";
import { runObjectRemoval } from "./run-object-removal.ts";

const { signal } = new AbortController();
const source = { id: "01KDVDNA00000000000000000A", tenant: "", shard: 1, level: 0 };
const unrelated = { ...source, id: "01KDVDNA00000000000000000B", shard: 2 };
const successor = { id: "01KDVDNA00000000000000000C", tenant: "acme", shard: 1, level: 1, sizeBytes: 10 };
const job = {
  type: "object removal",
  claim: { job: 1, token: 1 },
  objects: [source, unrelated],
  successors: [successor],
} as const;
const KEPT = { type: "failed", failureClass: "transient", faults: [{ block: source.id }] };

async function bucketWith(successorBytes: number) {
  const clock = new ManualClock();
  const objectStore = new MemoryObjectStore({ clock });
  for (const object of job.objects)
    await objectStore.put(blockObjectKey(object), new Uint8Array(1), {}, signal);
  if (successorBytes > 0)
    await objectStore.put(blockObjectKey(successor), new Uint8Array(successorBytes), {}, signal);
  const deps = {
    objectStore,
    clock,
    random: seededRandom(1),
    metrics: compactionWorkerMetrics(new MetricRegistry()),
  };
  return {
    objectStore,
    remove: () => runObjectRemoval(job, 1_000, deps, signal),
    segments: () => Array.fromAsync(objectStore.list("segments/", {}, signal)),
  };
}

describe("the objects of a removal", () => {
  it.each([
    { name: "go if their successor is whole", sizeBytes: 10, want: { type: "removed" }, left: 0 },
    { name: "stay if it is missing, and the report names its sources", sizeBytes: 0, want: KEPT, left: 2 },
    { name: "stay if it is truncated", sizeBytes: 9, want: KEPT, left: 2 },
  ])("$name", async ({ sizeBytes, want, left }) => {
    const { remove, segments } = await bucketWith(sizeBytes);
    expect(await remove()).toMatchObject(want);
    expect(await segments()).toHaveLength(left);
  });

  it("stay if their successor cannot be looked up", async () => {
    const { objectStore, remove, segments } = await bucketWith(10);
    jest.spyOn(objectStore, "head").mockRejectedValue(new Error("access denied"));
    await expect(remove()).rejects.toThrow("access denied");
    expect(await segments()).toHaveLength(2);
  });
});
