import { cp, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";
import { packBlockMeta, encodeBlockMeta, kindOfLevel } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import {
  deadLetterKey,
  deletionRecordKey,
  METASTORE_DELETIONS_PREFIX,
  ObjectUnreadableError,
  type ObjectStore,
} from "@hearth/object-store";
import { FaultyObjectStore, MemoryObjectStore } from "@hearth/object-store/testing";
import {
  CompactionService,
  DataDeletionService,
  IndexService,
  MetadataQueryService,
  TenantService,
} from "@hearth/proto/hearth/metastore/v1";
import { mergedLineage } from "@hearth/block/testing";
import { inProcessTransport } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import type { MetastoreSettings } from "../../../src/index.ts";
import { blockObject, putObjects, type BlockObject } from "../../support/block-objects.ts";
import { clockOfBlocks, dataset, START_MS, ulidAt } from "../../support/blocks.ts";
import { mergedBlocks } from "../../support/merged-blocks.ts";
import { freePorts } from "@hearth/testing";
import { startMember, until, type GroupMember } from "../../support/metastore-group.ts";
import { requestRebuild } from "../../support/rebuild-request.ts";

const { signal } = new AbortController();
const random = seededRandom(1);
const TIMEOUT_MS = 120_000;
const datasets = [dataset({ tenant: "acme", minTimeMs: START_MS - 2_000, maxTimeMs: START_MS - 1_000 })];
const segments = [0, 1].map((i) => blockObject(ulidAt(START_MS + i, random), { shard: 1, datasets }));
const [early, late] = segments as [BlockObject, BlockObject];
const lineage = mergedLineage([early.meta, late.meta], 1);
const outputs = mergedBlocks([early.meta, late.meta], random).map((meta) =>
  blockObject(meta.id, { ...meta, origin: { ...meta.origin!, lineage } }),
);
const idsOf = (objects: readonly BlockObject[]): string[] => objects.map(({ meta }) => meta.id);
const EVERYTHING = { tenants: ["acme"], startTimeMs: 0n, endTimeMs: BigInt(2 * START_MS) };
const WARNING = { incompleteness: { isError: false } };

let folder: string;
let bucket: ObjectStore;
/** The bucket fails every operation on a key that starts with this prefix. */
let failing: string | undefined;
let running: AsyncDisposableStack;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "catch-up-"));
  failing = undefined;
  const plan = ({ key }: { key: string }) =>
    failing !== undefined && key.startsWith(failing) ? { error: new UnavailableError("bucket is down") } : {};
  const clock = clockOfBlocks;
  bucket = new FaultyObjectStore(new MemoryObjectStore({ clock }), { clock, plan });
  running = new AsyncDisposableStack();
});
afterEach(async () => {
  await running.disposeAsync();
  await rm(folder, { recursive: true });
});

/** Stops the nodes that are running, and starts others in the given directory. */
async function restart(dir: string, more: Partial<MetastoreSettings> = {}, names = ["localhost:9099"]) {
  await running.disposeAsync();
  running = new AsyncDisposableStack();
  const start = (name: string, at: number) =>
    startMember(join(folder, dir, String(at)), { name, names, more, bucket }, running);
  const nodes = (await Promise.all(names.map(start))).map(clientsOf);
  return { ...nodes[0]!, nodes };
}

function clientsOf(member: GroupMember) {
  const transport = inProcessTransport(member.metastore.services, []);
  return {
    ...member,
    index: createClient(IndexService, transport),
    query: createClient(MetadataQueryService, transport),
    deletions: createClient(DataDeletionService, transport),
    tenants: createClient(TenantService, transport),
    compaction: createClient(CompactionService, transport),
  };
}

type Node = ReturnType<typeof clientsOf>;

const copy = (from: string, to: string) => cp(join(folder, from), join(folder, to), { recursive: true });

async function store(nodes: readonly Node[], object: BlockObject): Promise<void> {
  await putObjects(bucket, [object]);
  const add = ({ index }: Node) => index.addBlocks({ packedBlocks: [packBlockMeta(object.meta)] });
  await until(() => Promise.any(nodes.map(add)).then(Boolean, () => false));
}

/** Returns the blocks in the first response that carries no warning. */
async function firstFullResponse({ query }: Node): Promise<string[]> {
  let ids: string[] = [];
  await until(async () => {
    const response = await query.queryMetadata(EVERYTHING).catch(() => undefined);
    ids = response?.blocks.map(({ id }) => id) ?? [];
    return response !== undefined && !response.incompleteness;
  });
  return ids;
}

async function keysBelow(prefix: string): Promise<string[]> {
  const keys: string[] = [];
  for await (const entry of bucket.list(prefix, {}, signal))
    if (entry.type === "object") keys.push(entry.key);
  return keys;
}

describe("an older copy of a metastore's disk", () => {
  it.each([
    { name: "newer segments", compacted: [], removed: [], want: segments },
    { name: "segments that were compacted", compacted: outputs, removed: [], want: outputs },
    {
      name: "segments that were compacted and removed",
      compacted: outputs,
      removed: segments,
      want: outputs,
    },
  ])("finds $name, and counts nothing twice", async ({ compacted, removed, want }) => {
    const { nodes } = await restart("disk");
    await store(nodes, early);
    await copy("disk", "copy");
    await store(nodes, late);
    await putObjects(bucket, compacted);
    for (const { key } of removed) await bucket.delete(key, signal);
    expect(await firstFullResponse(await restart("copy"))).toEqual(idsOf(want));
    expect(await firstFullResponse(await restart("copy"))).toEqual(idsOf(want));
  });

  it.each([
    { name: "alone", compacted: [], want: [early] },
    { name: "in a rebuild", compacted: [late, ...outputs], want: outputs },
  ])(
    "has an unknown derived block removed, and takes it for nothing else: $name",
    async ({ compacted, want }) => {
      await store((await restart("disk")).nodes, early);
      const rollup = blockObject(ulidAt(START_MS, random), {
        shard: 1,
        tenant: "acme",
        kind: kindOfLevel(8),
        datasets,
      });
      await putObjects(bucket, [rollup, ...compacted]);
      const node = await restart("disk", { cleanupDelayMs: 0 });
      expect(await firstFullResponse(node)).toEqual(idsOf(want));
      const { deletions } = await node.compaction.pollJobs({ worker: "w", jobCapacity: 10 });
      expect(deletions.flatMap(({ objects }) => objects.map(({ block }) => block))).toContain(rollup.meta.id);
    },
  );

  it("finds newer segments although its mark is from a clock that was ahead", async () => {
    await store((await restart("disk")).nodes, early);
    await running.disposeAsync();
    await writeFile(join(folder, "disk", "0", "complete-until"), `${2 * START_MS}\n`, { flag: "r+" });
    await putObjects(bucket, [late]);
    expect(await firstFullResponse(await restart("disk"))).toEqual(idsOf(segments));
  });

  it("warns for as long as the bucket has a recent block of a newer format", async () => {
    await store((await restart("disk")).nodes, early);
    await putObjects(bucket, [blockObject(late.meta.id, { ...late.meta, formatVersion: 7 })]);
    const node = await restart("disk");
    expect(await node.query.queryMetadata(EVERYTHING)).toMatchObject(WARNING);
    await putObjects(bucket, [late]);
    expect(await firstFullResponse(node)).toEqual(idsOf(segments));
  });

  it(
    "warns until it has caught up, also if it is restarted before that",
    async () => {
      const { nodes } = await restart("disk");
      await store(nodes, early);
      await copy("disk", "copy");
      await store(nodes, late);
      failing = late.key;
      const { query } = await restart("copy");
      const responses = await Promise.all([
        query.queryMetadata(EVERYTHING),
        query.queryMetadataLabels(EVERYTHING),
      ]);
      expect(responses).toMatchObject([WARNING, WARNING]);
      await running.disposeAsync();
      failing = undefined;
      expect(await firstFullResponse(await restart("copy"))).toEqual(idsOf(segments));
    },
    TIMEOUT_MS,
  );

  it(
    "of three nodes gives no complete result without newer segments and dead letters",
    async () => {
      const names = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
      const { nodes } = await restart("disks", {}, names);
      await Promise.all(nodes.map(firstFullResponse));
      await store(nodes, early);
      await running.disposeAsync();
      await copy("disks", "copies");
      const letter = blockObject(ulidAt(START_MS + 2, random), { shard: 1, datasets });
      await putObjects(bucket, [late]);
      // Without its object, the block can be found only through its letter.
      await bucket.put(deadLetterKey(letter.meta), encodeBlockMeta(letter.meta), {}, signal);
      const restored = await restart("copies", { deadLetterIntervalMs: 3_600_000 }, names);
      const want = idsOf([early, late, letter]);
      expect(await Promise.all(restored.nodes.map(firstFullResponse))).toEqual([want, want, want]);
    },
    TIMEOUT_MS,
  );
});

describe("an acknowledged deletion", () => {
  const requests = {
    profiles: ({ deletions }: Node) =>
      deletions.requestDeletion({
        tenant: "acme",
        reason: "asked",
        matchers: [{ name: "service_name", value: "x", type: 1 }],
      }),
    tenant: ({ tenants }: Node) => tenants.deleteTenant({ tenant: "acme", reason: "left" }),
  };
  const losses = {
    "an older copy of the disk": () => restart("copy"),
    async "a rebuild"() {
      const node = await restart("new");
      await requestRebuild(node.index);
      return node;
    },
  };
  const listOf = async ({ deletions }: Node) =>
    (await deletions.listDeletions({ tenant: "acme" })).deletions.map(
      ({ deletion, reason, requestedMs }) => ({
        deletion,
        reason,
        requestedMs,
      }),
    );

  it.each(Object.keys(requests).flatMap((what) => Object.keys(losses).map((loss) => ({ what, loss }))))(
    "of $what survives $loss, with its number and time",
    async ({ what, loss }) => {
      await store((await restart("disk")).nodes, early);
      await running.disposeAsync();
      await copy("disk", "copy");
      const node = await restart("disk");
      await requests[what as keyof typeof requests](node);
      const listed = await listOf(node);
      const after = await losses[loss as keyof typeof losses]();
      expect(await firstFullResponse(after)).toEqual([]);
      expect(await listOf(after)).toEqual(listed);
    },
    TIMEOUT_MS,
  );

  it("is not acknowledged without a record, and retries do not multiply it", async () => {
    const node = await restart("disk", { deadLetterIntervalMs: 1 });
    await firstFullResponse(node);
    failing = METASTORE_DELETIONS_PREFIX;
    for (let retry = 0; retry < 3; retry++)
      await expect(requests.tenant(node)).rejects.toThrow("bucket is down");
    expect(await listOf(node)).toHaveLength(1);
    failing = undefined;
    await until(async () => (await keysBelow(METASTORE_DELETIONS_PREFIX)).length === 1);
  });

  it("keeps queries from being served while the records cannot be read", async () => {
    await store((await restart("disk")).nodes, early);
    failing = METASTORE_DELETIONS_PREFIX;
    const { query } = await restart("disk");
    await expect(query.queryMetadata(EVERYTHING)).rejects.toThrow(
      /not yet read the deletions.*bucket is down/u,
    );
  });

  it("is restored if its record is unreadable at first", async () => {
    const node = await restart("disk");
    await store([node], early);
    await copy("disk", "copy");
    const record = deletionRecordKey({
      number: Number((await requests.tenant(node)).number),
      isEnded: false,
    });
    const get = bucket.get.bind(bucket);
    let count = 0;
    jest.spyOn(bucket, "get").mockImplementation(async (key, stop) => {
      if (key === record && count++ === 0) throw new ObjectUnreadableError(key, "permission denied");
      return get(key, stop);
    });
    const restored = await restart("copy");
    await firstFullResponse(restored);
    expect(await listOf(restored)).toHaveLength(1);
  });

  it("deletes nothing if its record is corrupt", async () => {
    const node = await restart("disk");
    await store([node], early);
    await copy("disk", "copy");
    const key = deletionRecordKey({ number: Number((await requests.tenant(node)).number), isEnded: false });
    const bytes = await bucket.get(key, signal);
    await bucket.put(
      key,
      Buffer.from(Buffer.from(bytes).toString("latin1").replace("left", "lift"), "latin1"),
      {},
      signal,
    );
    expect(await firstFullResponse(await restart("copy"))).toEqual(idsOf([early]));
  });

  it("is recorded as ended when it ends", async () => {
    const node = await restart("disk", { deadLetterIntervalMs: 1, deletionKeepMs: 1 });
    await requests.tenant(node);
    expect(await keysBelow(METASTORE_DELETIONS_PREFIX)).toHaveLength(1);
    await until(async () => {
      await node.compaction.pollJobs({ worker: "w", held: [{ job: 1n, token: 1n }] });
      return (await keysBelow(METASTORE_DELETIONS_PREFIX)).every((key) => key.endsWith(".ended"));
    });
    expect((await node.deletions.listDeletions({ tenant: "acme" })).deletions[0]?.endedMs).toBeGreaterThan(
      0n,
    );
  });
});
