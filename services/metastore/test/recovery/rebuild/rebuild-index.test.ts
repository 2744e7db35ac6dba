import { beforeEach, describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { packBlockMeta, type BlockMeta, unpackBlockMeta } from "@hearth/block";
import { InvalidArgumentError, UnavailableError } from "@hearth/errors";
import {
  FaultyObjectStore,
  MemoryObjectStore,
  type Fault,
  type ObjectOperation,
} from "@hearth/object-store/testing";
import { AddBlocksResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { seededRandom } from "@hearth/runtime";
import type { Refusal } from "../../../src/bucket/judge-object.ts";
import type { RebuildSummary } from "../../../src/recovery/rebuild/progress.ts";
import {
  defaultRebuildSettings,
  rebuildIndex,
  type RebuildDeps,
} from "../../../src/recovery/rebuild/rebuild-index.ts";
import { HastyClock } from "@hearth/raft-node/testing";
import { blockObject, objectBytes, putObjects, type BlockObject } from "../../support/block-objects.ts";
import { block, dataset, START_MS, ulidAt } from "../../support/blocks.ts";
import { population, RegisteringState, registeredByWriters } from "../../support/registering-state.ts";
import { dumpIndex } from "../../support/dump-index.ts";

const { signal: never } = new AbortController();
const settings = { ...defaultRebuildSettings, maxBatchBlocks: 7 };

let bucket: MemoryObjectStore;
let clock: HastyClock;
beforeEach(() => {
  clock = new HastyClock();
  bucket = new MemoryObjectStore({ clock });
});

interface Run {
  readonly summary: RebuildSummary;
  readonly refusals: Refusal[];
  /** The keys of the objects whose rows may have been registered twice. */
  readonly doubtful: string[];
}

async function run(
  index: RebuildDeps["index"],
  options: { objectStore?: RebuildDeps["objectStore"]; signal?: AbortSignal } = {},
): Promise<Run> {
  const { objectStore = bucket, signal = never } = options;
  const refusals: Refusal[] = [];
  const doubtful: string[] = [];
  const observer = {
    onRefusal: (refusal: Refusal) => void refusals.push(refusal),
    onDoubt: (key: string) => void doubtful.push(key),
    onProgress() {},
  };
  const deps = { objectStore, index, clock, random: seededRandom(7), observer };
  return { summary: await rebuildIndex(deps, settings, signal), refusals, doubtful };
}

function faulty(plan: (operation: ObjectOperation) => Fault): FaultyObjectStore {
  return new FaultyObjectStore(bucket, { clock, plan });
}

describe("a rebuilt index", () => {
  it("equals the one that the writers of the blocks created", async () => {
    const objects = population(60, seededRandom(1));
    await putObjects(bucket, objects);
    const index = new RegisteringState();
    const { summary, refusals } = await run(index);
    expect(refusals).toEqual([]);
    expect(summary).toMatchObject({
      outcome: "complete",
      counts: { listed: 60, isListed: true, read: 60, registered: 60, gone: 0 },
    });
    expect(dumpIndex(index.state.index)).toEqual(dumpIndex(registeredByWriters(objects).index));
  });

  it("is registered in batches within the limits, each with its own request id", async () => {
    await putObjects(bucket, population(20, seededRandom(1)));
    const index = new RegisteringState();
    await run(index);
    expect(index.calls.map(({ packedBlocks }) => packedBlocks.length)).toEqual([7, 7, 6]);
  });

  it.each([
    { formatVersion: 3, level: 0, tenant: "", want: /an older version.*version=3 supported=4/u },
    { formatVersion: 5, level: 1, tenant: "acme", want: /a newer version.*version=5 supported=4/u },
    { formatVersion: 4, level: 7, tenant: "acme", want: /block.bin is a summary.*delete it/u },
  ])("stops at a block of format $formatVersion, level $level", async ({ want, ...fields }) => {
    await putObjects(bucket, [blockObject(ulidAt(START_MS, seededRandom(1)), fields)]);
    await expect(run(new RegisteringState())).rejects.toThrow(want);
  });

  it("is empty for an empty bucket", async () => {
    const index = new RegisteringState();
    const { summary } = await run(index);
    expect(summary).toMatchObject({ outcome: "complete", counts: { listed: 0, isListed: true } });
    expect(index.calls).toEqual([]);
  });

  it("is the same after a second run, and if some blocks were registered before", async () => {
    const objects = population(30, seededRandom(2));
    await putObjects(bucket, objects);
    const index = new RegisteringState();
    index.add(objects.slice(10, 20).map(({ meta }) => packBlockMeta(meta)));
    await run(index);
    const { summary } = await run(index);
    expect(summary.counts.registered).toBe(30);
    expect(dumpIndex(index.state.index)).toEqual(dumpIndex(registeredByWriters(objects).index));
  });

  it("is the same if a run is stopped at any point and repeated", async () => {
    const objects = population(30, seededRandom(3));
    await putObjects(bucket, objects);
    const want = dumpIndex(registeredByWriters(objects).index);
    // A full run makes two list requests, one read for each of the 30 blocks, and one extra read
    // for each block above level 0.
    const operations = 2 + 30 + objects.filter(({ meta }) => meta.level > 0).length;
    for (let stopAt = 0; stopAt <= operations; stopAt += 3) {
      const index = new RegisteringState();
      const stop = new AbortController();
      const objectStore = faulty(({ index: operation }) => {
        if (operation === stopAt) stop.abort(new Error("interrupted"));
        return {};
      });
      const { summary } = await run(index, { objectStore, signal: stop.signal });
      expect(summary.outcome).toBe(stopAt < operations ? "stopped" : "complete");
      expect(index.state.index.blockCount).toBeLessThanOrEqual(30);
      await run(index);
      expect(dumpIndex(index.state.index)).toEqual(want);
    }
  });
});

describe("an object without the block that belongs under its key", () => {
  const random = seededRandom(4);
  const [good, damaged, cut, moved, lying] = Array.from({ length: 5 }, (_, i) =>
    blockObject(ulidAt(START_MS + i, random)),
  ) as [BlockObject, BlockObject, BlockObject, BlockObject, BlockObject];
  const damagedBytes = damaged.bytes.slice();
  damagedBytes[damagedBytes.length - 50]! ^= 4;
  const movedKey = moved.key.replace("segments/1/", "segments/2/");
  const invalidId = ulidAt(START_MS + 9, random);
  const invalidMeta = block(invalidId, { datasets: [dataset({ tenant: "a/b" })] });

  it.each([
    {
      name: "damaged",
      object: { key: damaged.key, bytes: damagedBytes },
      want: { kind: "damaged", reason: "block: metadata is damaged" },
    },
    {
      name: "truncated",
      object: { key: cut.key, bytes: cut.bytes.slice(0, -1) },
      want: { kind: "damaged", reason: "block: not a block: the trailer is missing" },
    },
    {
      name: "empty",
      object: { key: cut.key, bytes: new Uint8Array() },
      want: { kind: "damaged", reason: "block: object is too short for a block: size_bytes=0" },
    },
    {
      name: "misplaced",
      object: { key: movedKey, bytes: moved.bytes },
      want: { kind: "misplaced", reason: "it belongs to another shard: shard=1" },
    },
    {
      name: "foreign",
      object: { key: "blocks/1/acme/notes.txt", bytes: new Uint8Array(9) },
      want: { kind: "foreign", reason: "it is not the key of a block" },
    },
    {
      name: "of another size than its metadata says",
      object: { key: lying.key, bytes: objectBytes({ ...lying.meta, sizeBytes: 7 }) },
      want: { kind: "damaged", reason: expect.stringMatching(/metadata_bytes=7$/) },
    },
    {
      name: "invalid",
      object: { key: `segments/1/anonymous/${invalidId}/block.bin`, bytes: sizedObject(invalidMeta) },
      want: { kind: "invalid", reason: "dataset 0: the tenant is invalid" },
    },
  ])("is reported and left out if it is $name", async ({ object, want }) => {
    await putObjects(bucket, [object, good]);
    const index = new RegisteringState();
    const { summary, refusals } = await run(index);
    expect(refusals).toEqual([{ key: object.key, ...want }]);
    expect(summary.counts.registered).toBe(1);
    expect([...summary.counts.refused]).toEqual([[want.kind, 1]]);
    expect(index.state.index.get(good.meta.id)).toEqual(good.meta);
    expect(index.state.index.blockCount).toBe(1);
  });

  it("is reported if the metastore refuses it, and the others of its batch are registered", async () => {
    await putObjects(bucket, [good, moved]);
    const index = new RegisteringState();
    const refusing: RebuildDeps["index"] = {
      async addBlocks(request) {
        const packedBlocks = request.packedBlocks.filter(
          (packed) => unpackBlockMeta(packed).id !== moved.meta.id,
        );
        await index.addBlocks({ ...request, packedBlocks });
        const refusals = [{ block: moved.meta.id, reason: "too new" }];
        return create(AddBlocksResponseSchema, { refusals });
      },
    };
    const { summary, refusals } = await run(refusing);
    expect(refusals).toEqual([{ key: moved.key, kind: "refused", reason: "too new" }]);
    expect(summary.counts.registered).toBe(1);
  });
});

describe("a failing bucket or metastore", () => {
  it("is retried, and the listing continues where it stopped", async () => {
    const objects = population(20, seededRandom(5));
    await putObjects(bucket, objects);
    const index = new RegisteringState();
    const objectStore = faulty(({ index: operation }) =>
      operation % 3 === 0 ? { error: new UnavailableError("no answer") } : {},
    );
    const { summary, refusals } = await run(index, { objectStore });
    expect(refusals).toEqual([]);
    expect(summary.counts).toMatchObject({ listed: 20, registered: 20 });
  });

  it("continues an interrupted listing after the last key", async () => {
    const objects = population(20, seededRandom(5));
    await putObjects(bucket, objects);
    const starts: (string | undefined)[] = [];
    const objectStore: RebuildDeps["objectStore"] = {
      getRange: (...args) => bucket.getRange(...args),
      async *list(prefix, options, signal) {
        starts.push(options.startAfter);
        let left = 4;
        for await (const entry of bucket.list(prefix, options, signal)) {
          if (left-- === 0) throw new UnavailableError("connection lost");
          yield entry;
        }
      },
    };
    const index = new RegisteringState();
    const { summary } = await run(index, { objectStore });
    expect(summary.counts).toMatchObject({ listed: 20, registered: 20 });
    expect(starts.length).toBeGreaterThan(4);
    expect(dumpIndex(index.state.index)).toEqual(dumpIndex(registeredByWriters(objects).index));
  });

  it("leads to one missing block if an object stays unreadable, and reports it", async () => {
    const objects = population(5, seededRandom(5));
    await putObjects(bucket, objects);
    const { key } = objects[2]!;
    const objectStore = faulty((operation) =>
      operation.key === key ? { error: new UnavailableError("no answer") } : {},
    );
    const { summary, refusals } = await run(new RegisteringState(), { objectStore });
    expect(refusals).toEqual([{ key, kind: "unreadable", reason: "no answer" }]);
    expect(summary.counts.registered).toBe(4);
  });

  it("does not matter for objects that are removed meanwhile", async () => {
    const objects = population(5, seededRandom(5));
    await putObjects(bucket, objects);
    const objectStore = faulty(({ name, key }) => {
      if (name === "getRange" && key === objects[2]!.key) void bucket.delete(key, never);
      return {};
    });
    const { summary, refusals } = await run(new RegisteringState(), { objectStore });
    expect(refusals).toEqual([]);
    expect(summary.counts).toMatchObject({ listed: 5, registered: 4, gone: 1 });
  });

  it("gets the same request again if the outcome is unknown", async () => {
    await putObjects(bucket, population(5, seededRandom(6)));
    const index = new RegisteringState();
    index.failure = (call) =>
      call < 3 ? { error: new UnavailableError("lost"), replyIsLost: call === 1 } : {};
    const { summary } = await run(index);
    expect(index.calls).toHaveLength(4);
    expect(new Set(index.calls).size).toBe(1);
    expect(summary.counts.registered).toBe(5);
  });

  it.each([
    {
      name: "a metastore that is down for minutes",
      error: new UnavailableError("no leader"),
      callCount: 120,
    },
    { name: "a request that cannot succeed", error: new InvalidArgumentError("too large"), callCount: 1 },
  ])("ends the rebuild: $name", async ({ error, callCount }) => {
    await putObjects(bucket, population(5, seededRandom(6)));
    const index = new RegisteringState();
    index.failure = () => ({ error });
    await expect(run(index)).rejects.toBe(error);
    expect(index.calls).toHaveLength(callCount);
  });
});

function sizedObject(meta: BlockMeta): Uint8Array {
  const bytes = objectBytes(meta);
  return bytes.length === meta.sizeBytes ? bytes : sizedObject({ ...meta, sizeBytes: bytes.length });
}
