import { setImmediate } from "node:timers/promises";
import type { Extent, RangeReader } from "@hearth/block";
import { CanceledError, UnavailableError } from "@hearth/errors";
import { untilAborted } from "@hearth/runtime";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { type DatasetReader, LeafFetcher } from "./leaf-fetcher.ts";

const KIB = 1024;
const MIB = KIB * KIB;
const never = new AbortController().signal;
const noPause = async (): Promise<void> => {};

type Pair = readonly [offset: number, end: number];

/** An endless object, in which every 1,000th byte depends on its offset. */
function bytesAt(offset: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = Math.ceil(offset / 1000) * 1000; at < offset + length; at += 1000)
    bytes[at - offset] = 1 + (at % 251);
  return bytes;
}

function objectOf(): RangeReader & { requests: Pair[] } {
  const requests: Pair[] = [];
  return {
    requests,
    async read(offset, length, signal) {
      requests.push([offset, offset + length]);
      await untilAborted(setImmediate(), signal);
      return bytesAt(offset, length);
    },
  };
}

function read(reader: DatasetReader, { offset, end }: Extent, signal = never): Promise<Uint8Array> {
  return reader.read(offset, end - offset, signal);
}

/** Returns extents that are too far apart to share requests. */
function spaced(count: number, sizeBytes: number): Extent[] {
  return Array.from({ length: count }, (_, i) => ({ offset: i * 8 * MIB, end: i * 8 * MIB + sizeBytes }));
}

interface Measures {
  /** The most bytes that were requested and not yet read, and the most datasets that were started. */
  readonly aheadBytes: number;
  readonly startedCount: number;
  readonly requests: readonly Pair[];
}

/** Reads the extents of each dataset in its turn, and checks their content. */
async function readInTurns(
  datasets: readonly (readonly Extent[])[],
  { budgetBytes, memoryBytes = 0 }: { budgetBytes: number; memoryBytes?: number },
): Promise<Measures> {
  const object = objectOf();
  using fetcher = new LeafFetcher(budgetBytes, never);
  const works = datasets.map((extents) => {
    const reader = fetcher.readerOf(object);
    return {
      reader,
      memoryBytes,
      request: () => reader.request(extents),
      start: () => ({ reader, extents }),
    };
  });
  let [aheadBytes, startedCount, readBytes] = [0, 0, 0];
  for await (const started of fetcher.inTurns(works, noPause)) {
    const { reader, extents } = started[0]!;
    for (const extent of extents) {
      const bytes = await read(reader, extent);
      expect(Buffer.compare(bytes, bytesAt(extent.offset, extent.end - extent.offset))).toBe(0);
      aheadBytes = Math.max(aheadBytes, fetcher.fetchedBytes - (readBytes += bytes.length));
    }
    startedCount = Math.max(startedCount, started.length);
  }
  return { aheadBytes, startedCount, requests: object.requests };
}

describe("requests", () => {
  it.each<{ name: string; extents: Pair[]; requests?: Pair[] }>([
    {
      name: "are shared by adjacent extents, in any order",
      extents: [
        [16, 21],
        [8, 13],
      ],
      requests: [[8, 21]],
    },
    {
      name: "span a gap of 64 KiB",
      extents: [
        [0, 1],
        [1 + 64 * KIB, 2 + 64 * KIB],
      ],
      requests: [[0, 2 + 64 * KIB]],
    },
    {
      name: "span no larger gap",
      extents: [
        [0, 1],
        [2 + 64 * KIB, 3 + 64 * KIB],
      ],
    },
    {
      name: "are shared up to 512 KiB",
      extents: [
        [0, KIB],
        [KIB, 512 * KIB],
      ],
      requests: [[0, 512 * KIB]],
    },
    {
      name: "are not shared beyond 512 KiB",
      extents: [
        [0, KIB],
        [KIB, 512 * KIB + 1],
      ],
    },
  ])("$name", async ({ extents, requests = extents }) => {
    const datasets = extents.map(([offset, end]) => [{ offset, end }]);
    expect((await readInTurns(datasets, { budgetBytes: 8 * MIB })).requests).toEqual(requests);
  });

  it("are shared by reads that nobody has announced", async () => {
    const object = objectOf();
    using fetcher = new LeafFetcher(MIB, never);
    const extents = [
      { offset: 8, end: 18 },
      { offset: 24, end: 30 },
    ];
    const all = await Promise.all(extents.map((extent) => read(fetcher.readerOf(object), extent)));
    expect(object.requests).toEqual([[8, 30]]);
    // A view would keep the whole range in memory.
    expect(all.map(({ buffer }) => buffer.byteLength)).toEqual([10, 6]);
  });

  it("fail their reads, and are not repeated", async () => {
    using fetcher = new LeafFetcher(MIB, never);
    const reader = fetcher.readerOf({ read: () => Promise.reject(new UnavailableError("down")) });
    reader.request([{ offset: 0, end: 100 }]);
    await expect(reader.read(8, 10, never)).rejects.toThrow(UnavailableError);
    expect(fetcher.fetchedBytes).toBe(100);
  });

  it("end with their leaf, but a read that another leaf waits for goes on", async () => {
    const object = objectOf();
    const leaf = new AbortController();
    using fetcher = new LeafFetcher(MIB, leaf.signal);
    const reader = fetcher.readerOf({
      read(offset, length, signal) {
        leaf.abort(new CanceledError("gone"));
        return object.read(offset, length, signal);
      },
    });
    reader.request([{ offset: 0, end: 2000 }]);
    const [own, shared] = [reader.read(0, 10, leaf.signal), reader.read(995, 10, never)];
    await expect(own).rejects.toThrow(CanceledError);
    expect([...(await shared)]).toEqual([...bytesAt(995, 10)]);
  });
});

describe("the budget", () => {
  it("has no effect on what is read", async () => {
    const anyExtent = fc
      .tuple(fc.nat(2 * MIB), fc.integer({ min: 1, max: 300 * KIB }))
      .map(([offset, sizeBytes]) => ({ offset, end: offset + sizeBytes }));
    const anyDatasets = fc.array(fc.array(anyExtent, { maxLength: 3 }), { maxLength: 10 });
    const anyLimits = fc.record({
      budgetBytes: fc.integer({ min: 1, max: 4 * MIB }),
      memoryBytes: fc.nat(MIB),
    });
    await fc.assert(
      fc.asyncProperty(anyDatasets, anyLimits, async (datasets, limits) => {
        await readInTurns(datasets, limits);
      }),
    );
  });

  it.each([
    { name: "many datasets", datasets: spaced(400, 256 * KIB).map((extent) => [extent]) },
    { name: "one dataset with many pages", datasets: [spaced(400, 256 * KIB)] },
  ])("bounds the bytes that are fetched ahead for $name", async ({ datasets }) => {
    const { aheadBytes, requests } = await readInTurns(datasets, { budgetBytes: 4 * MIB });
    expect(aheadBytes).toBeGreaterThan(MIB);
    expect(aheadBytes).toBeLessThanOrEqual(2 * MIB);
    expect(requests).toHaveLength(400);
  });

  it("bounds the datasets that are started, but not those that are fetched for them", async () => {
    const datasets = spaced(100, KIB).map((extent) => [extent]);
    const measures = await readInTurns(datasets, { budgetBytes: 4 * MIB, memoryBytes: MIB / 2 });
    expect(measures).toMatchObject({ startedCount: 4, aheadBytes: 99 * KIB });
  });

  it("lets small datasets share requests after it was full", async () => {
    const datasets = Array.from({ length: 2000 }, (_, i) => [
      { offset: i * 8 * KIB, end: (i + 1) * 8 * KIB },
    ]);
    expect((await readInTurns(datasets, { budgetBytes: 4 * MIB })).requests.length).toBeLessThan(100);
  });
});
