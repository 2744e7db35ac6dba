import { create, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { type TimeSeries, TimeSeriesReportSchema, TimeSeriesSchema } from "@hearth/proto/hearth/query/v1";
import { ResponseLimit } from "@hearth/runtime";

import { type MergedSeries, mergeTimeSeries, type TimeSeriesOptions } from "./time-series.ts";

const options: TimeSeriesOptions = {
  originMs: 1000,
  stepMs: 10,
  aggregation: "sum",
  limit: 0,
  groupBy: ["a"],
};

function labelled(a: string | undefined) {
  return a === undefined ? [] : [{ name: "a", value: a }];
}

/**
 * Builds a series from buckets written as `"bucket:sum/count"`. For example, `"3:5/2"` means that
 * bucket 3 holds two profiles whose values add up to 5.
 */
function series(a: string | undefined, ...buckets: readonly string[]): TimeSeries {
  const parts = buckets.map((text) => text.split(/[:/]/u).map(Number));
  return create(TimeSeriesSchema, {
    labels: labelled(a),
    bucket: parts.map(([bucket = 0]) => BigInt(bucket)),
    sum: parts.map(([, sum = 0]) => sum),
    count: parts.map(([, , count = 1]) => BigInt(count)),
  });
}

/** Merges the parts, each of which comes in a report of its own. */
function merge(parts: readonly TimeSeries[], overrides: Partial<TimeSeriesOptions> = {}): MergedSeries[] {
  const reports = parts.map((part) =>
    toBinary(TimeSeriesReportSchema, create(TimeSeriesReportSchema, { series: [part] })),
  );
  return [...mergeTimeSeries(reports, { ...options, ...overrides }, ResponseLimit.NONE).series];
}

function summary(parts: readonly TimeSeries[], overrides: Partial<TimeSeriesOptions> = {}): string[] {
  return merge(parts, overrides).map(({ labels, timesMs, values }) => {
    const points = timesMs.map((timeMs, point) => `${timeMs}:${values[point]}`);
    return [labels[0]?.value ?? "-", ...points].join(" ");
  });
}

describe("mergeTimeSeries", () => {
  it.each([
    { name: "no series", parts: [], options: {}, want: [] },
    {
      name: "a point has the time at which its bucket ends",
      parts: [series("x", "0:1", "3:5")],
      options: {},
      want: ["x 1000:1 1030:5"],
    },
    {
      name: "series with equal labels are merged, and points are sorted by time",
      parts: [series("x", "3:5", "4:1"), series("x", "1:2", "3:7")],
      options: {},
      want: ["x 1010:2 1030:12 1040:1"],
    },
    {
      name: "series are sorted by their sum, then by their labels",
      parts: [series("x", "1:2"), series("z", "1:4"), series("y", "1:2"), series(undefined, "1:2")],
      options: {},
      want: ["z 1010:4", "- 1010:2", "x 1010:2", "y 1010:2"],
    },
    {
      name: "the limit applies to merged series",
      parts: [series("x", "1:2"), series("y", "1:1"), series("y", "1:2")],
      options: { limit: 1 },
      want: ["y 1010:3"],
    },
    {
      name: "an average is over profiles, not over reports",
      parts: [series("x", "1:6/3"), series("x", "1:10/1", "2:8/2")],
      options: { aggregation: "average" as const },
      want: ["x 1010:4 1020:4"],
    },
  ])("$name", ({ parts, options, want }) => {
    expect(summary(parts, options)).toEqual(want);
  });

  it("returns the start of the whole ranking for any limit, however the series are divided", () => {
    const anyPoint = fc.tuple(fc.nat(2), fc.nat(3), fc.integer({ min: 1, max: 2 }));
    const anyPart = fc
      .tuple(
        fc.constantFrom(undefined, "w", "x", "yy", "z"),
        fc.uniqueArray(anyPoint, { selector: ([bucket]) => bucket }),
      )
      .map(([a, points]) => series(a, ...points.map(([bucket, sum, count]) => `${bucket}:${sum}/${count}`)));
    const anyAggregation = fc.constantFrom("sum" as const, "average" as const);
    fc.assert(
      fc.property(
        fc.array(anyPart),
        anyAggregation,
        fc.integer({ min: 1, max: 6 }),
        (parts, aggregation, limit) => {
          const all = merge(parts, { aggregation });
          const totals = all.map(({ values }) => values.reduce((sum, value) => sum + value, 0));
          expect(totals).toEqual(totals.toSorted((a, b) => b - a));
          expect(merge(parts.toReversed(), { aggregation, limit })).toEqual(all.slice(0, limit));
        },
      ),
    );
  });

  describe("exemplars", () => {
    const withExemplar = (id: number, value: number, labels: Readonly<Record<string, string>>): TimeSeries =>
      create(TimeSeriesSchema, {
        bucket: [1n],
        sum: [value],
        count: [1n],
        exemplars: [
          {
            bucket: 1n,
            timeMs: 1005n,
            profileId: new Uint8Array(16).fill(id),
            value,
            labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
          },
        ],
      });
    const exemplarsOf = (...parts: readonly TimeSeries[]) =>
      merge(parts).flatMap(({ exemplars }) => [...exemplars.values()]);

    it("keeps the highest of each point, without the grouping labels", () => {
      const [exemplar, ...others] = exemplarsOf(
        withExemplar(1, 5, { a: "x", b: "1" }),
        withExemplar(2, 7, { a: "x", b: "2" }),
      );
      expect(exemplar).toMatchObject({ timeMs: 1005, value: 7, labels: [{ name: "b", value: "2" }] });
      expect(others).toEqual([]);
    });

    it("keeps only the labels on which all reports of a profile agree", () => {
      const [exemplar] = exemplarsOf(
        withExemplar(1, 5, { b: "1", c: "1" }),
        withExemplar(1, 7, { b: "1", c: "2" }),
      );
      expect(exemplar).toMatchObject({ value: 7, labels: [{ name: "b", value: "1" }] });
    });

    it("does not depend on the order of the reports", () => {
      const parts = [withExemplar(2, 5, {}), withExemplar(1, 5, {}), withExemplar(3, 4, {})];
      expect(exemplarsOf(...parts)).toEqual(exemplarsOf(...parts.toReversed()));
    });
  });
});
