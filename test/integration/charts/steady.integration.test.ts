import { AnalysisService } from "@hearth/proto/hearth/v1";
import { ExemplarType, TimeSeriesAggregationType } from "@hearth/proto/types/v1";
import { costlyRuns } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { clientOf } from "../../../services/query-frontend/test/fakes.ts";
import { chart, CPU, errorOf, every, HEAP, select, type Sender, store, timeMsOf } from "./fleet.ts";

const HOUR = 3600;
const TIMEOUT_MS = 120_000;
const storages = fc.record({
  levels: fc.constantFrom<number[]>([], [4], [5], [6], [5, 6]),
  leafBytes: fc.constantFrom(1, 2 ** 26),
});
const steps = fc.oneof(fc.integer({ min: 1, max: 60 }), fc.integer({ min: 61, max: 2900 }));
// The hours before and after are only partly filled, and their sums touch the edges of this one.
const zooms = fc.tuple(fc.integer({ min: 120, max: 600 }), steps).map(([offset, step]) => ({
  from: HOUR + offset,
  to: Math.min(2 * HOUR - 1, HOUR + offset + 200 * step),
  step,
}));
const fleets = fc.record({
  interval: fc.oneof(fc.constantFrom(10, 15, 60), fc.integer({ min: 7, max: 120 })),
  pods: fc.integer({ min: 1, max: 2 }),
  workers: fc.integer({ min: 1, max: 5 }),
  /** The share of the interval over which the workers of a pod start. At 1, they take turns. */
  scatter: fc.constantFrom(0, 0.001, 0.3, 1),
  phase: fc.nat(999).map((thousandths) => thousandths / 1000),
});
type Fleet = typeof fleets extends fc.Arbitrary<infer T> ? T : never;

function sendersOf(
  { interval, pods, workers, scatter, phase }: Fleet,
  sender: Omit<Sender, "times">,
): Sender[] {
  return Array.from({ length: pods * workers }, (_, i) => {
    const pod = Math.floor(i / workers);
    const share = (phase + 0.37 * pod + (scatter * (i % workers)) / workers) % 1;
    const first = Math.floor(1000 * share * interval) / 1000;
    return {
      ...sender,
      labels: { pod: `p${pod}` },
      times: every(interval, HOUR - 900 + first, 2 * HOUR + 900),
    };
  });
}

/** A sum of several workers may be off by one profile, unless their interval divides its bucket. */
function toleranceOf({ interval, workers }: Fleet, levels: readonly number[]): number {
  const resolution = levels.includes(6) ? HOUR : levels.includes(5) ? 300 : 0;
  return workers === 1 || resolution % interval === 0 ? 1e-6 : 1 / Math.floor(resolution / interval);
}

describe("steady usage gives a flat chart for any step, interval, number of workers and resolution", () => {
  it(
    "for a rate",
    async () => {
      const property = fc.asyncProperty(fleets, storages, zooms, async (fleet, storage, zoom) => {
        const senders = sendersOf(fleet, {
          type: CPU,
          value: 1000 * fleet.interval,
          duration: fleet.interval,
        });
        const test = await store(senders, storage);
        for (const isOwn of [false, true]) {
          const values = await chart(test, CPU, { ...zoom, isOwn });
          expect(errorOf(values, 1000 * senders.length * zoom.step)).toBeLessThan(
            toleranceOf(fleet, storage.levels),
          );
        }
      });
      await fc.assert(property, { numRuns: costlyRuns(25) });
    },
    TIMEOUT_MS,
  );

  it(
    "for a gauge, in total and per instance",
    async () => {
      const property = fc.asyncProperty(
        fleets,
        storages,
        zooms,
        fc.boolean(),
        async (fleet, storage, zoom, states) => {
          // Without a duration, workers at even distances are indistinguishable from one process.
          const isAmbiguous = fleet.scatter === 1 || (fleet.scatter * fleet.interval) / fleet.workers >= 9;
          const senders = sendersOf(fleet, {
            type: HEAP,
            value: 500,
            duration: states || isAmbiguous ? fleet.interval : 0,
          });
          const test = await store(senders, storage);
          const tolerance = toleranceOf(fleet, storage.levels);
          expect(errorOf(await chart(test, HEAP, zoom), 500 * senders.length)).toBeLessThan(tolerance);
          expect(errorOf(await chart(test, HEAP, { ...zoom, isOwn: true }), 500)).toBeLessThan(0.001);
        },
      );
      await fc.assert(property, { numRuns: costlyRuns(40) });
    },
    TIMEOUT_MS,
  );
});

it(
  "spreading keeps the sum of any profiles",
  async () => {
    const profile = fc.record({
      type: fc.constant(CPU),
      times: fc.nat(HOUR * 1000).map((ms) => [ms / 1000]),
      value: fc.integer({ min: 1, max: 1e9 }),
      duration: fc.oneof(fc.constant(0), fc.nat(1000)),
      labels: fc.record({ pod: fc.constantFrom("a", "b") }),
    });
    const profiles = fc.array(profile, { minLength: 1, maxLength: 20 });
    const property = fc.asyncProperty(
      profiles,
      storages,
      fc.integer({ min: 7, max: 3000 }),
      fc.boolean(),
      async (all, storage, step, isOwn) => {
        const values = await chart(await store(all, storage), CPU, { from: -1, to: 4 * HOUR, step, isOwn });
        const spread = values.reduce((sum, value) => sum + (value || 0), 0);
        expect(spread / all.reduce((sum, { value }) => sum + value, 0)).toBeCloseTo(1, 9);
      },
    );
    await fc.assert(property, { numRuns: costlyRuns(40) });
  },
  TIMEOUT_MS,
);

describe("one profile of 60 at second 15", () => {
  const { SUM, AVERAGE } = TimeSeriesAggregationType;
  const _ = NaN;
  const unspread = [_, 60, _, _, _];

  it.each([
    { name: "is spread over its duration", type: CPU, want: [_, 15, 30, 15, _] },
    { name: "stays without a duration", type: CPU, duration: 0, want: unspread },
    { name: "is spread if its type is unknown", type: "a:b:c:d:e", want: [_, 15, 30, 15, _] },
    { name: "stays for an explicit sum", type: CPU, more: { aggregation: SUM }, want: unspread },
    { name: "stays for an explicit average", type: HEAP, more: { aggregation: AVERAGE }, want: unspread },
    { name: "stays with series_as_pyroscope", type: HEAP, seriesAsPyroscope: true, want: unspread },
    { name: "holds its full level in every step that it touches", type: HEAP, want: [_, 60, 60, 60, _] },
    {
      name: "holds in our UI despite that setting",
      type: HEAP,
      seriesAsPyroscope: true,
      isOwn: true,
      want: [_, 60, 60, 60, _],
    },
  ])("$name", async ({ type, duration = 20, seriesAsPyroscope = false, isOwn = false, more = {}, want }) => {
    const test = await store([{ type, times: [15], value: 60, duration }], { seriesAsPyroscope });
    expect(await chart(test, type, { from: 0, to: 50, step: 10, isOwn, more })).toEqual(want);
  });

  it.each([CPU, HEAP])("is an exemplar with its whole value, in its own step only: %s", async (type) => {
    const test = await store([{ type, times: [15], value: 60, duration: 20 }]);
    const more = { exemplarType: ExemplarType.INDIVIDUAL };
    const exemplarsFrom = async (from: number): Promise<bigint[][]> => {
      const { series } = await select(test, type, { from, to: 50, step: 10, more });
      return series[0]!.points.map(({ exemplars }) => exemplars.map(({ value }) => value));
    };
    expect(await exemplarsFrom(0)).toEqual([[60n], [], []]);
    expect(await exemplarsFrom(20)).toEqual([[], []]);
    expect((await select(test, type, { from: 40, to: 50, step: 10, more })).series).toEqual([]);
  });
});

describe.each([{ levels: [] }, { levels: [5] }, { levels: [5, 6] }])(
  "a heap at the levels $levels",
  (storage) => {
    const heap = (value: number, times: number[], more: Partial<Sender> = {}): Sender => ({
      type: HEAP,
      value,
      times,
      ...more,
    });
    const whole = every(15, 1, 2 * HOUR);

    it.each([
      {
        name: "pods that replace each other",
        senders: every(900, 1, 2 * HOUR).map((from) =>
          heap(100, every(15, from, from + 900), { labels: { pod: `p${from}` } }),
        ),
        perInstance: 100,
      },
      {
        name: "pods with different intervals",
        senders: [heap(90, whole), heap(10, every(60, 7, 2 * HOUR), { labels: { pod: "slow" } })],
        perInstance: 50,
      },
      {
        name: "sample labels that come and go",
        senders: [
          heap(60, whole, { process: 0 }),
          ...[0, 1, 2].map((job) =>
            heap(
              40,
              whole.filter((_, i) => i % 3 === job),
              { process: 0, labels: { job: `j${job}` } },
            ),
          ),
        ],
        perInstance: 100,
      },
    ])("stays level with $name", async ({ senders, perInstance }) => {
      const test = await store(senders, storage);
      for (const step of [15, 20, 1000, 6000]) {
        const zoom = { from: 100, to: 6100, step };
        expect(errorOf(await chart(test, HEAP, zoom), 100)).toBeLessThan(0.001);
        expect(errorOf(await chart(test, HEAP, { ...zoom, isOwn: true }), perInstance)).toBeLessThan(0.001);
      }
    });

    it("has a gap, but no dip, where the process was gone", async () => {
      const test = await store([heap(100, [...every(15, 1, 2500), ...every(15, 4500, 7000)])], storage);
      expect(await chart(test, HEAP, { from: 1000, to: 6000, step: 1000 })).toEqual([
        100,
        100,
        NaN,
        100,
        100,
      ]);
    });

    it("counts all workers that share their labels among the top functions", async () => {
      const test = await store(
        [0, 1, 2, 3].map((worker) => heap(500, every(10, 0.003 * worker, 2 * HOUR))),
        storage,
      );
      const request = { start: BigInt(timeMsOf(0)), end: BigInt(timeMsOf(2 * HOUR)), profileTypeId: HEAP };
      const client = clientOf(AnalysisService, test);
      expect((await client.listTopFunctions(request)).totalAmount).toBeCloseTo(2000, 0);
      const intervalMs = [10_000, 300_000, 3_600_000][storage.levels.length];
      expect((await client.getLabelTotals(request)).profileTypes).toMatchObject([{ intervalMs, level: 500 }]);
    });

    it.each([
      { type: HEAP, duration: 0, level: 150 },
      { type: CPU, duration: 15, level: 10 },
      { type: CPU, duration: 0, level: 10 },
    ])("has a flat history, like any type: $type of $duration s", async ({ type, duration, level }) => {
      const test = await store([{ type, duration, value: 150, times: whole }], storage);
      const range = { start: BigInt(timeMsOf(1000)), end: BigInt(timeMsOf(2000)), stepMs: 20_000n };
      const request = { ...range, profileTypeId: type, functionNames: ["work"] };
      const { functions } = await clientOf(AnalysisService, test).getFunctionHistory(request);
      expect(errorOf(functions[0]!.points, level)).toBeLessThan(0.001);
    });
  },
);
