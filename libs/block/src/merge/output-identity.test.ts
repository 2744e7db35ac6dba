import { describe, expect, it } from "@jest/globals";
import { ulidTimeMs } from "@hearth/runtime";
import { rollupOf } from "../../test/support/downsampled.ts";
import { goldenRows } from "../../test/support/golden-rows.ts";
import { blockId, never, segmentOf, sourceOf, type StoredBlock } from "../../test/support/merge-fixture.ts";
import { readBlockMeta } from "../../test/support/read-block-meta.ts";
import {
  contentDigestOf,
  digestOfPeriod,
  ROLLUP_KINDS,
  rollupPeriodOf,
  MemoryPartSink,
  mergeBlocks,
  SegmentSet,
} from "../index.ts";

function segment(number: number, ...tenants: string[]): StoredBlock {
  const row = { ...goldenRows["acme"]![0]!, id: number };
  const { meta, bytes } = segmentOf(
    tenants.map((tenant) => ({ tenant, service: "api", row })),
    number,
  );
  return { meta: { ...meta, id: `${blockId(number).slice(0, -1)}${number}` }, bytes };
}

/** Like the index, the returned metadata has no lineage. */
async function merge(blocks: StoredBlock[], token?: number): Promise<StoredBlock[]> {
  const input = { sources: blocks.map(sourceOf), openSink: () => new MemoryPartSink() };
  const { outputs } = await mergeBlocks({ ...input, ...(token !== undefined && { token }) }, never);
  return outputs.map(({ meta, sink }) => ({
    meta: { ...meta, origin: { sources: [], outputCount: 0 } },
    bytes: sink.build(),
  }));
}

const stored = (blocks: StoredBlock[]) => blocks.map(({ bytes }) => readBlockMeta(bytes).origin?.lineage);

function lineage(blocks: StoredBlock[], token: number) {
  const ids = blocks.map(({ meta }) => meta.id);
  const digest = expect.any(String);
  return { segments: SegmentSet.of(ids).toString(), oldestMs: ulidTimeMs(ids[0]!), token, digest };
}

describe("the lineage of a merged block", () => {
  const [a, b, c] = [segment(1, "acme"), segment(2, "acme", "other"), segment(3, "acme")];

  it("has the segments of its own tenant, through several merges", async () => {
    const first = await merge([a, b], 1);
    expect(stored(first)).toEqual([lineage([a, b], 1), lineage([b], 1)]);
    expect(stored(await merge([first[0]!, ...(await merge([c], 2))], 3))).toEqual([lineage([a, b, c], 3)]);
  });

  it("gives a period the digest that its rollup records, through further merges", async () => {
    const first = (await merge([a, c], 1))[0]!;
    const period = rollupPeriodOf(ROLLUP_KINDS[2]!, first.meta.minTimeMs)!;
    const digestOf = ({ bytes }: StoredBlock) =>
      digestOfPeriod([contentDigestOf(readBlockMeta(bytes), "acme")], period);
    const { sourceDigest } = readBlockMeta((await rollupOf([first], period))!.bytes);
    expect(digestOf((await merge([first], 2))[0]!)).toBe(sourceDigest);
    expect(digestOf((await merge([first, (await merge([b], 3))[0]!], 4))[0]!)).not.toBe(sourceDigest);
  });

  it("counts a source without a lineage as a segment", async () => {
    const generated = await merge([a]);
    expect(stored(await merge([...generated, ...(await merge([c], 2))], 3))).toEqual([
      lineage([...generated, c], 3),
    ]);
  });

  it("gives each run of a job its own output ID", async () => {
    expect((await merge([a], 1))[0]!.meta.id).not.toBe((await merge([a], 2))[0]!.meta.id);
  });

  it("is not guessed if the metadata of a source is corrupt", async () => {
    const [source] = await merge([a], 1);
    source!.bytes.fill(0, -1);
    await expect(merge([source!], 2)).rejects.toMatchObject({
      faults: [{ block: source!.meta.id, kind: "corrupt" }],
    });
  });
});
