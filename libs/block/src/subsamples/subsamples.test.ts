import { DataLossError } from "@hearth/errors";
import { ProfileMerger } from "@hearth/profile";
import { seededRandom } from "@hearth/runtime";
import { buildProfileColumns, type RowSketch, stackOf } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import { downsampledBlock, readSubsamples } from "../../test/support/downsampled.ts";
import {
  decodeRetainedSamples,
  downsamplePage,
  encodeRetainedSamples,
  type Subsample,
} from "./subsamples-section.ts";
import { type RetainedSamples, sequence, apportion, sumOf } from "./retained-samples.ts";
import { downsample } from "./downsample.ts";

const labels = { __profile_type__: "cpu", service_name: "shop" };
const rowsOf = (count: number, samplesOf: () => RowSketch["samples"]): RowSketch[] =>
  Array.from({ length: count }, (_, id) => ({ labels, timeMs: id, id, samples: samplesOf() }));

const random = seededRandom(1);
const { rows, samples, symbols } = ProfileMerger.merge([
  buildProfileColumns(
    rowsOf(200, () =>
      Array.from({ length: 12 }, (_, i) => [
        `main;f${i % 3};g${i}`,
        BigInt(100 + Math.floor(random.next() * 50 * i)),
      ]),
    ),
  ),
]);
const WHOLE: RetainedSamples = {
  first: rows.firstSample,
  stack: samples.stacktrace,
  weight: samples.value.low,
  samplingInterval: new Float64Array(rows.count).fill(1),
  frameless: new Float64Array(rows.count),
};
const STACKS = Array.from(symbols.stacktraces.parent, (_, stack) => stackOf(symbols, stack));
const SAMPLING_INTERVAL = 1000;

/** The times of the rows are the only source of randomness. */
function downsampled(seed: number, retained = WHOLE, samplingInterval = SAMPLING_INTERVAL): RetainedSamples {
  const timeMs = rows.timeMs.map((ms) => ms + 1000 * seed);
  return downsample(retained, symbols, { timeMs, type: new Uint32Array(rows.count) }, [samplingInterval]);
}

/** Returns the value of a node in the first rows. */
function valueOf({ first, stack, weight }: RetainedSamples, node: string, rowCount = rows.count): number {
  return sumOf(weight.subarray(0, first[rowCount]).filter((_, i) => STACKS[stack[i]!]!.startsWith(node)));
}

describe("downsample", () => {
  const draws = Array.from({ length: 100 }, (_, seed) => downsampled(seed));
  const meanOf = (value: (retained: RetainedSamples) => number): number =>
    sumOf(Float64Array.from(draws, value)) / draws.length;

  it("keeps the total of each row, with samples worth at most the sampling interval", () => {
    const { first, weight, samplingInterval } = draws[0]!;
    expect(
      rows.total.low.map((_, row) => Math.round(sumOf(weight.subarray(first[row], first[row + 1])))),
    ).toEqual(rows.total.low);
    expect(samplingInterval.every((own) => own > SAMPLING_INTERVAL / 2 && own <= SAMPLING_INTERVAL)).toBe(
      true,
    );
  });

  it("does not pretend to make coarse rows finer", () => {
    expect(Math.min(...downsampled(1, draws[0], 1).samplingInterval)).toBeGreaterThan(SAMPLING_INTERVAL / 2);
  });

  it.each([1, 20, 200])("is unbiased in the first %i rows", (rowCount) => {
    for (const node of ["main;f0;g0", "main;f0", "main;f2;g11"]) {
      const truth = valueOf(WHOLE, node, rowCount);
      const bias = meanOf((retained) => valueOf(retained, node, rowCount)) - truth;
      expect(Math.abs(bias)).toBeLessThan(3 * Math.sqrt((truth * SAMPLING_INTERVAL) / draws.length));
    }
  });

  it("is balanced: a node with hundreds of retained samples is off by about one", () => {
    const truth = valueOf(WHOLE, "main;f1");
    expect(meanOf((retained) => Math.abs(valueOf(retained, "main;f1") - truth))).toBeLessThan(
      1.5 * SAMPLING_INTERVAL,
    );
  });
});

describe("a stored subsample's samples", () => {
  const retained = downsampled(0);
  const place = {
    kind: "retained",
    offset: 0,
    sizeBytes: 0,
    rawSizeBytes: 0,
    crc: 0,
    codec: "none",
  } as const;
  const type = {
    firstRow: 0,
    endRow: rows.count,
    samplingInterval: SAMPLING_INTERVAL,
    entryCount: retained.stack.length,
    retained: place,
  };
  const subsample: Subsample = { stacktraceCount: STACKS.length, symbols: [], types: [type] };
  const bytes = encodeRetainedSamples(retained, type);

  it("decode as they were", () => {
    expect(decodeRetainedSamples([bytes], subsample, rows)).toEqual(retained);
  });

  it.each<{ name: string; changed: Partial<Subsample> }>([
    { name: "unknown stack traces", changed: { stacktraceCount: 3 } },
    { name: "too many entries", changed: { types: [{ ...type, entryCount: 5 }] } },
    { name: "too many rows", changed: { types: [{ ...type, endRow: rows.count + 1 }] } },
  ])("are rejected with $name", ({ changed }) => {
    expect(() => decodeRetainedSamples([bytes], { ...subsample, ...changed }, rows)).toThrow(DataLossError);
  });
});

describe("rounding retained samples to whole numbers", () => {
  // Each row has a total of 21, so each of two retained samples stands for 10.5.
  const counts = rowsOf(1000, () =>
    Array.from({ length: 21 }, (_, i) => [`${i < 10 ? "a" : "b"};f${i}`, 1n]),
  );

  it("favors no stack in a subsample", async () => {
    const [subsample] = await readSubsamples(downsampledBlock(counts, 1));
    expect(Math.abs(subsample!.sumOf("a") - 10_000)).toBeLessThan(250);
  });

  it("favors no stack in a page that is downsampled while it is read", () => {
    const page = { ...buildProfileColumns(counts), selected: sequence(counts.length) };
    const { low } = downsamplePage(page, 16, sequence(100)).samples.value;
    expect(sumOf(low)).toBe(21_000);
    expect(Math.abs(sumOf(low.filter((_, i) => i % 21 < 10)) - 10_000)).toBeLessThan(250);
  });

  it.each([0, 2 ** 32 - 1])("keeps the largest total exactly, with the seed %i", (seed) => {
    const weights = Float64Array.of(0, 1, 2, 4, 0);
    apportion(weights, 2 ** 52 - 1, seed);
    expect([sumOf(weights), weights[0], weights[4]]).toEqual([2 ** 52 - 1, 0, 0]);
  });
});
