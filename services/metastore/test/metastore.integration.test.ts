import { mkdtemp, readdir, rm, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient, type Transport } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { blockMetaFromWire, encodeBlockMeta } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { blockObjectKey, deadLetterKey } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import {
  CompactionAdminService,
  IndexService,
  MatchType,
  MetadataQueryService,
  TenantService,
} from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom, systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { MetastoreService, metastoreSettings, type MetastoreSettings } from "../src/index.ts";
import {
  clockOfBlocks,
  block,
  CPU,
  dataset,
  labelsOf,
  MEMORY,
  START_MS,
  ulidAt,
  packedBlock,
} from "./support/blocks.ts";
import { STATE_VERSION } from "../src/state/command-codec.ts";

const random = seededRandom(1);
const ids = Array.from({ length: 4 }, (_, i) => ulidAt(START_MS + i, random));
const [first = "", second = ""] = ids;
const never = new AbortController().signal;
const everything = { startTimeMs: 0n, endTimeMs: BigInt(START_MS * 2) };

let directory: string;
let objectStore: MemoryObjectStore;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "metastore-"));
  objectStore = new MemoryObjectStore({ clock: systemClock });
});
afterEach(() => rm(directory, { recursive: true }));

async function startMetastore(
  settings: Partial<MetastoreSettings> = {},
  registry = new MetricRegistry(),
): Promise<MetastoreService> {
  const metastore = new MetastoreService(
    {
      ...defaultsOf(metastoreSettings),
      raftDir: join(directory, "raft"),
      snapshotsDir: join(directory, "raft"),
      ...settings,
    },
    {
      objectStore,
      clock: clockOfBlocks,
      random: systemRandom,
      registry,
      requestMetrics: requestMetrics(new MetricRegistry()),
      logger: noopLogger,
      retentionMsOf: () => 0,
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

function transportOf(metastore: MetastoreService): Transport {
  return inProcessTransport(metastore.services, []);
}

describe("a single metastore node", () => {
  it("leads at once, and returns registered blocks", async () => {
    await using metastore = await startMetastore();
    expect(metastore.readinessProblem()).toBeUndefined();
    const index = createClient(IndexService, transportOf(metastore));
    const added = await index.addBlocks({
      packedBlocks: [packedBlock(first), packedBlock(second)],
    });
    expect(added).toMatchObject({ rejections: [], blockFormat: 6 });
    const { blocks } = await index.getBlocks({ ids });
    expect(blocks.map(blockMetaFromWire)).toEqual([block(first), block(second)]);
  });

  it("keeps its snapshots with its log by default, apart from those of other metastores", async () => {
    const { snapshotsDir } = defaultsOf(metastoreSettings);
    for (const name of ["a", "b"]) {
      const raftDir = join(directory, name);
      await using _ = await startMetastore({ raftDir, snapshotsDir });
      expect(await readdir(raftDir)).toContain("snapshots");
    }
  });

  it("counts applied commands by name", async () => {
    const registry = new MetricRegistry();
    await using metastore = await startMetastore({}, registry);
    const transport = transportOf(metastore);
    await createClient(IndexService, transport).addBlocks({ packedBlocks: [packedBlock(first)] });
    await createClient(CompactionAdminService, transport).releaseBlocks({ blocks: [first] });
    const { body: text } = await registry.expose();
    for (const command of ["add_blocks", "record_decisions"]) {
      expect(text).toContain(`fsm_apply_command_duration_seconds_count{command="${command}"} 1`);
    }
  });

  it("reports on compaction, and releases quarantined blocks", async () => {
    await using metastore = await startMetastore();
    const transport = transportOf(metastore);
    const admin = createClient(CompactionAdminService, transport);
    await createClient(IndexService, transport).addBlocks({ packedBlocks: [packedBlock(first)] });
    expect(await admin.getCompactionReport({})).toMatchObject({
      levels: [{ level: 0, blockCount: 1, waitingBlockCount: 1, oldestWaitingMs: 0n }],
      jobCount: 0,
      tenants: [{ tenant: "acme", blockCount: 1, retentionMs: 0n, expiryBeginsMs: 0n }],
      tenantCount: 1,
    });
    expect(await admin.releaseBlocks({})).toMatchObject({ releasedCount: 0 });
    await expect(admin.releaseBlocks({ discard: true })).rejects.toThrow("name the blocks to discard");
    await expect(admin.releaseBlocks({ blocks: ["no-id"] })).rejects.toThrow("blocks: not a block id: no-id");
  });

  it("does not acknowledge a registration in which it finds no blocks", async () => {
    await using metastore = await startMetastore();
    await expect(createClient(IndexService, transportOf(metastore)).addBlocks({})).rejects.toThrow(
      "packed_blocks must not be empty",
    );
  });

  it("replaces a version mark that a crash has left empty", async () => {
    await (await startMetastore())[Symbol.asyncDispose]();
    const mark = join(directory, "raft", "state-version");
    await writeFile(mark, "");
    await using _ = await startMetastore();
    expect(await readFile(mark, "utf8")).toBe(`${STATE_VERSION}\n`);
  });

  it("names rejected blocks, and registers the others", async () => {
    await using metastore = await startMetastore();
    const index = createClient(IndexService, transportOf(metastore));
    const packedBlocks = [packedBlock(first), packedBlock("not-a-ulid"), packedBlock(second, { shard: 0 })];
    const { rejections } = await index.addBlocks({ packedBlocks });
    expect(rejections.map(({ block, reason }) => ({ block, reason }))).toEqual([
      { block: "not-a-ulid", reason: "the id is not a ulid" },
      { block: second, reason: "the shard is out of range" },
    ]);
    expect((await index.getBlocks({ ids })).blocks.map(({ id }) => id)).toEqual([first]);
  });

  it("evaluates queries by tenant, time and matchers", async () => {
    await using metastore = await startMetastore();
    const datasets = [
      dataset({ service: "shop", labelSets: [labelsOf("shop", CPU), labelsOf("shop", MEMORY)] }),
      dataset({ service: "cart", offset: 400 }),
      dataset({ tenant: "other", offset: 800 }),
    ];
    const transport = transportOf(metastore);
    await createClient(IndexService, transport).addBlocks({
      packedBlocks: [packedBlock(first, { datasets })],
    });
    const query = createClient(MetadataQueryService, transport);
    const matchers = [{ name: "__profile_type__", value: "memory.*", type: MatchType.REGEX }];
    const { blocks } = await query.queryMetadata({ tenants: ["acme"], ...everything, matchers });
    expect(blocks.map(blockMetaFromWire)).toEqual([block(first, { datasets: [dataset({ labelSets: [] })] })]);
    expect(blocks[0]?.stringTable).not.toContain("cart");
    const labels = await query.queryMetadataLabels({
      tenants: ["acme"],
      ...everything,
      labelNames: ["service_name"],
    });
    expect(labels.labelSets.map(({ labels }) => labels.map(({ value }) => value).join()).sort()).toEqual([
      "cart",
      "shop",
    ]);
  });

  it("knows the tenants and the size of their data", async () => {
    await using metastore = await startMetastore();
    const transport = transportOf(metastore);
    const datasets = [dataset(), dataset({ tenant: "other", offset: 400, sizeBytes: 800 })];
    await createClient(IndexService, transport).addBlocks({
      packedBlocks: [packedBlock(first, { datasets })],
    });
    const tenants = createClient(TenantService, transport);
    expect((await tenants.getTenants({})).tenants).toEqual(["acme", "other"]);
    expect(await tenants.getTenant({ tenant: "other" })).toMatchObject({
      dataIngested: true,
      oldestProfileTimeMs: BigInt(START_MS),
      newestProfileTimeMs: BigInt(START_MS + 1_000),
      sizeBytes: 800n,
      blockCount: 1n,
    });
    expect(await tenants.getTenant({ tenant: "nobody" })).toMatchObject({
      dataIngested: false,
      blockCount: 0n,
    });
  });

  it("has the same state after a restart", async () => {
    {
      await using metastore = await startMetastore();
      await createClient(IndexService, transportOf(metastore)).addBlocks({
        packedBlocks: [packedBlock(first)],
      });
    }
    await using again = await startMetastore();
    const { blocks } = await createClient(IndexService, transportOf(again)).getBlocks({ ids: [first] });
    expect(blocks.map(blockMetaFromWire)).toEqual([block(first)]);
  });

  it("rejects the files of a node with another name: it is up, but not ready, and says why", async () => {
    await (await startMetastore())[Symbol.asyncDispose]();
    await using metastore = await startMetastore({ serverId: "another" });
    expect(metastore.readinessProblem()).toContain("IDENTITY_DIFFERS");
    const index = createClient(IndexService, transportOf(metastore));
    await expect(index.addBlocks({ packedBlocks: [packedBlock(first)] })).rejects.toThrow("IDENTITY_DIFFERS");
  });

  it("registers the blocks of dead letters, and removes the letters", async () => {
    const key = deadLetterKey(block(first));
    await objectStore.put(key, encodeBlockMeta(block(first)), {}, never);
    const removed = new Promise<void>((resolve) => {
      const remove = objectStore.delete.bind(objectStore);
      objectStore.delete = async (...args) => {
        await remove(...args);
        resolve();
      };
    });
    await using metastore = await startMetastore();
    await removed;
    const { blocks } = await createClient(IndexService, transportOf(metastore)).getBlocks({ ids });
    expect(blocks.map(({ id }) => id)).toEqual([first]);
    await expect(objectStore.head(key, never)).rejects.toThrow("not found");
  });

  it("looks up old blocks in the bucket", async () => {
    await using metastore = await startMetastore();
    const index = createClient(IndexService, transportOf(metastore));
    const old = ulidAt(START_MS - 2 * 3_600_000, random);
    const packedBlocks = [packedBlock(old)];
    expect((await index.addBlocks({ packedBlocks })).rejections).toMatchObject([
      { reason: expect.stringMatching(/^the object does not exist/u) },
    ]);
    await objectStore.put(blockObjectKey(block(old)), new Uint8Array(1), {}, never);
    expect((await index.addBlocks({ packedBlocks })).rejections).toEqual([]);
    expect((await index.getBlocks({ ids: [old] })).blocks).toHaveLength(1);
  });
});
