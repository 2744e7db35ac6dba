import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient, type Transport } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { blockMetaFromWire, packBlockMeta } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { compareLabels } from "@hearth/labels";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import {
  CompactionAdminService,
  IndexService,
  MetadataQueryService,
  TenantService,
} from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom, systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import {
  defaultRebuildSettings,
  MetastoreService,
  metastoreSettings,
  rebuildIndex,
} from "../../../src/index.ts";
import { blockObject, putObjects, type BlockObject } from "../../support/block-objects.ts";
import { clockOfBlocks, dataset, START_MS, ulidAt } from "../../support/blocks.ts";
import { mergedBlocks } from "../../support/merged-blocks.ts";
import { isRebuilt, summaryText } from "../../../src/recovery/rebuild/progress.ts";

const TENANTS = ["acme", "other"];
const { signal } = new AbortController();

let directory: string;
let bucket: MemoryObjectStore;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "rebuild-"));
  bucket = new MemoryObjectStore({ clock: systemClock });
});
afterEach(() => rm(directory, { recursive: true }));

async function startMetastore(folder: string): Promise<MetastoreService> {
  const dir = join(directory, folder);
  const registry = new MetricRegistry();
  const metastore = new MetastoreService(
    { ...defaultsOf(metastoreSettings), raftDir: dir, snapshotsDir: dir, takeoverWaitMs: 0 },
    {
      objectStore: bucket,
      clock: clockOfBlocks,
      random: systemRandom,
      registry,
      requestMetrics: requestMetrics(registry),
      logger: noopLogger,
      retentionMsOf: () => 0,
      tierAgesMsOf: () => ({}),
      overriddenTenants: () => [],
      onFatal: (problem) => {
        throw new Error(problem);
      },
    },
  );
  await metastore.start();
  return metastore;
}

function population(): BlockObject[] {
  const random = seededRandom(1);
  return Array.from({ length: 200 }, (_, at) => {
    const id = ulidAt(START_MS + at * 600_000, random);
    const shard = 1 + (at % 5);
    if (at % 5 === 4) return blockObject(id, { shard, tenant: "acme", level: 1 });
    const datasets = TENANTS.map((tenant, i) => dataset({ tenant, offset: i * 400 }));
    return blockObject(id, { shard, datasets: datasets.slice(at % 2) });
  });
}

/**
 * Collects the metastore's query responses so that two metastores can be compared. Each tenant's
 * last ingest time is left out of the comparison.
 */
async function answersOf(transport: Transport, ids: readonly string[]) {
  const query = { tenants: TENANTS, startTimeMs: 0n, endTimeMs: BigInt(START_MS * 2) };
  const { blocks } = await createClient(IndexService, transport).getBlocks({ ids: [...ids] });
  const metadata = createClient(MetadataQueryService, transport);
  const tenants = createClient(TenantService, transport);
  const found = await metadata.queryMetadata(query);
  return {
    blocks: blocks.map(blockMetaFromWire),
    found: found.blocks.map(blockMetaFromWire),
    labels: (await metadata.queryMetadataLabels(query)).labelSets
      .map(({ labels }) => labels)
      .sort(compareLabels),
    tenants: (await tenants.getTenants({})).tenants,
    stats: await Promise.all(
      TENANTS.map(async (tenant) => ({ ...(await tenants.getTenant({ tenant })), lastIngestTimeMs: 0n })),
    ),
  };
}

describe("a metastore whose index was rebuilt from the bucket", () => {
  it("behaves like the original", async () => {
    const objects = population();
    const ids = objects.map(({ meta }) => meta.id);
    await using written = await startMetastore("written");
    await putObjects(bucket, objects);
    const writers = inProcessTransport(written.services, []);
    for (const { meta } of objects.toReversed()) {
      await createClient(IndexService, writers).addBlocks({ packedBlocks: [packBlockMeta(meta)] });
    }
    const expected = await answersOf(writers, ids);
    await written[Symbol.asyncDispose]();
    await using rebuilt = await startMetastore("rebuilt");
    const transport = inProcessTransport(rebuilt.services, []);
    const index = createClient(IndexService, transport);
    expect(await index.takeOverBucket({})).toMatchObject({ wasForeign: true });
    await rebuildIndex(
      {
        objectStore: bucket,
        index: { addBlocks: (request, signal) => index.addBlocks(request, { signal }) },
        clock: systemClock,
        random: systemRandom,
        observer: { onRefusal() {}, onDoubt() {}, onProgress() {} },
      },
      defaultRebuildSettings,
      signal,
    );
    const answers = await answersOf(transport, ids);
    expect(answers.blocks).toHaveLength(200);
    expect(answers.found).toHaveLength(200);
    expect(answers).toEqual(expected);
  });
});

describe("a rebuild of an index that is older or newer than the bucket", () => {
  // Use segments that belong to a single shard but span several partitions of the index.
  const segments = population().filter(({ meta }) => meta.shard === 1);
  const [sources, untouched] = [segments.slice(0, -2), segments.slice(-2)];
  const outputs = mergedBlocks(
    sources.map(({ meta }) => meta),
    seededRandom(2),
  ).map((meta) => blockObject(meta.id, meta));
  const idsOf = (objects: readonly BlockObject[]): string[] => objects.map(({ meta }) => meta.id);
  const wireOf = (objects: readonly BlockObject[]) => ({
    packedBlocks: objects.map(({ meta }) => packBlockMeta(meta)),
  });

  async function outdatedIndex(metastore: MetastoreService) {
    const transport = inProcessTransport(metastore.services, []);
    const restored = {
      ...createClient(IndexService, transport),
      ...createClient(CompactionAdminService, transport),
    };
    await putObjects(bucket, [...segments, ...outputs]);
    await restored.addBlocks(wireOf(segments));
    return restored;
  }

  /**
   * Runs a rebuild against the restored index, and returns its summary and the IDs of all blocks
   * in the resulting index.
   */
  async function rebuild(
    restored: Awaited<ReturnType<typeof outdatedIndex>>,
    objectStore = bucket,
    removesMissing = true,
  ) {
    const summary = await rebuildIndex(
      {
        objectStore,
        pruning: restored,
        index: { addBlocks: (request) => restored.addBlocks(request) },
        clock: systemClock,
        random: systemRandom,
        observer: { onRefusal() {}, onDoubt() {}, onProgress() {} },
      },
      { ...defaultRebuildSettings, removesMissing },
      signal,
    );
    const { blocks } = await restored.getBlocks({ ids: idsOf([...segments, ...outputs]) });
    return { summary, ids: blocks.map(({ id }) => id) };
  }

  it.each([0, 20, sources.length])("replaces the sources, of which %i have been removed", async (count) => {
    await using metastore = await startMetastore("restored");
    const restored = await outdatedIndex(metastore);
    for (const { key } of sources.slice(0, count)) await bucket.delete(key, signal);
    expect((await rebuild(restored)).ids).toEqual(idsOf([...untouched, ...outputs]));
  });

  it("never leaves sources beside their outputs, even if it is told to keep missing blocks", async () => {
    await using metastore = await startMetastore("restored");
    const restored = await outdatedIndex(metastore);
    await bucket.delete(untouched[0]!.key, signal);
    expect((await rebuild(restored, bucket, false)).ids).toEqual(idsOf([...untouched, ...outputs]));
  });

  it("keeps the sources if the index has given up their outputs", async () => {
    await using metastore = await startMetastore("restored");
    const restored = await outdatedIndex(metastore);
    await restored.addBlocks(wireOf(outputs));
    await restored.releaseBlocks({ blocks: idsOf(outputs), giveUp: true });
    expect((await rebuild(restored)).ids).toEqual(idsOf(segments));
  });

  const lose = ({ key }: BlockObject) => bucket.delete(key, signal);
  it.each([
    {
      name: "leaves compacted sources out while their outputs are whole",
      harm: async () => {},
      want: [...untouched, ...outputs],
      isOk: true,
      text: "The index is rebuilt",
    },
    {
      name: "revives the sources of missing outputs, and drops those",
      harm: lose,
      want: segments,
      isOk: true,
      text: "Dropped: 2.",
    },
    {
      name: "revives nothing, and fails, if it has to keep missing blocks",
      harm: lose,
      removesMissing: false,
      want: [...untouched, ...outputs],
      isOk: false,
      text: "Missing: 2.",
    },
    {
      name: "revives the sources of damaged outputs, and fails",
      harm: ({ key, bytes }: BlockObject) => putObjects(bucket, [{ key, bytes: bytes.subarray(0, -1) }]),
      want: [...segments, ...outputs],
      isOk: false,
      text: "2 damaged",
    },
  ])("$name", async ({ harm, removesMissing = true, want, isOk, text }) => {
    await using metastore = await startMetastore("restored");
    const restored = await outdatedIndex(metastore);
    // The first rebuild gives the sources tombstones, as a merge would.
    expect((await rebuild(restored)).summary.outdatedCount).toBe(sources.length);
    for (const output of outputs) await harm(output);
    const { ids, summary } = await rebuild(restored, bucket, removesMissing);
    expect([ids, isRebuilt(summary)]).toEqual([idsOf(want), isOk]);
    expect(summaryText(summary)).toContain(text);
  });

  it("does not count a block that was given up as registered", async () => {
    await using metastore = await startMetastore("restored");
    const restored = await outdatedIndex(metastore);
    await restored.releaseBlocks({ blocks: idsOf(untouched), giveUp: true });
    expect((await rebuild(restored)).summary).toMatchObject({
      discardedCount: untouched.length,
      counts: { registered: outputs.length },
    });
  });

  it("removes nothing if it is pointed at another bucket", async () => {
    await using metastore = await startMetastore("restored");
    const restored = await outdatedIndex(metastore);
    expect((await rebuild(restored, new MemoryObjectStore({ clock: systemClock }))).ids).toEqual(
      idsOf(segments),
    );
  });
});
