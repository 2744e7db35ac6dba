/* Simulates programs whose usage is known at every moment, and holds all views against that. */
import { type TimeSpan } from "@hearth/block";
import { senderOfHash, STAMPS_END } from "@hearth/profile";
import { type Random, seededRandom } from "@hearth/runtime";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import { expect, it } from "@jest/globals";
import fc from "fast-check";

import { START_MS } from "../../../services/query-frontend/test/fakes.ts";
import { CPU, every, HEAP } from "./fleet.ts";
import { cpuViews, heapViews, ORIGIN_MS, outliers, requestOf, STAGES, sum, worldOf } from "./views.ts";

const WHOLE = { startMs: ORIGIN_MS + 7 * MINUTE_MS, endMs: ORIGIN_MS + 3.5 * HOUR_MS };

interface Process extends TimeSpan {
  readonly pod: string;
  readonly cores: number;
  readonly heapBytes: number;
  /** In this time, it uses five cores more. */
  readonly burst: TimeSpan;
  readonly uploads: readonly TimeSpan[];
}

const anyProgram = fc.record({
  kind: fc.constantFrom("pod", "workers", "restarts", "jobs"),
  intervalMs: fc.oneof(fc.constantFrom(10_000, 15_000, 60_000), fc.integer({ min: 7000, max: 300_000 })),
  jitter: fc.constantFrom(0, 0.001, 0.1),
});
type Program = typeof anyProgram extends fc.Arbitrary<infer T> ? T : never;

function between(random: Random, least: number, most: number): number {
  return Math.round(least + random.next() * (most - least));
}

function livesOf({ kind }: Program, random: Random): TimeSpan[] {
  if (kind === "pod") return [WHOLE];
  const lives: TimeSpan[] = [];
  let startMs = WHOLE.startMs + between(random, 0, HOUR_MS);
  if (kind === "workers") return [0, 3, 7].map((delayMs) => ({ ...WHOLE, startMs: startMs + delayMs }));
  while (startMs < WHOLE.endMs) {
    const endMs = Math.min(WHOLE.endMs, startMs + between(random, 2000, kind === "jobs" ? 90_000 : HOUR_MS));
    lives.push({ startMs, endMs });
    startMs = endMs + between(random, 0, 5 * MINUTE_MS);
  }
  return lives;
}

function processesOf(program: Program, number: number, random: Random): Process[] {
  const { kind, intervalMs, jitter } = program;
  return livesOf(program, random).map((life, i) => {
    const uploads: TimeSpan[] = [];
    for (let { startMs } = life; startMs < life.endMs; startMs = uploads.at(-1)!.endMs) {
      const dueMs =
        life.startMs + (uploads.length + 1) * intervalMs + between(random, 0, jitter * intervalMs);
      uploads.push({ startMs, endMs: Math.min(life.endMs, dueMs) });
    }
    const burstMs = between(random, life.startMs, life.startMs + 3 * HOUR_MS);
    return {
      ...life,
      uploads,
      pod: kind === "jobs" ? `job-${number}-${i}` : `pod-${number}`,
      cores: between(random, 1, 20) / 10,
      heapBytes: between(random, 100e6, 200e6),
      burst: { startMs: burstMs, endMs: burstMs + between(random, 5000, 200_000) },
    };
  });
}

function commonMs(...spans: TimeSpan[]): number {
  return Math.max(
    0,
    Math.min(...spans.map(({ endMs }) => endMs)) - Math.max(...spans.map(({ startMs }) => startMs)),
  );
}

function cpuMsOf(process: Process, span: TimeSpan): Record<"serve" | "report", number> {
  return {
    serve: process.cores * commonMs(process, span),
    report: 5 * commonMs(process, span, process.burst),
  };
}

function rowsOf(processes: readonly Process[], statesDurations: boolean): RowSketch[] {
  let id = 0;
  return processes.flatMap((process) =>
    process.uploads.flatMap((upload): RowSketch[] => {
      const head = { id: id++, timeMs: upload.startMs, durationMs: statesDurations ? commonMs(upload) : 0 };
      const labels = { pod: process.pod, service_name: "shop" };
      const samples = Object.entries(cpuMsOf(process, upload))
        .filter(([, ms]) => ms > 0)
        .map(([name, ms]) => [`main;${name}`, BigInt(Math.round(1e6 * ms))] as const);
      return [
        { ...head, labels: { __profile_type__: CPU, ...labels }, samples },
        {
          ...head,
          labels: { __profile_type__: HEAP, ...labels },
          samples: [["main;cache", BigInt(process.heapBytes)]],
        },
      ];
    }),
  );
}

/** A profile doesn't tell when in its interval a burst began or ended. */
function cutsUnevenProfile({ uploads, burst }: Process, range: TimeSpan): boolean {
  return uploads.some((upload) =>
    [range, burst].every((span) => commonMs(upload, span) % commonMs(upload) > 0),
  );
}

/** Returns the mean of a chart with 100 points, each of which is the mean heap of an instance. */
function heapPerInstance(processes: readonly Process[], range: TimeSpan): number {
  const stepMs = commonMs(range) / 100;
  const means = Array.from({ length: 100 }, (_, i) => {
    const step = { startMs: range.startMs + i * stepMs, endMs: range.startMs + (i + 1) * stepMs };
    const timesMs = processes.map((each) => commonMs(each, step));
    return sum(processes.map(({ heapBytes }, at) => heapBytes * timesMs[at]!)) / sum(timesMs);
  });
  return sum(means) / means.length;
}

/** Returns a short range at a burst, one of medium length, and one that has whole hours. */
function rangesOf(processes: readonly Process[], random: Random): TimeSpan[] {
  const rangeFrom = (timeMs: number, leastSeconds: number, mostSeconds: number): TimeSpan => {
    const startMs = 1000 * Math.ceil(timeMs / 1000);
    return {
      startMs,
      endMs: Math.min(WHOLE.endMs, startMs + 1000 * between(random, leastSeconds, mostSeconds)),
    };
  };
  return [
    rangeFrom(processes[0]!.burst.startMs, 10, 300),
    rangeFrom(between(random, WHOLE.startMs, WHOLE.endMs - HOUR_MS), 300, 3600),
    rangeFrom(between(random, ORIGIN_MS - 20 * MINUTE_MS, ORIGIN_MS + HOUR_MS), 9000, 12_000),
  ];
}

it.each([
  { name: "show the truth if profiles state their durations", statesDurations: true },
  { name: "agree with each other if they don't", statesDurations: false },
])(
  "all views $name",
  async ({ statesDurations }) => {
    const anyFleet = fc.array(anyProgram, { minLength: 2, maxLength: 4 });
    const property = fc.asyncProperty(anyFleet, fc.nat(), async ([first, ...others], seed) => {
      const random = seededRandom(seed);
      const processes = [{ ...first!, kind: "pod" } as const, ...others].flatMap((each, i) =>
        processesOf(each, i, random),
      );
      const ranges = rangesOf(processes, random);
      for (const stage of ["segments", "blocks", "rollups"] as const) {
        const world = await worldOf(rowsOf(processes, statesDurations), stage);
        for (const range of ranges) {
          const profiled = { ...range, startMs: Math.max(range.startMs, WHOLE.startMs) };
          const cpu = await cpuViews(world, range, commonMs(profiled) / 1000);
          const { inAll, perInstance } = await heapViews(world, profiled);
          const isKnown = statesDurations && !processes.some((each) => cutsUnevenProfile(each, range));
          const cpuSeconds = sum(processes.flatMap((each) => Object.values(cpuMsOf(each, range)))) / 1000;
          const heapBytes =
            sum(processes.map((each) => each.heapBytes * commonMs(each, range))) / commonMs(profiled);
          expect({
            stage,
            range,
            cpu: outliers(cpu, isKnown ? cpuSeconds : cpu["rule"]!),
            inAll: outliers(inAll, statesDurations ? heapBytes : inAll.rule),
            perInstance: outliers(
              perInstance,
              statesDurations ? heapPerInstance(processes, profiled) : perInstance.headline,
            ),
          }).toEqual({ stage, range, cpu: [], inAll: [], perInstance: [] });
        }
      }
    });
    await fc.assert(property, { numRuns: costlyRuns(8), endOnFailure: true });
  },
  300_000,
);

it.each(Object.keys(STAGES) as (keyof typeof STAGES)[])(
  "a burst stays in its time if rates are stamped with their end, in %s",
  async (stage) => {
    // Its uploads fill two buckets of five minutes, so downsampling doesn't blur it.
    const burst = { startMs: ORIGIN_MS + 69 * MINUTE_MS, endMs: ORIGIN_MS + 79 * MINUTE_MS };
    const rows = every(MINUTE_MS, ORIGIN_MS, WHOLE.endMs).flatMap((endMs, tick) =>
      [1, 2, 3].map((pod): RowSketch => {
        const cpuMs = commonMs({ startMs: endMs - MINUTE_MS, endMs }, burst);
        return {
          id: 3 * tick + pod,
          timeMs: endMs,
          durationMs: 0,
          sender: senderOfHash(BigInt(pod)) + STAMPS_END,
          labels: { __profile_type__: CPU, service_name: "shop", pod: `p${pod}` },
          samples: [["main", BigInt(1 + 1e6 * cpuMs)]],
        };
      }),
    );
    const world = await worldOf(rows, stage);
    expect(outliers(await cpuViews(world, burst, 600), 3 * 600)).toEqual([]);
  },
);

it("a first upload without a length is not divided by the moment that has passed since", async () => {
  const labels = { __profile_type__: CPU, service_name: "shop" };
  const samples = [["main", 3_000_000_000n]] as const;
  const nowMs = START_MS + HOUR_MS;
  const { analysis } = await worldOf(
    [{ id: 1, timeMs: nowMs - 500, durationMs: 0, labels, samples }],
    "segments",
  );
  const range = { startMs: START_MS, endMs: nowMs };
  expect((await analysis.listTopFunctions(requestOf(CPU, range))).totalAmount).toBeCloseTo(3 / 15);
});
