import type { SectionKind } from "@hearth/block";
import { CanceledError } from "@hearth/errors";
import type { LabelMatcher } from "@hearth/labels";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { queryOf } from "../../../test/support/leaf-requests.ts";
import { runQueries, PPROF, segment, TREE } from "../../../test/support/query-blocks.ts";
import type { LeafRequest } from "../leaf-request.ts";
import { type Extent, BufferBudget, CoalescingReader, coalesce } from "./coalescing-reader.ts";
import { SectionCache } from "./section-cache.ts";

const KIB = 1024;
const never = new AbortController().signal;

/** Lays out sections back to back in an object and generates a random subset of them. */
const anySections = fc
  .array(fc.record({ sizeBytes: fc.integer({ min: 1, max: 300 * KIB }), isWanted: fc.boolean() }), {
    minLength: 1,
    maxLength: 12,
  })
  .map((all) => {
    let offset = 0;
    return all.flatMap(({ sizeBytes, isWanted }) => {
      const section = { offset, sizeBytes };
      offset += sizeBytes;
      return isWanted ? [section] : [];
    });
  });

function objectOf(sizeBytes: number) {
  const bytes = new Uint8Array(sizeBytes);
  for (let i = 0; i < sizeBytes; i++) bytes[i] = Math.imul(i, 2_654_435_761) >>> 24;
  const requests: Extent[] = [];
  return {
    bytes,
    requests,
    read: async (offset: number, length: number): Promise<Uint8Array> => {
      requests.push({ offset, end: offset + length });
      return bytes.slice(offset, offset + length);
    },
  };
}

describe("runsOf", () => {
  it.each([
    { name: "no sections", sections: [], ranges: [] },
    { name: "one section", sections: [[8, 5]], ranges: [[8, 13]] },
    {
      name: "adjacent sections, in any order",
      sections: [
        [16, 5],
        [8, 5],
      ],
      ranges: [[8, 21]],
    },
    {
      name: "sections with a gap of 64 KiB",
      sections: [
        [0, 1],
        [1 + 64 * KIB, 1],
      ],
      ranges: [[0, 2 + 64 * KIB]],
    },
    {
      name: "sections with a larger gap",
      sections: [
        [0, 1],
        [2 + 64 * KIB, 1],
      ],
      ranges: [
        [0, 1],
        [2 + 64 * KIB, 3 + 64 * KIB],
      ],
    },
    {
      name: "sections of 512 KiB together",
      sections: [
        [0, KIB],
        [KIB, 511 * KIB],
      ],
      ranges: [[0, 512 * KIB]],
    },
    {
      name: "sections of more than 512 KiB together",
      sections: [
        [0, KIB],
        [KIB, 511 * KIB + 1],
      ],
      ranges: [
        [0, KIB],
        [KIB, 512 * KIB + 1],
      ],
    },
    {
      name: "a longer section by itself",
      sections: [
        [0, 600 * KIB],
        [600 * KIB, 1],
      ],
      ranges: [
        [0, 600 * KIB],
        [600 * KIB, 600 * KIB + 1],
      ],
    },
  ])("$name", ({ sections, ranges }) => {
    expect(
      coalesce(sections.map(([offset, sizeBytes]) => ({ offset: offset!, sizeBytes: sizeBytes! }))),
    ).toEqual(ranges.map(([offset, end]) => ({ offset, end })));
  });

  it("puts each section into exactly one range; runs are ascending and do not overlap", () => {
    fc.assert(
      fc.property(anySections, (sections) => {
        const ranges = coalesce(sections);
        for (const { offset, sizeBytes } of sections)
          expect(ranges.filter((run) => run.offset <= offset && offset + sizeBytes <= run.end)).toHaveLength(
            1,
          );
        for (const [i, run] of ranges.entries())
          expect(run.offset).toBeGreaterThanOrEqual(ranges[i - 1]?.end ?? 0);
      }),
    );
  });
});

describe("CoalescingReader", () => {
  it("reads each range once, in whatever order sections are read", async () => {
    await fc.assert(
      fc.asyncProperty(anySections, fc.infiniteStream(fc.nat()), async (sections, dice) => {
        const object = objectOf(
          sections.reduce((end, { offset, sizeBytes }) => Math.max(end, offset + sizeBytes), 1),
        );
        const ranges = coalesce(sections);
        const reader = new CoalescingReader(object, () => ranges, new BufferBudget(1 << 30));
        const order = sections
          .map((section) => ({ section, key: dice.next().value as number }))
          .sort((a, b) => a.key - b.key);
        for (const { section } of order) {
          const { offset, sizeBytes } = section;
          const bytes = await reader.read(offset, sizeBytes, never);
          expect(Buffer.compare(bytes, object.bytes.subarray(offset, offset + sizeBytes))).toBe(0);
        }
        expect(object.requests.toSorted((a, b) => a.offset - b.offset)).toEqual(ranges);
        expect(reader.fetchedBytes).toBe(ranges.reduce((sum, { offset, end }) => sum + end - offset, 0));
      }),
      { numRuns: 50 },
    );
  });

  const RUNS: readonly Extent[] = [
    { offset: 8, end: 108 },
    { offset: 200, end: 260 },
  ];

  it("reads anything outside the ranges directly", async () => {
    const object = objectOf(300);
    const reader = new CoalescingReader(object, () => RUNS, new BufferBudget());
    await reader.read(100, 20, never);
    await reader.read(0, 8, never);
    expect(object.requests).toEqual([
      { offset: 100, end: 120 },
      { offset: 0, end: 8 },
    ]);
  });

  it("buffers no more than the budget allows, and reads the rest directly", async () => {
    const object = objectOf(300);
    const budget = new BufferBudget(120);
    const [first, second] = [0, 1].map(() => new CoalescingReader(object, () => RUNS, budget));
    await first!.read(8, 10, never);
    await second!.read(8, 10, never);
    expect(object.requests).toEqual([
      { offset: 8, end: 108 },
      { offset: 8, end: 18 },
    ]);
    first!.release(107);
    await second!.read(30, 10, never);
    expect(object.requests.at(-1)).toEqual({ offset: 30, end: 40 });
    first!.release(108);
    await second!.read(18, 10, never);
    expect(object.requests.at(-1)).toEqual({ offset: 8, end: 108 });
    second!.release(300);
    expect(budget.take(120)).toBe(true);
  });

  it("returns the budget of a failed read", async () => {
    const budget = new BufferBudget(120);
    const read = (): Promise<Uint8Array> => Promise.reject(new CanceledError("gone"));
    const reader = new CoalescingReader({ read }, () => RUNS, budget);
    await expect(reader.read(8, 10, never)).rejects.toThrow(CanceledError);
    expect(budget.take(120)).toBe(true);
  });

  it("fetches a range once for concurrent reads, as long as one of them waits", async () => {
    const object = objectOf(300);
    const reader = new CoalescingReader(object, () => RUNS, new BufferBudget());
    const gone = new AbortController();
    const reads = [reader.read(8, 10, gone.signal), reader.read(18, 10, never)];
    gone.abort(new CanceledError("gone"));
    await expect(reads[0]).rejects.toThrow(CanceledError);
    expect(await reads[1]).toEqual(object.bytes.slice(18, 28));
    expect(object.requests).toEqual([{ offset: 8, end: 108 }]);
  });

  it("returns copies that do not keep the whole range in memory", async () => {
    const reader = new CoalescingReader(objectOf(300), () => RUNS, new BufferBudget());
    const bytes = await reader.read(8, 10, never);
    expect(bytes.buffer.byteLength).toBe(10);
  });
});

const row = (service_name: string, id: number): RowSketch => ({
  labels: { service_name, __profile_type__: "cpu", pod: id % 2 === 0 ? "a" : "b" },
  timeMs: 1_700_000_000_000 + id,
  id,
  samples: [
    ["main", 1n],
    ["main;work", 5n],
  ],
});
const block = segment([row("shop", 1), row("shop", 2), row("till", 3)], 1);
const shop = { ...block.meta, datasets: block.meta.datasets.filter(({ service }) => service === "shop") };
const one = { ...block, meta: shop };

const SERIES = queryOf("timeSeries", { stepMs: 60_000n });

/**
 * Returns the number of bytes from the start of section `first` to the end of section `last` in the
 * test block's only dataset.
 */
function bytesOf(first: SectionKind, last: SectionKind): number {
  const sectionOf = (kind: SectionKind) => shop.datasets[0]!.sections.find((one) => one.kind === kind)!;
  return sectionOf(last).offset + sectionOf(last).sizeBytes - sectionOf(first).offset;
}

function sizeOf(...kinds: SectionKind[]): number {
  return kinds.reduce((sum, kind) => sum + bytesOf(kind, kind), 0);
}

const labelIs = (name: string, wanted: string): LabelMatcher => ({
  name,
  matches: (value) => value === wanted,
});

describe("sections", () => {
  it.each<{ name: string; request: Partial<LeafRequest>; requests: number; bytes: number }>([
    { name: "for a flame graph", request: {}, requests: 1, bytes: bytesOf("samples", "symbols") },
    {
      name: "for a flame graph of one service and type",
      request: { matchers: [labelIs("service_name", "shop"), labelIs("__profile_type__", "cpu")] },
      requests: 1,
      bytes: bytesOf("samples", "symbols"),
    },
    {
      name: "for some pods, after the series, which may not match",
      request: { matchers: [labelIs("pod", "a")] },
      requests: 2,
      bytes: sizeOf("series") + bytesOf("samples", "symbols"),
    },
    {
      name: "for all pods but one",
      request: { matchers: [{ name: "pod", matches: (value) => value !== "a" }] },
      requests: 1,
      bytes: bytesOf("samples", "symbols"),
    },
    {
      name: "for unknown pods",
      request: { matchers: [labelIs("pod", "c")] },
      requests: 1,
      bytes: sizeOf("series"),
    },
    {
      name: "for a pprof profile",
      request: { queries: [PPROF] },
      requests: 1,
      bytes: bytesOf("samples", "symbols"),
    },
    {
      name: "for a time series",
      request: { queries: [SERIES] },
      requests: 1,
      bytes: bytesOf("series", "profiles"),
    },
    {
      name: "for labels",
      request: { queries: [queryOf("labelNames")] },
      requests: 1,
      bytes: sizeOf("series"),
    },
  ])("are fetched together $name", async ({ request, requests, bytes }) => {
    const { requestCount, usage } = await runQueries([one], request);
    expect({ requestCount, bytes: Number(usage.fetchedBytes) }).toEqual({ requestCount: requests, bytes });
  });

  it.each<{ name: string; request: Partial<LeafRequest>; requests: number }>([
    { name: "for a flame graph", request: {}, requests: 1 },
    { name: "for labels", request: { queries: [queryOf("labelNames")] }, requests: 1 },
    // The samples are stored before the series, so they take a second request.
    { name: "for pods in the first dataset", request: { matchers: [labelIs("pod", "a")] }, requests: 2 },
  ])("are fetched together with those of other datasets $name", async ({ request, requests }) => {
    expect((await runQueries([block], request)).requestCount).toBe(requests);
  });

  it("are not fetched again if they are cached", async () => {
    const cache = new SectionCache(1 << 20);
    await runQueries([one], { queries: [SERIES] }, { cache });
    const { requestCount, usage } = await runQueries([one], { queries: [TREE] }, { cache });
    expect({ requestCount, bytes: Number(usage.fetchedBytes) }).toEqual({
      requestCount: 1,
      bytes: bytesOf("samples", "symbols"),
    });
  });
});
