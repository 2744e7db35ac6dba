import { buildPprof, type PprofSketch, type SampleSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { prepared, rejection, rowsOf, type RowView } from "../../../test/prepare/prepared-view.ts";

const HEAP: PprofSketch["sampleTypes"] = [
  ["alloc_objects", "count"],
  ["alloc_space", "bytes"],
  ["inuse_objects", "count"],
  ["inuse_space", "bytes"],
];
const CPU: PprofSketch["sampleTypes"] = [
  ["samples", "count"],
  ["cpu", "nanoseconds"],
];

/** Returns the samples of each stored row, keyed by sample type name. */
function samplesByType(rows: readonly RowView[]): Record<string, RowView["samples"]> {
  return Object.fromEntries(rows.map(({ profileType, samples }) => [profileType.split(":")[1]!, samples]));
}

describe("negative values", () => {
  it.each<{
    name: string;
    sampleTypes: PprofSketch["sampleTypes"];
    samples: readonly SampleSketch[];
    want: Record<string, RowView["samples"]>;
    negativeValues: number;
  }>([
    {
      name: "only affect their own sample type",
      sampleTypes: HEAP,
      samples: [{ stack: ["parse"], values: [10, 1000, 3, -700] }],
      want: { alloc_objects: { parse: 10n }, alloc_space: { parse: 1000n }, inuse_objects: { parse: 3n } },
      negativeValues: 1,
    },
    {
      name: "reduce other values of the same stack trace",
      sampleTypes: HEAP,
      samples: [
        { stack: ["parse"], values: [1, 100, 1, 100], numberLabels: { bytes: 100 } },
        { stack: ["parse"], values: [1, 700, -1, -700], numberLabels: { bytes: 700 } },
        { stack: ["keep"], values: [0, 0, -1, -10] },
        { stack: ["keep"], values: [0, 0, 3, 30] },
      ],
      want: {
        alloc_objects: { parse: 2n },
        alloc_space: { parse: 800n },
        inuse_objects: { keep: 2n },
        inuse_space: { keep: 20n },
      },
      negativeValues: 1,
    },
    {
      name: "reduce other values of the same stack trace if pprof marks them as the base of a difference",
      sampleTypes: [["space", "bytes"]],
      samples: [
        { stack: ["parse"], values: [700] },
        { stack: ["parse"], values: [-100], labels: { "pprof::base": "true" } },
      ],
      want: { space: { parse: 600n } },
      negativeValues: 0,
    },
    {
      name: "are recognized if their lowest 52 bits are 0",
      sampleTypes: [["space", "bytes"]],
      samples: [
        { stack: ["parse"], values: [2n ** 53n + 5n] },
        { stack: ["parse"], values: [-(2n ** 53n)] },
        { stack: ["free"], values: [-(2n ** 52n)] },
      ],
      want: { space: { parse: 5n } },
      negativeValues: 1,
    },
    {
      name: "do not reduce values with other labels",
      sampleTypes: [["space", "bytes"]],
      samples: [
        { stack: ["parse"], values: [100], labels: { job: "a" } },
        { stack: ["parse"], values: [-700], labels: { job: "b" } },
      ],
      want: { space: { parse: 100n } },
      negativeValues: 1,
    },
    {
      name: "invalidate all values of a stack trace if one of them is the number of samples",
      sampleTypes: CPU,
      samples: [
        { stack: ["bad"], values: [4, -40] },
        { stack: ["worse"], values: [-(2n ** 63n), 40] },
        { stack: ["good"], values: [1, 10] },
      ],
      want: { samples: { good: 1n }, cpu: { good: 10n } },
      negativeValues: 2,
    },
  ])("$name", ({ sampleTypes, samples, want, negativeValues }) => {
    const outcome = prepared(buildPprof({ sampleTypes, samples }));
    expect(samplesByType(rowsOf(outcome))).toEqual(want);
    expect(outcome.counts.negativeValues).toBe(negativeValues);
  });

  it("leave no symbols of stack traces that are not stored", () => {
    const samples = [
      { stack: ["freed"], values: [-1] },
      { stack: ["kept"], values: [1] },
    ];
    const { services } = prepared(buildPprof({ sampleTypes: [["space", "bytes"]], samples }));
    expect(Buffer.from(services[0]!.profile.symbols.strings.bytes).toString()).toBe("kept");
  });
});

describe("the total of a sample type", () => {
  const half = 2n ** 59n;
  const leaf = (name: string, value: bigint, labels = {}): SampleSketch => ({
    stack: [name],
    values: [value],
    labels,
  });

  it.each<{ name: string; samples: readonly SampleSketch[]; isAccepted: boolean }>([
    { name: "just below 2^60", samples: [leaf("a", half), leaf("b", half - 512n)], isAccepted: true },
    { name: "of one value", samples: [leaf("a", 2n ** 60n)], isAccepted: false },
    { name: "of one value near 2^62", samples: [leaf("a", 2n ** 62n - 1n)], isAccepted: false },
    { name: "of one stack", samples: [leaf("a", half), leaf("a", half)], isAccepted: false },
    { name: "of several stacks", samples: [leaf("a", half), leaf("b", half)], isAccepted: false },
    {
      name: "of several series",
      samples: [leaf("a", half, { job: "a" }), leaf("a", half, { job: "b" })],
      isAccepted: false,
    },
    {
      name: "which negative values do not reduce",
      samples: [leaf("a", 2n ** 61n), leaf("b", -(2n ** 61n))],
      isAccepted: false,
    },
    { name: "that is negative", samples: [leaf("a", -(2n ** 63n))], isAccepted: true },
  ])("is checked $name: accepted $isAccepted", ({ samples, isAccepted }) => {
    const outcome = rejection(buildPprof({ sampleTypes: [["cpu", "nanoseconds"]], samples }));
    const tooLarge =
      /^malformed_profile: values of sample type 'cpu' add up to .* nanoseconds; .* below 2\^60/u;
    expect(outcome).toMatch(isAccepted ? /^accepted$/u : tooLarge);
  });
});

it("only shows the start of a long sample type in an error", () => {
  const sampleTypes: PprofSketch["sampleTypes"] = [["x".repeat(256), "y".repeat(256)]];
  const samples = [{ stack: ["a"], values: [2n ** 60n] }];
  expect(rejection(buildPprof({ sampleTypes, samples })).length).toBeLessThan(400);
});

describe("sample types", () => {
  it("get underscores instead of dashes, without changing equal strings", () => {
    const rows = rowsOf(
      prepared(
        buildPprof({
          sampleTypes: [["cpu-time", "nanoseconds"]],
          samples: [{ stack: ["cpu-time"], values: [1] }],
        }),
      ),
    );
    expect(samplesByType(rows)).toEqual({ cpu_time: { "cpu-time": 1n } });
  });

  it("are summed if they are repeated", () => {
    const sampleTypes: PprofSketch["sampleTypes"] = [
      ["alloc-space", "bytes"],
      ["alloc_space", "count"],
      ["alloc_space", "bytes"],
    ];
    const outcome = prepared(buildPprof({ sampleTypes, samples: [{ stack: ["a"], values: [1, 2, 4] }] }));
    expect(rowsOf(outcome).map(({ profileType, samples }) => [profileType, samples])).toEqual([
      ["process_cpu:alloc_space:bytes::", { a: 5n }],
      ["process_cpu:alloc_space:count::", { a: 2n }],
    ]);
    expect(outcome.counts.droppedSampleTypes).toBe(0);
  });

  it("get underscores instead of colons, so that they can be queried", () => {
    const sampleTypes: PprofSketch["sampleTypes"] = [["gc:pause", "nanoseconds"]];
    const [row] = rowsOf(prepared(buildPprof({ sampleTypes, samples: [{ stack: ["a"], values: [1] }] })));
    expect(row!.profileType).toBe("process_cpu:gc_pause:nanoseconds::");
  });

  it("may lack names if there are no samples, for /ingest and Push", () => {
    const sampleTypes: PprofSketch["sampleTypes"] = [
      ["", ""],
      ["", ""],
    ];
    const body = buildPprof({ sampleTypes, samples: [] });
    const ingest = { spyName: "gospy", fromNanos: 0n };
    expect(prepared(body).services).toEqual([]);
    expect(prepared(body, { labels: { service_name: "shop" }, ingest }).services).toEqual([]);
  });
});
