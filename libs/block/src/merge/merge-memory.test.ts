import { Arena, heap } from "@hearth/columns";
import { buildProfileColumns } from "@hearth/testing";
import { afterEach, describe, expect, it, jest } from "@jest/globals";
import { blockOf, merge, never, sourceOf, type StoredBlock } from "../../test/support/merge-fixture.ts";
import { mergeBlocks, type MergeInput, MergeMemory, type ByteSink } from "../index.ts";
import { kindOfLevel } from "../block-kind.ts";

const STACKS = Array.from({ length: 500 }, (_, i) => `main;f${i % 20};g${Math.floor(i / 20)}`);
const REWRITE = { list: [], upTo: 1, isRewrite: true };

afterEach(() => void jest.restoreAllMocks());

/** Builds a block of level 1 in which each profile has a value for each of the same stacks. */
async function busyBlock(profileCount: number, stacks = STACKS): Promise<StoredBlock> {
  const rows = Array.from({ length: profileCount }, (_, id) => ({
    labels: { __profile_type__: "cpu" },
    timeMs: 1_700_000_000_000 + id * 60_000,
    id,
    samples: stacks.map((stack, i) => [stack, BigInt(1 + ((i * (id + 1)) % 251))] as const),
  }));
  return (await merge([blockOf("acme", "shop", buildProfileColumns(rows), profileCount)])).blocks[0]!;
}

/** Returns the length of the longest column that the merge allocates. */
async function longestColumn(block: StoredBlock, job: Partial<MergeInput<ByteSink>>): Promise<number> {
  const spies = [heap, Arena.prototype].flatMap((memory) => [
    jest.spyOn(memory, "uint32"),
    jest.spyOn(memory, "float64"),
  ]);
  const openSink = (): ByteSink => ({ write: () => undefined });
  await mergeBlocks({ sources: [sourceOf(block)], openSink, pageValues: 500, ...job }, never);
  const lengths = spies.flatMap(({ mock }) => mock.calls.map(([length]) => length));
  jest.restoreAllMocks();
  return lengths.reduce((longest, length) => Math.max(longest, length));
}

function predicted(blocks: readonly StoredBlock[]): number {
  const memory = new MergeMemory();
  for (const { meta } of blocks) memory.add(meta);
  return memory.bytes;
}

describe("the memory of a job", () => {
  it.each([
    { name: "merge", job: {} },
    { name: "rewrite", job: { deletions: REWRITE } },
  ])("has no column for all samples in a $name, only for those of a subsample", async ({ job }) => {
    expect(await longestColumn(await busyBlock(100), job)).toBeLessThan((100 * STACKS.length) / 8);
  });

  it("does not follow the number of samples in a past-day job", async () => {
    const [few, many, job] = [await busyBlock(25), await busyBlock(100), { targetKind: kindOfLevel(5) }];
    expect(await longestColumn(many, job)).toBe(await longestColumn(few, job));
  });

  it.each([
    { name: "the same stacks", stacks: STACKS },
    { name: "other stacks", stacks: STACKS.map((stack) => stack.replaceAll(/[a-z]+/gu, "other_$&")) },
  ])(
    "is predicted to be no higher for a rewrite than for the merge, of blocks with $name",
    async ({ stacks }) => {
      const sources = [await busyBlock(2), await busyBlock(3, stacks)];
      const { blocks } = await merge(sources);
      expect(predicted(blocks)).toBeLessThanOrEqual(predicted(sources));
      expect(predicted(blocks)).toBeGreaterThan(predicted(sources.slice(0, 1)));
    },
  );
});
