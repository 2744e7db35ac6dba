import { describe, expect, it } from "@jest/globals";
import { ResourceExhaustedError } from "@hearth/errors";
import { atOnce } from "@hearth/runtime";
import fc from "fast-check";

import { planBlocks, planQuery, type BlockToRead, type PlanBounds, type QueryLeaf } from "./plan-query.ts";

const bounds: PlanBounds = { leafBytes: 100, blockCostBytes: 0, maxLeaves: 64, maxReadBytes: 0 };

/**
 * Parses a block description such as `"s1 10-20 30B"`, which means shard 1, times 10 to 20, and 30
 * bytes. A comma-separated list of services may follow. The description also serves as the block's
 * ID.
 */
function block(text: string): BlockToRead {
  const [, shard, min, max, bytes, services] = /^s(\d+) (\d+)-(\d+) (\d+)B(?: (.+))?$/.exec(text) ?? [];
  return {
    id: text,
    shard: Number(shard),
    services: services?.split(",") ?? [],
    minTimeMs: Number(min),
    maxTimeMs: Number(max),
    readBytes: Number(bytes),
  };
}

/**
 * Plans a query and returns the block IDs in each leaf. If a leaf is restricted to a time range,
 * its list starts with that range.
 */
function plan(blocks: readonly string[], overrides: Partial<PlanBounds> = {}): string[][] {
  const { leaves } = atOnce(planQuery(blocks.map(block), { ...bounds, ...overrides }));
  return leaves.map(({ blocks: ofLeaf, fromMs, beforeMs }) => {
    const isCut = fromMs !== -Infinity || beforeMs !== Infinity;
    return [...(isCut ? [`${fromMs}..${beforeMs}`] : []), ...ofLeaf.map(({ id }) => id)];
  });
}

describe("planQuery", () => {
  it("cuts a service only where both sides span the minimum, and never between its shards", () => {
    const blocks = [0, 10, 20, 30, 40].map(
      (start) => `s${1 + ((start / 10) % 2)} ${start}-${start + 9} 900B shop`,
    );
    expect(plan(blocks, { minLeafMs: 20 })).toEqual([blocks.slice(0, 2), blocks.slice(2)]);
  });

  it.each([
    { name: "no blocks need no leaf", blocks: [], want: [] },
    {
      name: "small blocks share a leaf and are ordered by shard",
      blocks: ["s2 0-9 10B", "s1 0-9 10B", "s1 20-29 10B"],
      want: [["s1 0-9 10B", "s1 20-29 10B", "s2 0-9 10B"]],
    },
    {
      name: "a new leaf starts when one is full",
      blocks: ["s1 0-9 60B", "s1 10-19 60B", "s2 0-9 40B"],
      want: [["s1 0-9 60B"], ["s1 10-19 60B", "s2 0-9 40B"]],
    },
    {
      name: "blocks that overlap in time stay together",
      blocks: ["s1 0-9 40B", "s1 5-15 30B", "s1 8-20 30B"],
      want: [["s1 0-9 40B", "s1 5-15 30B", "s1 8-20 30B"]],
    },
    {
      name: "overlapping blocks are split by time when a leaf is full, and blocks that span the split are read on both sides",
      blocks: ["s1 0-10 60B", "s1 10-20 45B", "s1 20-30 40B"],
      want: [
        ["-Infinity..20", "s1 0-10 60B", "s1 10-20 45B"],
        ["20..Infinity", "s1 10-20 45B", "s1 20-30 40B"],
      ],
    },
    {
      name: "time is not split if most blocks would be read twice",
      blocks: ["s1 0-9 90B", "s1 5-15 90B", "s1 9-20 90B"],
      want: [["s1 0-9 90B", "s1 5-15 90B", "s1 9-20 90B"]],
    },
    {
      name: "time is split later, once no more than half of the larger leaf would be read twice",
      blocks: ["s1 0-9 90B", "s1 5-15 90B", "s1 9-20 90B", "s1 16-25 20B"],
      want: [
        ["-Infinity..16", "s1 0-9 90B", "s1 5-15 90B", "s1 9-20 90B"],
        ["16..Infinity", "s1 9-20 90B", "s1 16-25 20B"],
      ],
    },
    {
      name: "blocks that do not overlap in time can be separated",
      blocks: ["s1 0-9 90B", "s1 10-15 90B"],
      want: [["s1 0-9 90B"], ["s1 10-15 90B"]],
    },
    {
      name: "blocks that must stay together may exceed the leaf size",
      blocks: ["s1 0-9 250B", "s1 5-15 250B", "s1 0-14 250B"],
      want: [["s1 0-14 250B", "s1 0-9 250B", "s1 5-15 250B"]],
    },
    {
      name: "blocks of different shards can be separated",
      blocks: ["s1 0-9 90B", "s2 0-9 90B"],
      want: [["s1 0-9 90B"], ["s2 0-9 90B"]],
    },
    {
      name: "shards with a service in common stay together, since a retried push may be in both",
      blocks: ["s1 0-9 90B a", "s2 0-9 90B c", "s3 0-9 90B b", "s4 0-9 90B a,b"],
      want: [["s1 0-9 90B a", "s3 0-9 90B b", "s4 0-9 90B a,b"], ["s2 0-9 90B c"]],
    },
    {
      name: "shards with a service in common are separated if they are too large for one backend",
      blocks: ["s1 0-9 201B a", "s2 0-9 200B a"],
      want: [["s1 0-9 201B a"], ["s2 0-9 200B a"]],
    },
  ])("$name", ({ blocks, want }) => {
    expect(plan(blocks)).toEqual(want);
  });

  it("uses larger leaves if there would be too many", () => {
    const blocks = ["s1 0-1 90B", "s2 0-1 90B", "s3 0-1 90B", "s4 0-1 90B"];
    expect(plan(blocks, { maxLeaves: 2 })).toEqual([blocks.slice(0, 2), blocks.slice(2)]);
  });

  it("includes the cost of opening a block", () => {
    const blocks = ["s1 0-1 1B", "s1 2-3 1B", "s1 4-5 1B"];
    expect(plan(blocks, { blockCostBytes: 40 })).toEqual([blocks.slice(0, 2), blocks.slice(2)]);
  });

  it("refuses to read more than allowed", () => {
    const blocks = [block("s1 0-1 60B"), block("s1 2-3 41B")];
    expect(() => atOnce(planQuery(blocks, { ...bounds, maxReadBytes: 100 }))).toThrow(ResourceExhaustedError);
    expect(atOnce(planQuery(blocks, { ...bounds, maxReadBytes: 101 })).readBytes).toBe(101);
  });

  it("planBlocks separates overlapping blocks and never splits their time", () => {
    const blocks = ["s1 0-9 60B", "s1 5-15 60B", "s1 0-30 30B"].map(block);
    const { leaves } = atOnce(planBlocks(blocks, bounds));
    expect(leaves.map((leaf) => leaf.blocks.map(({ readBytes }) => readBytes))).toEqual([[30, 60], [60]]);
    expect(leaves.every(({ fromMs, beforeMs }) => fromMs === -Infinity && beforeMs === Infinity)).toBe(true);
  });

  it("reads each row once, together with all rows of the same shard and time, in at most maxLeaves leaves, in any order of blocks", () => {
    const anyBlock = fc
      .record({
        shard: fc.integer({ min: 1, max: 4 }),
        services: fc.subarray(["a", "b", "c", "d"], { maxLength: 1 }),
        minTimeMs: fc.nat(50),
        length: fc.nat(20),
        readBytes: fc.nat(150),
      })
      .map(({ length, ...rest }) => ({ ...rest, maxTimeMs: rest.minTimeMs + length }));
    const anyBlocks = fc
      .array(anyBlock, { maxLength: 40 })
      .map((blocks) => blocks.map((fields, index) => ({ ...fields, id: `b${index}` })));
    fc.assert(
      fc.property(anyBlocks, fc.integer({ min: 1, max: 10 }), (blocks, maxLeaves) => {
        const { leaves } = atOnce(planQuery(blocks, { ...bounds, maxLeaves }));
        expect(leaves.length).toBeLessThanOrEqual(maxLeaves);
        for (const { id, minTimeMs, maxTimeMs } of blocks) {
          for (let timeMs = minTimeMs; timeMs <= maxTimeMs; timeMs++)
            expect(leavesOf(leaves, id, timeMs)).toHaveLength(1);
        }
        expect(atOnce(planQuery(blocks.toReversed(), { ...bounds, maxLeaves })).leaves).toEqual(leaves);
        expect(separatedDuplicates(blocks, leaves)).toEqual([]);
        const all = readBytes(leaves.flatMap(({ blocks: ofLeaf }) => ofLeaf));
        expect(all).toBeLessThanOrEqual(2 * readBytes(blocks) + bounds.leafBytes * leaves.length);
      }),
    );
  });
});

function readBytes(blocks: readonly BlockToRead[]): number {
  return blocks.reduce((sum, block) => sum + block.readBytes, 0);
}

/**
 * Returns the indexes of the leaves that would read a row if it were in block `id` and had the
 * timestamp `timeMs`.
 */
function leavesOf(leaves: readonly QueryLeaf<BlockToRead>[], id: string, timeMs: number): number[] {
  return leaves.flatMap(({ blocks, fromMs, beforeMs }, index) =>
    timeMs >= fromMs && timeMs < beforeMs && blocks.some((one) => one.id === id) ? [index] : [],
  );
}

/**
 * Finds pairs of blocks that could each hold a copy of the same profile without any one leaf
 * reading both copies. A plan with such a pair would count the profile twice.
 */
function separatedDuplicates(
  blocks: readonly BlockToRead[],
  leaves: readonly QueryLeaf<BlockToRead>[],
): string[] {
  return blocks.flatMap((a) =>
    blocks
      .filter((b) => {
        const timeMs = Math.max(a.minTimeMs, b.minTimeMs);
        if (a.shard !== b.shard || timeMs > Math.min(a.maxTimeMs, b.maxTimeMs)) return false;
        return String(leavesOf(leaves, a.id, timeMs)) !== String(leavesOf(leaves, b.id, timeMs));
      })
      .map((b) => `${a.id} ${b.id}`),
  );
}
