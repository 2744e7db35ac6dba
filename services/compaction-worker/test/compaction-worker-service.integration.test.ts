/** Tests the service end to end, with real segments on disk and real worker threads. */
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { buildSegment, decodeBlockMeta, type BlockMeta } from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";
import { defaultsOf } from "@hearth/config";
import { blockObjectKey, FilesystemObjectStore } from "@hearth/object-store";
import { encodeProfileColumns } from "@hearth/profile";
import { systemClock, systemRandom, UlidFactory } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { buildProfileColumns } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";

import { CompactionWorkerService, compactionWorkerSettings } from "../src/index.ts";
import { FakeMetastore } from "./support/fake-metastore.ts";

const { signal } = new AbortController();
const deps = { clock: systemClock, random: systemRandom };

/** Builds encoded profile columns that contain a single row. */
function columns(service: string, id: number): Uint8Array {
  const labels = { __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds", service_name: service };
  return encodeProfileColumns(
    buildProfileColumns([{ labels, timeMs: 1_700_000_000_000 + id, id, samples: [["main;work", 5n]] }]),
  );
}

describe("CompactionWorkerService", () => {
  const ulids = new UlidFactory(deps);
  let folder: string;
  let store: FilesystemObjectStore;
  let metastore: FakeMetastore;
  let events: ReturnType<typeof memoryLogger>["events"];

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "hearth-compaction-test-"));
    store = new FilesystemObjectStore({ dir: join(folder, "bucket") }, deps);
    await store.start(signal);
    metastore = new FakeMetastore(systemClock);
  });
  afterEach(async () => {
    await store[Symbol.asyncDispose]();
    await rm(folder, { recursive: true });
  });

  async function startService(): Promise<CompactionWorkerService> {
    const { logger, events: logged } = memoryLogger();
    events = logged;
    const defaults = defaultsOf(compactionWorkerSettings);
    const settings = { ...defaults, startDelayMs: 0, jobConcurrency: 1, tempDir: folder };
    const service = new CompactionWorkerService(settings, {
      threads: new Threads({ role: "compaction", maxThreads: 1 }),
      ...deps,
      objectStore: store,
      bucket: { store },
      jobs: metastore,
      registry: new MetricRegistry(),
      logger,
      isShared: true,
      onFatal: (problem) => events.push({ level: "error", component: "", message: problem, fields: {} }),
    });
    await service.start();
    return service;
  }

  /**
   * Stores and registers a segment with three rows from two tenants. One row is unique to this
   * segment, and the other two are the same in every segment.
   */
  async function storeSegment(index: number): Promise<BlockMeta> {
    const dataset = (tenant: string, service: string, ids: readonly number[]) => ({
      tenant,
      service,
      batches: ids.map((id) => columns(service, id)),
    });
    const datasets = [dataset("acme", "api", [100, index]), dataset("evil", "web", [100])];
    const segment = buildSegment({ id: ulids.next(), shard: 3, createdBy: "test", datasets });
    const meta = decodeBlockMeta(segment.meta);
    await store.put(blockObjectKey(meta), segment.bytes, {}, signal);
    metastore.register(meta);
    return meta;
  }

  function problems() {
    return events.filter(({ level }) => level !== "debug");
  }

  it("merges segments into one block per tenant, and removes the segments", async () => {
    const segments = [await storeSegment(1), await storeSegment(2), await storeSegment(3)];
    const removed = metastore.whenTaken("deleted");
    const service = await startService();
    await removed;
    await service[Symbol.asyncDispose]();

    const blocks = [...metastore.index.values()];
    expect(
      blocks.map(({ tenant, kind, shard, datasets }) => [
        tenant,
        kind.storedLevel,
        shard,
        datasets[0]?.rowCount,
      ]),
    ).toEqual([
      ["acme", 1, 3, 4],
      ["evil", 1, 3, 1],
    ]);
    for (const block of blocks) {
      const stored = readBlockMeta(await store.get(blockObjectKey(block), signal));
      const origin = { sources: segments.map(({ id }) => id), outputCount: 2 };
      const lineage = expect.objectContaining({ token: 1 });
      expect(stored).toEqual({ ...block, origin: { ...origin, lineage } });
    }
    const kept = segments.map((segment) => store.head(blockObjectKey(segment), signal));
    expect((await Promise.allSettled(kept)).map(({ status }) => status)).toEqual([
      "rejected",
      "rejected",
      "rejected",
    ]);
    expect(problems()).toEqual([]);
    expect(await readdir(folder)).toEqual(["bucket"]);
  });

  it("reports missing and corrupt segments", async () => {
    const [missing, corrupt, whole] = [await storeSegment(1), await storeSegment(2), await storeSegment(3)];
    await store.delete(blockObjectKey(missing), signal);
    const bytes = await store.get(blockObjectKey(corrupt), signal);
    const { offset } = corrupt.datasets[0]!.sections.find(({ kind }) => kind === "batches")!;
    await store.put(blockObjectKey(corrupt), bytes.fill(0xff, offset, offset + 100), {}, signal);
    const failed = metastore.whenTaken("failed");
    await using _ = await startService();
    await failed;
    expect(metastore.quarantined).toEqual(new Set([missing.id, corrupt.id]));
    expect(metastore.index.has(whole.id)).toBe(true);
  });

  it("reports no failure when it is closed during a merge", async () => {
    await storeSegment(1);
    await storeSegment(2);
    const service = await startService();
    await service[Symbol.asyncDispose]();
    expect(metastore.taken.every(({ outcome }) => outcome.case !== "failed")).toBe(true);
    expect(problems()).toEqual([]);
  });
});
