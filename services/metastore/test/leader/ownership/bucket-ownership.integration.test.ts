import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { encodeBlockMeta } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { UnavailableError } from "@hearth/errors";
import {
  deadLetterKey,
  METASTORE_OWNER_KEY,
  METASTORE_LIVENESS_PROBE_KEY,
  type ObjectStore,
} from "@hearth/object-store";
import { FaultyObjectStore, MemoryObjectStore } from "@hearth/object-store/testing";
import {
  CompactionService,
  DataDeletionService,
  IndexService,
  MetadataQueryService,
} from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom, systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { MetastoreService, metastoreSettings, type MetastoreSettings } from "../../../src/index.ts";
import { blockObject, putObjects } from "../../support/block-objects.ts";
import { clockOfBlocks, START_MS, ulidAt, packedBlock } from "../../support/blocks.ts";
import { until } from "../../support/metastore-group.ts";
import { requestRebuild } from "../../support/rebuild-request.ts";

const random = seededRandom(1);
const objects = Array.from({ length: 5 }, (_, i) =>
  blockObject(ulidAt(START_MS - 60_000 + i, random), { shard: 1 }),
);
const ids = objects.map(({ meta }) => meta.id);
const { signal } = new AbortController();
const NOT_OWNER = /rebuild-index.*use a separate directory.* join the owner/u;

let folder: string;
let bucket: MemoryObjectStore;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "ownership-"));
  bucket = new MemoryObjectStore({ clock: systemClock });
});
afterEach(() => rm(folder, { recursive: true }));

async function startMetastore(
  name: string,
  { objectStore = bucket, ...settings }: Partial<MetastoreSettings> & { objectStore?: ObjectStore } = {},
): Promise<MetastoreService> {
  const dir = join(folder, name);
  const registry = new MetricRegistry();
  const metastore = new MetastoreService(
    { ...defaultsOf(metastoreSettings), raftDir: dir, snapshotsDir: dir, takeoverWaitMs: 0, ...settings },
    {
      objectStore,
      clock: clockOfBlocks,
      random: systemRandom,
      registry,
      requestMetrics: requestMetrics(registry),
      logger: noopLogger,
      retentionMsOf: () => 1,
      downsamplingAgesMsOf: () => ({}),
      overriddenTenants: () => [],
      onFatal: (problem) => {
        throw new Error(problem);
      },
    },
  );
  await metastore.start();
  return metastore;
}

function clientsOf(metastore: MetastoreService) {
  const transport = inProcessTransport(metastore.services, []);
  return {
    index: createClient(IndexService, transport),
    query: createClient(MetadataQueryService, transport),
    deletions: createClient(DataDeletionService, transport),
    compaction: createClient(CompactionService, transport),
  };
}

/**
 * Starts a metastore, registers the test blocks, and then deletes the bucket's owner record. This
 * imitates an installation from before owner records were introduced.
 */
async function startKnowing(name: string): Promise<void> {
  await using metastore = await startMetastore(name);
  await clientsOf(metastore).index.addBlocks({
    packedBlocks: objects.map(({ meta }) => packedBlock(meta.id, meta)),
  });
  await putObjects(bucket, objects);
  await bucket.delete(METASTORE_OWNER_KEY, signal);
}

async function keysOf(store: ObjectStore): Promise<string[]> {
  const keys: string[] = [];
  for await (const entry of store.list("", {}, signal)) if (entry.type === "object") keys.push(entry.key);
  return keys;
}

describe("a bucket", () => {
  it("belongs to the first metastore that starts on it, also after a restart", async () => {
    await (await startMetastore("a"))[Symbol.asyncDispose]();
    await using second = await startMetastore("b");
    expect(second.readinessProblem()).toMatch(NOT_OWNER);
    await using first = await startMetastore("a");
    expect(first.readinessProblem()).toBeUndefined();
  });

  it("belongs to only one of several metastores that start at the same time", async () => {
    await using opened = new AsyncDisposableStack();
    const started = await Promise.all(["a", "b", "c", "d"].map((name) => startMetastore(name)));
    for (const metastore of started) opened.use(metastore);
    const rejections = started.flatMap((metastore) => metastore.readinessProblem() ?? []);
    expect(rejections).toEqual(Array.from({ length: 3 }, () => expect.stringMatching(NOT_OWNER)));
  });

  it("without an owner record belongs to the metastore whose index knows its blocks", async () => {
    await startKnowing("a");
    await using empty = await startMetastore("b");
    expect(empty.readinessProblem()).toMatch(/index does not know.*rebuild-index/u);
    await using knowing = await startMetastore("a");
    expect(knowing.readinessProblem()).toBeUndefined();
  });

  it("without an owner record and without the indexed blocks is not accepted", async () => {
    await startKnowing("a");
    const disk = bucket;
    bucket = new MemoryObjectStore({ clock: systemClock });
    {
      await using metastore = await startMetastore("a");
      expect(metastore.readinessProblem()).toContain("mount its disk");
      const { rejections } = await clientsOf(metastore).index.addBlocks({
        packedBlocks: [packedBlock("NEW")],
      });
      expect(rejections).toMatchObject([{ block: "NEW", reason: expect.stringContaining("mount its disk") }]);
      expect(await keysOf(bucket)).toEqual([]);
    }
    bucket = disk;
    await using metastore = await startMetastore("a");
    expect(metastore.readinessProblem()).toBeUndefined();
  });

  it.each([
    { ageMs: 2_000, want: undefined },
    { ageMs: -2_000, want: undefined },
    { ageMs: 60_000, want: expect.stringMatching(NOT_OWNER) },
    { ageMs: -60_000, want: expect.stringMatching(NOT_OWNER) },
  ])("may hold a segment that is just being registered: $ageMs ms old", async ({ ageMs, want }) => {
    await putObjects(bucket, [blockObject(ulidAt(clockOfBlocks.nowMs() - ageMs, random), { shard: 1 })]);
    await using first = await startMetastore("a");
    expect(first.readinessProblem()).toEqual(want);
  });

  it("without an owner record belongs to the first metastore, even if writers were there before", async () => {
    await putObjects(bucket, objects);
    for (const { meta } of objects.slice(1))
      await bucket.put(deadLetterKey(meta), encodeBlockMeta(meta), {}, signal);
    {
      await using early = await startMetastore("a");
      expect(early.readinessProblem()).toMatch(NOT_OWNER);
    }
    const { meta } = objects[0]!;
    await bucket.put(deadLetterKey(meta), encodeBlockMeta(meta), {}, signal);
    await using first = await startMetastore("a", { deadLetterIntervalMs: 1 });
    expect(first.readinessProblem()).toBeUndefined();
    const { index } = clientsOf(first);
    await until(async () => (await index.getBlocks({ ids })).blocks.length === ids.length);
  });

  it("is not used before it responds", async () => {
    let isOut = true;
    const plan = () => (isOut ? { error: new UnavailableError("the bucket is down") } : {});
    const objectStore = new FaultyObjectStore(bucket, { clock: systemClock, plan });
    await using metastore = await startMetastore("a", { objectStore });
    expect(metastore.readinessProblem()).toContain("the bucket is down");
    const { index } = clientsOf(metastore);
    await expect(index.addBlocks({ packedBlocks: [packedBlock(ids[0]!)] })).rejects.toThrow(
      "the bucket is down",
    );
    isOut = false;
    await until(async () => metastore.readinessProblem() === undefined);
    expect(await index.addBlocks({ packedBlocks: [packedBlock(ids[0]!)] })).toMatchObject({ rejections: [] });
  });
});

describe("a metastore whose bucket belongs to another one", () => {
  it("registers, returns and removes nothing, and revokes jobs", async () => {
    await (await startMetastore("a"))[Symbol.asyncDispose]();
    await putObjects(bucket, objects);
    const [letter] = objects;
    await bucket.put(deadLetterKey(letter!.meta), encodeBlockMeta(letter!.meta), {}, signal);
    const before = await keysOf(bucket);
    const deleted: string[] = [];
    let looks = 0;
    const plan = ({ name, key }: { name: string; key: string }) => {
      if (name === "delete") deleted.push(key);
      if (key === METASTORE_OWNER_KEY) looks++;
      return {};
    };
    await using second = await startMetastore("b", {
      objectStore: new FaultyObjectStore(bucket, { clock: systemClock, plan }),
      deadLetterIntervalMs: 1,
      cleanupIntervalMs: 1,
      orphanSweepIntervalMs: 1,
      orphanGraceMs: 1,
      orphanIncludesOld: true,
    });
    const { index, query, deletions, compaction } = clientsOf(second);
    const everything = { tenants: ["acme"], startTimeMs: 0n, endTimeMs: BigInt(2 * START_MS) };
    await expect(index.addBlocks({ packedBlocks: [packedBlock(ids[0]!)] })).rejects.toThrow(NOT_OWNER);
    await expect(index.getBlocks({ ids })).rejects.toThrow(NOT_OWNER);
    await expect(query.queryMetadata(everything)).rejects.toThrow(NOT_OWNER);
    await expect(deletions.requestDeletion({ tenant: "acme" })).rejects.toThrow(NOT_OWNER);
    const claim = { job: 1n, token: 1n };
    const order = await compaction.pollJobs({
      worker: "w",
      jobCapacity: 9,
      held: [claim],
      reports: [{ claim, outcome: { case: "returned", value: {} } }],
    });
    expect(order).toMatchObject({
      compactions: [],
      deletions: [],
      revoked: [claim],
      rejections: [{ claim }],
    });
    // Every background loop checks who owns the bucket before it does anything. Waiting for many of
    // these checks therefore gives the loops plenty of chances to run.
    await until(async () => looks > 50);
    expect(deleted).toEqual([]);
    expect(await keysOf(bucket)).toEqual(before);
  });

  it("does not take the bucket from an owner that is running", async () => {
    await using owner = await startMetastore("a");
    const record = await bucket.get(METASTORE_OWNER_KEY, signal);
    await using next = await startMetastore("b", { takeoverWaitMs: 600_000 });
    await expect(requestRebuild(clientsOf(next).index)).rejects.toThrow(/still running.* host=/u);
    expect(next.readinessProblem()).toBeDefined();
    expect(owner.readinessProblem()).toBeUndefined();
    expect(await bucket.get(METASTORE_OWNER_KEY, signal)).toEqual(record);
  });

  it("takes the bucket from an owner that does not respond, which then stops using it", async () => {
    const plan = ({ key }: { key: string }) =>
      key === METASTORE_LIVENESS_PROBE_KEY ? { error: new UnavailableError("cut off") } : {};
    const objectStore = new FaultyObjectStore(bucket, { clock: systemClock, plan });
    await using former = await startMetastore("a", { objectStore });
    await using next = await startMetastore("b");
    const { index } = clientsOf(next);
    expect(await requestRebuild(index)).toMatchObject({ tookOver: true });
    expect(await requestRebuild(index)).toMatchObject({ tookOver: false });
    expect(next.readinessProblem()).toBeUndefined();
    await until(async () => former.readinessProblem() !== undefined);
    await expect(clientsOf(former).index.addBlocks({ packedBlocks: [packedBlock(ids[0]!)] })).rejects.toThrow(
      NOT_OWNER,
    );
  });
});
