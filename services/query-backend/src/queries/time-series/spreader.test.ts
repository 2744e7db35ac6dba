import { create } from "@bufbuild/protobuf";
import { ProrationSchema, type TimeSeries } from "@hearth/proto/hearth/query/v1";
import { ResponseLimit } from "@hearth/runtime";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { type QueryFields, queryOf } from "../../../test/support/leaf-requests.ts";
import { runQueries, segment } from "../../../test/support/query-blocks.ts";
import { valueOf } from "../../../test/support/read-reports.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const HEAP = "memory:inuse_space:bytes:space:bytes";
const START_MS = 1_772_445_600_000;
const HOUR_MS = 3_600_000;

/** A profile with `value` in `main;work`, and as much again in `main`. */
interface Upload {
  readonly pod: string;
  readonly offsetMs: number;
  readonly durationMs: number;
  readonly value: number;
}

interface Chart {
  readonly type: string;
  readonly stepMs: number;
  readonly stepCount: number;
  readonly includesEnd?: boolean;
}

/** Bucket `i` of the result begins `i` steps after `START_MS`. */
async function chartOf(
  uploads: readonly Upload[],
  { type, stepMs, stepCount, includesEnd = false }: Chart,
  fields: QueryFields<"timeSeries"> = {},
  responseLimit = ResponseLimit.NONE,
): Promise<TimeSeries[]> {
  const rows = uploads.map(({ pod, offsetMs, durationMs, value }, id): RowSketch => ({
    // Each has a sender of its own, so that its interval does not depend on the others.
    labels: { service_name: "shop", __profile_type__: type, pod, instance: String(id) },
    timeMs: START_MS + offsetMs,
    durationMs,
    id,
    samples: [
      ["main;work", BigInt(value)],
      ["main", BigInt(value)],
    ],
  }));
  const originMs = BigInt(START_MS + stepMs - (includesEnd ? 0 : 1));
  const { reports } = await runQueries([segment(rows, 1)], {
    queries: [queryOf("timeSeries", { originMs, stepMs: BigInt(stepMs), groupBy: ["pod"], ...fields })],
    proration: create(ProrationSchema, {
      startMs: START_MS,
      endMs: START_MS + stepCount * stepMs,
      gaugeUnitMs: 1,
      includesEnd,
    }),
    responseLimit,
  });
  return valueOf(reports[0]!, "timeSeries").series;
}

/** Visits every step for every profile, and lists the steps that any of them overlaps. */
function modelOf(uploads: readonly Upload[], { type, stepMs, stepCount }: Chart) {
  return Array.from({ length: stepCount }, (_, bucket) => {
    let [work, presentMs] = [0, 0];
    for (const { offsetMs, durationMs, value } of uploads) {
      const fromMs = Math.max(offsetMs, bucket * stepMs);
      const overlapMs = Math.max(0, Math.min(offsetMs + durationMs, (bucket + 1) * stepMs) - fromMs);
      work += (value * overlapMs) / (type === HEAP ? 1 : durationMs);
      presentMs += overlapMs;
    }
    return { bucket: BigInt(bucket), work, presentMs };
  }).filter(({ presentMs }) => presentMs > 0);
}

function largestError(got: readonly number[], want: readonly number[]): number {
  return Math.max(0, ...want.map((value, i) => Math.abs(got[i]! / value - 1)));
}

describe("spreading profiles over steps", () => {
  const anyUploads = fc.uniqueArray(
    fc.record({
      pod: fc.constantFrom("a", "b"),
      offsetMs: fc.integer({ min: -500, max: 2000 }),
      durationMs: fc.oneof(fc.integer({ min: 1, max: 50 }), fc.integer({ min: 1, max: 2000 })),
      // A huge value must neither erase the small ones after it, nor leave a rest among them.
      value: fc.constantFrom(1, 7, 2 ** 60),
    }),
    { minLength: 1, maxLength: 8, selector: ({ durationMs }) => durationMs },
  );
  const anyChart = fc.record({
    type: fc.constantFrom(CPU, HEAP),
    stepMs: fc.constantFrom(1, 3, 10),
    stepCount: fc.integer({ min: 1, max: 1000 }).map((count) => 1001 - count),
    includesEnd: fc.boolean(),
  });

  it("gives each step the part of each profile that lies in it, and no point if there is none", async () => {
    await fc.assert(
      fc.asyncProperty(anyUploads, anyChart, async (uploads, chart) => {
        const series = await chartOf(uploads, chart, { selector: {}, functions: ["work", "main"] });
        for (const pod of ["a", "b"]) {
          const want = modelOf(
            uploads.filter((upload) => upload.pod === pod),
            chart,
          );
          const got = series.find(({ labels }) => labels[0]!.value === pod);
          const { bucket = [], sum = [], count = [], functionSum = [] } = got ?? {};
          expect(bucket.join()).toBe(want.map((step) => step.bucket).join());
          expect(count.join()).toBe(
            want.map(({ presentMs }) => (chart.type === HEAP ? presentMs : 0)).join(),
          );
          const sums = [...want.map(({ work }) => 2 * work), ...want.flatMap(({ work }) => [work, 2 * work])];
          expect(largestError([...sum, ...functionSum], sums)).toBeLessThan(1e-12);
        }
      }),
      { numRuns: 40 },
    );
  });

  // Together, these have 90 million steps. That is far more than a leaf may have points.
  const hours = Array.from({ length: 100 }, (_, i) => ({
    pod: `p${i}`,
    offsetMs: i,
    durationMs: HOUR_MS,
    value: 1,
  }));
  const fine = { type: CPU, stepMs: 4, stepCount: HOUR_MS / 4 };

  it("ranks long profiles without visiting their steps", async () => {
    const largest = { pod: "largest", offsetMs: 0, durationMs: 1000, value: 2 };
    const series = await chartOf([...hours, largest], fine, { maxSeries: 1 });
    expect(series).toMatchObject([{ labels: [{ value: "largest" }], sum: { length: 250 } }]);
  });

  it("ranks a long profile by all of its steps", async () => {
    const long = { pod: "long", offsetMs: 0, durationMs: 1000, value: 3 };
    const series = await chartOf([long, { pod: "short", offsetMs: 0, durationMs: 4, value: 2 }], fine, {
      maxSeries: 1,
    });
    expect(series).toMatchObject([{ labels: [{ value: "long" }] }]);
  });

  it.each([
    { name: "too many points", uploads: hours, error: "too many points" },
    { name: "a report that is too large", uploads: hours.slice(0, 1), error: "too large" },
  ])("rejects $name", async ({ uploads, error }) => {
    await expect(chartOf(uploads, fine, {}, new ResponseLimit(2 ** 20))).rejects.toThrow(error);
  });
});
