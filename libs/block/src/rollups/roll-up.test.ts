import { yieldToEventLoop } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import { downsampledBlock, readSubsamples, readSums, rollupOf } from "../../test/support/downsampled.ts";
import { never, sourceOf, type StoredBlock } from "../../test/support/merge-fixture.ts";
import type { SectionKind } from "../block-meta.ts";
import { MemoryPartSink, rollUp } from "../index.ts";
import { sumOf } from "../subsamples/retained-samples.ts";
import { FaultySourcesError } from "../merge/faulty-sources-error.ts";
import { rollupPeriodOf, kindOfLevel } from "../block-kind.ts";

const PERIOD = rollupPeriodOf(kindOfLevel(8), 1_772_445_600_000)!;

/** Each profile has stacks of its own, with a value of 1000 in all, and 5 without frames. */
function rowOf(id: number, offsetMs = id): RowSketch {
  const stacks = Array.from({ length: 10 }, (_, i) => `main;a${id % 10};b${id >> 3};c${i};d;e;f;g;h`);
  return {
    labels: { __profile_type__: "cpu", pod: `p${id % 2}`, request: `r${id}`, service_name: "shop" },
    timeMs: PERIOD.startMs + offsetMs,
    id,
    samples: [...stacks.map((stack) => [stack, 100n] as const), ["", 2n, 1], ["", 3n]],
  };
}

const ROWS = Array.from({ length: 100 }, (_, id) => rowOf(id));
const BLOCK = downsampledBlock(ROWS, 1);

async function expectProfiles(rollup: StoredBlock | undefined, count: number): Promise<void> {
  for (const kind of ["minutes", "hours"] as const) {
    const { total, summed } = (await readSums(rollup!, kind)).rows;
    expect([sumOf(total.low), sumOf(new Float64Array(summed!.rowProfiles))]).toEqual([1005 * count, count]);
  }
  expect(new Set((await readSubsamples(rollup!)).map((subsample) => subsample.sumOf("main")))).toEqual(
    new Set([1000 * count]),
  );
}

function corrupt(kind: SectionKind): StoredBlock {
  const bytes = BLOCK.bytes.slice();
  bytes[BLOCK.meta.datasets[0]!.sections.find((section) => section.kind === kind)!.offset]! ^= 1;
  return { ...BLOCK, bytes };
}

describe("rollUp", () => {
  it("reads each small dataset once, and those of several services at a time", async () => {
    const rows = ROWS.slice(0, 20).map((row, i) => ({
      ...row,
      labels: { ...row.labels, service_name: `s${i}` },
    }));
    const { meta, reader } = sourceOf(downsampledBlock(rows, 1));
    const reads = { count: 0, running: 0, most: 0 };
    const read: typeof reader.read = async (...range) => {
      reads.count++;
      reads.most = Math.max(reads.most, ++reads.running);
      await yieldToEventLoop();
      reads.running--;
      return reader.read(...range);
    };
    const job = { period: PERIOD, entropy: new Uint8Array(10), memoryBytes: 2 ** 30 };
    await rollUp(
      { ...job, sources: [{ meta, reader: { read } }], openSink: () => new MemoryPartSink() },
      never,
    );
    // The last read fetches the block's metadata.
    expect(reads).toMatchObject({ count: 21, most: 8 });
  });

  it("has each profile of its period once, from any shard, with or without subsamples", async () => {
    const edges = [-1, 0, HOUR_MS - 1, HOUR_MS].map((offsetMs, i) => rowOf(200 + i, offsetMs));
    const old = downsampledBlock([...edges, ...ROWS.slice(90)], 2, { shard: 2, isOld: true });
    const rollup = await rollupOf([BLOCK, old], PERIOD);
    await expectProfiles(rollup, 102);
    expect(await rollupOf([old, BLOCK], PERIOD)).toEqual(rollup);
  });

  it("gives a type with few values about as many retained samples as the others, as a block does", async () => {
    const locks = ROWS.filter((_, i) => i % 20 === 0).map((row): RowSketch => ({
      ...row,
      labels: { ...row.labels, __profile_type__: "locks" },
      samples: [["main;lock", 20_000n]],
    }));
    const block = downsampledBlock([...ROWS, ...locks], 1, { pageValues: 2048 });
    for (const stored of [block, await rollupOf([block], PERIOD)]) {
      // The two types have the same total.
      const [ofCpu, ofLocks] = (await readSubsamples(stored!))[0]!.samplingIntervals;
      expect(ofLocks).toBeLessThan(4 * ofCpu!);
    }
  });

  it("builds nothing for a period between the profiles of a block", async () => {
    expect(await rollupOf([downsampledBlock([rowOf(1, -1), rowOf(2, HOUR_MS)], 1)], PERIOD)).toBeUndefined();
  });

  it("keeps its totals with little memory, but fewer labels and stacks", async () => {
    const [ample, scarce] = [await rollupOf([BLOCK], PERIOD), await rollupOf([BLOCK], PERIOD, 2 ** 17)];
    await expectProfiles(scarce, 100);
    expect((await readSums(ample!, "hours")).droppedLabels).toEqual([]);
    expect((await readSums(scarce!, "hours")).droppedLabels).toEqual(["request"]);
    expect((await readSubsamples(scarce!))[0]!.stacktraceCount).toBeLessThan(
      (await readSubsamples(ample!))[0]!.stacktraceCount / 4,
    );
  });

  it("still lists a service that fits in no way, so that queries read its blocks", async () => {
    const { meta } = (await rollupOf([BLOCK], PERIOD, 100))!;
    expect(meta.datasets).toMatchObject([{ service: "shop", sections: [{ kind: "series" }] }]);
  });

  it("does without corrupt subsamples, and blames a source with corrupt rows", async () => {
    await expectProfiles(await rollupOf([corrupt("subsamples")], PERIOD), 100);
    await expect(rollupOf([corrupt("profiles")], PERIOD)).rejects.toThrow(FaultySourcesError);
  });
});
