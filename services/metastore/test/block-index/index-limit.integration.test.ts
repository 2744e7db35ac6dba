import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { packBlockMeta } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { blockObjectKey } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { scaleLimits, seededRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { MetastoreService, metastoreSettings } from "../../src/index.ts";
import { blockObject, putObjects } from "../support/block-objects.ts";
import { clockOfBlocks as clock, packedBlock, START_MS, ulidAt } from "../support/blocks.ts";
import { fleetBlocks } from "../support/fleet.ts";
import { until } from "../support/metastore-group.ts";
import { requestRebuild } from "../support/rebuild-request.ts";

/** They make an index of 11 MB, and a log that is larger than the cache of a small process. */
const BLOCKS = [...fleetBlocks({ services: 500, days: 30, blocksPerDay: 4 })];
const PACKED = BLOCKS.map(packBlockMeta);
const SNAPSHOT_WHEN_FULL = {
  snapshotThresholdEntries: PACKED.length,
  snapshotIntervalMs: 10,
  snapshotRateLimitMb: 0,
};
const { signal } = new AbortController();
const random = seededRandom(1);

let raftDir: string;
let objectStore: MemoryObjectStore;
beforeEach(async () => {
  raftDir = await mkdtemp(join(tmpdir(), "metastore-"));
  objectStore = new MemoryObjectStore({ clock });
  scaleLimits(0);
});
afterEach(async () => {
  scaleLimits(Infinity);
  await rm(raftDir, { recursive: true });
});

async function start({ limitMb = Infinity, hasSnapshot = false }) {
  let fatalProblem: string | undefined;
  const metastore = new MetastoreService(
    { ...defaultsOf(metastoreSettings), raftDir, ...(hasSnapshot && SNAPSHOT_WHEN_FULL) },
    {
      memoryBytes: 3 * limitMb * 1e6,
      objectStore,
      clock,
      random,
      registry: new MetricRegistry(),
      requestMetrics: requestMetrics(new MetricRegistry()),
      logger: noopLogger,
      retentionMsOf: () => 0,
      downsamplingAgesMsOf: () => ({}),
      overriddenTenants: () => [],
      onFatal: (problem) => (fatalProblem = problem),
    },
  );
  await metastore.start().catch((error: unknown) => (fatalProblem = String(error)));
  const index = createClient(IndexService, inProcessTransport(metastore.services, []));
  const isInSnapshot = (): boolean => (metastore.status()?.snapshotIndex ?? 0) > PACKED.length;
  return {
    index,
    fatalProblem,
    hasSnapshot: isInSnapshot(),
    async fill() {
      for (const [at, packed] of PACKED.entries()) {
        await objectStore.put(blockObjectKey(BLOCKS[at]!), new Uint8Array(1), {}, signal);
        await index.addBlocks({ packedBlocks: [packed] });
      }
      if (hasSnapshot) await until(async () => isInSnapshot());
    },
    push: async () =>
      (await index.addBlocks({ packedBlocks: [packedBlock(ulidAt(START_MS, random))] })).rejections,
    hasFirstAndLast: async () =>
      (await index.getBlocks({ ids: [BLOCKS[0]!.id, BLOCKS.at(-1)!.id] })).blocks.length === 2,
    [Symbol.asyncDispose]: () => metastore[Symbol.asyncDispose](),
  };
}

describe("the limit of the index", () => {
  it("rejects new segments with a remedy, but neither reads nor the blocks of a rebuild", async () => {
    await using node = await start({ limitMb: 10 });
    expect(await node.push()).toEqual([]);
    await node.fill();
    expect(await node.push()).toMatchObject([
      { reason: expect.stringMatching(/index is full.*-memory-limit/) },
    ]);
    const found = blockObject(ulidAt(START_MS, random), { shard: 2 });
    await putObjects(objectStore, [found]);
    await requestRebuild(node.index);
    expect((await node.index.getBlocks({ ids: [BLOCKS[0]!.id, found.meta.id] })).blocks).toHaveLength(2);
  }, 60_000);

  it.each([
    { source: "log", hasSnapshot: false },
    { source: "snapshot", hasSnapshot: true },
  ])(
    "stops a node whose $source does not fit, until it gets more memory",
    async ({ hasSnapshot }) => {
      {
        await using first = await start({ hasSnapshot });
        await first.fill();
      }
      {
        await using small = await start({ limitMb: 2 });
        expect(small.fatalProblem).toMatch(/index does not fit.*-memory-limit/);
      }
      await using large = await start({ limitMb: 20 });
      expect(large).toMatchObject({ fatalProblem: undefined, hasSnapshot });
      expect(await large.hasFirstAndLast()).toBe(true);
      expect(await large.push()).toEqual([]);
    },
    60_000,
  );
});
