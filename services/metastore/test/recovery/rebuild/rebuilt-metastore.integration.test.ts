import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient, type Transport } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { blockMetaFromWire, packBlockMeta, kindOfLevel } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { compareLabels } from "@hearth/labels";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { IndexService, MetadataQueryService, TenantService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom, systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { MetastoreService, metastoreSettings } from "../../../src/index.ts";
import { blockObject, putObjects, type BlockObject } from "../../support/block-objects.ts";
import { clockOfBlocks, dataset, START_MS, ulidAt } from "../../support/blocks.ts";
import { requestRebuild } from "../../support/rebuild-request.ts";

const TENANTS = ["acme", "other"];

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

function population(): BlockObject[] {
  const random = seededRandom(1);
  return Array.from({ length: 200 }, (_, at) => {
    const id = ulidAt(START_MS + at * 600_000, random);
    const shard = 1 + (at % 5);
    if (at % 5 === 4) return blockObject(id, { shard, tenant: "acme", kind: kindOfLevel(1) });
    const datasets = TENANTS.map((tenant, i) => dataset({ tenant, offset: i * 400 }));
    return blockObject(id, { shard, datasets: datasets.slice(at % 2) });
  });
}

/**
 * Collects the metastore's query responses so that two metastores can be compared. Each tenant's
 * last ingest time is left out of the comparison.
 */
async function resultsOf(transport: Transport, ids: readonly string[]) {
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
    const expected = await resultsOf(writers, ids);
    await written[Symbol.asyncDispose]();
    await using rebuilt = await startMetastore("rebuilt");
    const transport = inProcessTransport(rebuilt.services, []);
    const index = createClient(IndexService, transport);
    expect(await requestRebuild(index)).toMatchObject({ tookOver: true, blockCount: 200, added: 200 });
    const results = await resultsOf(transport, ids);
    expect(results.blocks).toHaveLength(200);
    expect(results.found).toHaveLength(200);
    expect(results).toEqual(expected);
  });
});
