import { kindOfLevel, SEGMENT } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { WaitingBlocks, type ReadyJob, SortedList } from "./waiting-blocks.ts";
import type { BlockRef } from "../block-index/block-ref.ts";
import { START_MS, ulidAt } from "../../test/support/blocks.ts";

const random = seededRandom(1);
const LEVELS = [
  { maxBlocks: 3, maxBytes: 100, maxAgeMs: 10_000 },
  { maxBlocks: 2, maxBytes: 100, maxAgeMs: 60_000 },
  { maxBlocks: 2, maxBytes: 100, maxAgeMs: 600_000 },
];

function at(second: number, fields: Partial<BlockRef> = {}): BlockRef {
  const id = ulidAt(START_MS + second * 1_000, random);
  return { id, tenant: "", shard: 1, kind: SEGMENT, sizeBytes: 10, ...fields };
}

function ready(
  blocks: readonly BlockRef[],
  {
    second = 0,
    solo = [],
    loneAfter = 0,
  }: { second?: number; solo?: readonly BlockRef[]; loneAfter?: number } = {},
): ReadyJob[] {
  const waiting = new WaitingBlocks();
  for (const block of blocks) waiting.add(block);
  const isSolo = (id: string): boolean => solo.some((block) => block.id === id);
  const loneAgeMs = loneAfter * 1_000;
  return [...waiting.readyJobs({ levels: LEVELS, loneAgeMs, nowMs: START_MS + second * 1_000, isSolo })];
}

const idsOf = (jobs: readonly ReadyJob[]): string[][] => jobs.map(({ blocks }) => blocks.map(({ id }) => id));

describe("a queue of waiting blocks", () => {
  const [a, b, c, d] = [at(0), at(1), at(2), at(3)] as [BlockRef, BlockRef, BlockRef, BlockRef];

  it.each<[string, Parameters<typeof ready>, readonly BlockRef[][]]>([
    ["is not ready while it is short and its blocks are young", [[a, b], { second: 9 }], []],
    ["is ready when it can fill a job", [[a, b, c]], [[a, b, c]]],
    ["starts with the oldest block, regardless of the order of registration", [[d, b, c, a]], [[a, b, c]]],
    ["is ready when its oldest block reaches the age limit", [[a, b], { second: 10 }], [[a, b]]],
    ["does not make a job of a single block at the age limit", [[a], { second: 9_999 }], []],
    ["makes a job of a lone block that has waited long enough", [[a], { second: 20, loneAfter: 20 }], [[a]]],
    ["does not make a job of a lone block earlier", [[a], { second: 19, loneAfter: 20 }], []],
    [
      "merges a block that has waited long enough with all available blocks",
      [[a, d], { second: 5, loneAfter: 5 }],
      [[a, d]],
    ],
    ["is ready when the next block would exceed the size limit", [[a, { ...b, sizeBytes: 91 }]], [[a]]],
    ["gives a block that failed with others its own job", [[a, b, c], { solo: [a] }], [[a]]],
    ["ends a job before a block that needs its own", [[a, b, c], { solo: [b] }], [[a]]],
  ])("%s", (_, [blocks, view], want) => {
    expect(idsOf(ready(blocks, view))).toEqual(want.map((job) => job.map(({ id }) => id)));
  });

  it("exists per level, shard and tenant", () => {
    const alone = [
      at(0),
      at(0, { shard: 2 }),
      at(0, { kind: kindOfLevel(1), tenant: "a" }),
      at(0, { kind: kindOfLevel(1), tenant: "b" }),
    ];
    expect(ready(alone, { second: 9_999 })).toEqual([]);
  });

  it("is served after queues of lower levels, and then by age", () => {
    const high = [at(0, { kind: kindOfLevel(1), tenant: "a" }), at(0, { kind: kindOfLevel(1), tenant: "a" })];
    const low = [at(5), at(6), at(7)];
    const older = [at(1, { shard: 7 }), at(2, { shard: 7 }), at(3, { shard: 7 })];
    const places = ready([...high, ...low, ...older]).map(({ kind, shard }) => [kind.storedLevel, shard]);
    expect(places).toEqual([
      [0, 7],
      [0, 1],
      [1, 1],
    ]);
  });

  it("never contains blocks of the highest level", () => {
    expect(
      ready(
        [at(0, { kind: kindOfLevel(3) }), at(1, { kind: kindOfLevel(3) }), at(2, { kind: kindOfLevel(3) })],
        { second: 99_999 },
      ),
    ).toEqual([]);
  });

  it("has the same jobs as a queue that is planned anew, whatever changed since the last call", () => {
    const below = (count: number): number => Math.floor(random.next() * count);
    const blocks = Array.from({ length: 30 }, () =>
      at(below(20), { shard: below(5), kind: kindOfLevel(below(2)), sizeBytes: below(50) }),
    );
    const waiting = new WaitingBlocks();
    const queued = new Set<BlockRef>();
    let loneAfter = 0;
    for (let step = 0; step < 2_000; step++) {
      const block = blocks[below(blocks.length)]!;
      if (waiting.remove(block)) queued.delete(block);
      else {
        waiting.add(block);
        queued.add(block);
      }
      if (below(4) > 0) continue;
      if (below(10) === 0) loneAfter = below(3) * 15;
      // No block is from the future, since the age of such a block depends on when it was seen.
      const second = 20 + below(70);
      const view = { levels: LEVELS, loneAgeMs: loneAfter * 1_000, nowMs: START_MS + second * 1_000 };
      const jobs = [...waiting.readyJobs({ ...view, isSolo: () => false })];
      expect(idsOf(jobs)).toEqual(idsOf(ready([...queued], { second, loneAfter })));
    }
  });

  it.each([
    {
      name: "lets blocks from the future age from when it first sees them",
      seconds: [0, 9, 10],
      want: [0, 0, 1],
    },
    {
      name: "does not wait for a time that was planned before the clock went back",
      seconds: [9_001, 0, 10],
      want: [0, 0, 1],
    },
  ])("$name", ({ seconds, want }) => {
    const waiting = new WaitingBlocks();
    for (const block of [at(9_000), at(9_001)]) waiting.add(block);
    const view = { levels: LEVELS, loneAgeMs: 0, isSolo: () => false };
    const countAt = (second: number) =>
      [...waiting.readyJobs({ ...view, nowMs: START_MS + second * 1_000 })].length;
    expect(seconds.map(countAt)).toEqual(want);
  });

  it("is not looked at again until it changes", () => {
    const waiting = new WaitingBlocks();
    const seen: string[] = [];
    const isSolo = (id: string): boolean => seen.push(id) < 0;
    const jobsAt = (nowMs: number) => [...waiting.readyJobs({ levels: LEVELS, loneAgeMs: 0, nowMs, isSolo })];
    for (const block of [a, b]) waiting.add(block);
    jobsAt(START_MS);
    waiting.add({ ...c, shard: 2 });
    expect(idsOf(jobsAt(START_MS + 10_000))).toEqual([[a.id, b.id]]);
    expect(seen).toEqual([a.id, b.id, c.id]);
  });

  it("removes a block only once", () => {
    const waiting = new WaitingBlocks();
    waiting.add(a);
    expect([waiting.remove(b), waiting.remove(a), waiting.remove(a)]).toEqual([false, true, false]);
    expect([...waiting.queues()]).toEqual([]);
  });
});

const ascending = (a: number, b: number): number => a - b;

describe("a sorted list", () => {
  it.each([9, 900])("stays sorted when %i items are added, deleted and taken", (count) => {
    const items = Array.from({ length: count }, (_, n) => (n * 7) % count);
    const list = new SortedList(ascending);
    list.add(items.filter((item) => item % 2 === 0));
    list.add(items.filter((item) => item % 2 === 1));
    list.delete([-1, ...items.filter((item) => item % 3 === 0)]);
    const kept = items.filter((item) => item % 3 !== 0).sort(ascending);
    expect(list.takeLast((item) => item > 4)).toEqual(kept.slice(3));
    expect(list.items).toEqual([1, 2, 4]);
  });
});
