import { readFileSync } from "node:fs";
import { create } from "@bufbuild/protobuf";
import { describe, expect, it, jest } from "@jest/globals";
import { blockMetaToWire, fetchBlockMeta } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { type BlockMeta, BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import { GetBlocksResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import { CorruptBlocks } from "./corrupt-blocks.ts";

const { signal } = new AbortController();

const stringTable = ["", "acme", "shop", "zoo", "till"];
const ofAcme = { tenant: 1, name: 2 };
/**
 * The block's full metadata, as stored in the metastore. A query instead receives `seen` (below),
 * which lists only the querying tenant's datasets.
 */
const whole = create(BlockMetaSchema, { id: "A", stringTable, datasets: [ofAcme, { tenant: 3, name: 4 }] });
const seen: BlockMeta = { ...whole, datasets: whole.datasets.slice(0, 1) };

function corruptBlocks(getBlocks = async () => create(GetBlocksResponseSchema, { blocks: [whole] })) {
  const clock = new ManualClock();
  const { logger, events } = memoryLogger("error");
  const bucket = new MemoryObjectStore({ clock });
  const blocks = new CorruptBlocks({
    metadata: { getBlocks },
    openBucket: async () => bucket,
    clock,
    logger,
  });
  const meet = (): Promise<void> => blocks.note({ meta: seen, isMissing: false, reason: "bad crc" }, signal);
  return { blocks, meet, clock, events, bucket };
}

describe("CorruptBlocks", () => {
  it("logs a corrupt block once, however many queries read it, and lists all affected tenants", async () => {
    const { blocks, meet, events } = corruptBlocks();
    await Promise.all([meet(), meet()]);
    await meet();
    expect(events).toHaveLength(1);
    expect(events[0]).toMatchObject({ fields: { block: "A", holds: "acme: shop; zoo: till" } });
    expect(blocks.list()).toMatchObject([{ meta: whole, reason: "bad crc" }]);
  });

  it("forgets a block that no query has read for an hour", async () => {
    const { blocks, meet, clock } = corruptBlocks();
    await meet();
    await clock.advance(HOUR_MS);
    expect(blocks.list()).toHaveLength(1);
    await meet();
    await clock.advance(HOUR_MS);
    expect(blocks.list()).toHaveLength(1);
    await clock.advance(1);
    expect(blocks.list()).toEqual([]);
  });

  it("stays without a tenant that was deleted during the lookup of its block", async () => {
    const { blocks, meet } = corruptBlocks();
    const met = meet();
    blocks.forget("acme");
    await met;
    expect(blocks.list()).toEqual([]);
  });

  it.each([
    { name: "has left the index", registered: [], want: 0 },
    { name: "is still registered", registered: [whole], want: 1 },
    { name: "cannot be looked up", registered: undefined, want: 1 },
  ])("lists $want blocks soon after the corrupt one $name", async ({ registered, want }) => {
    const { blocks, meet, clock } = corruptBlocks(async () => {
      if (!registered) throw new UnavailableError("no leader");
      return create(GetBlocksResponseSchema, { blocks: registered });
    });
    await meet();
    void blocks.recheckUntil(signal);
    await clock.advance(30_000);
    expect(blocks.list()).toHaveLength(want);
  });

  it("lists a block until its object is intact, and reads each version of it only once", async () => {
    const bytes = readFileSync("libs/block/test/golden/merged-v6.bin");
    const read = async (offset: number, length: number) => bytes.subarray(offset, offset + length);
    const { meta } = await fetchBlockMeta({ read }, { id: "", sizeBytes: bytes.length }, signal);
    const wire = blockMetaToWire(meta);
    const { blocks, clock, bucket } = corruptBlocks(async () =>
      create(GetBlocksResponseSchema, { blocks: [wire] }),
    );
    const listedWith = async (content?: Uint8Array): Promise<number> => {
      if (content) await bucket.put(blockObjectKey(meta), content, {}, signal);
      await clock.advance(10_000);
      return blocks.list().length;
    };
    await blocks.note({ meta: wire, isMissing: true, reason: "not found" }, signal);
    void blocks.recheckUntil(signal);
    expect(await listedWith()).toBe(1);
    expect(await listedWith(Uint8Array.from(bytes).fill(7, 0, 8))).toBe(1);
    const getRange = jest.spyOn(bucket, "getRange");
    expect([await listedWith(), getRange.mock.calls.length]).toEqual([1, 0]);
    expect(await listedWith(bytes)).toBe(0);
  });

  it("lists the metadata known to the query when the metastore does not respond", async () => {
    const { blocks, meet } = corruptBlocks(async () => {
      throw new UnavailableError("no leader");
    });
    await meet();
    expect(blocks.list()).toMatchObject([{ meta: seen }]);
  });
});
