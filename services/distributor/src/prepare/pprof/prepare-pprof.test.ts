import { gzipSync } from "node:zlib";

import { labelValue, withLabels } from "@hearth/labels";
import { buildPprof, ProtoWriter, type PprofSketch, type SampleSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import {
  prepared,
  rejection,
  rowsOf,
  type InputChanges,
  type RowView,
} from "../../../test/prepare/prepared-view.ts";

const cpu: PprofSketch = {
  sampleTypes: [
    ["samples", "count"],
    ["cpu", "nanoseconds"],
  ],
  periodType: ["cpu", "nanoseconds"],
  period: 10_000_000,
  samples: [],
};

const rowsOfSamples = (samples: readonly SampleSketch[], changes: InputChanges = {}): RowView[] =>
  rowsOf(prepared(buildPprof({ ...cpu, samples }), changes));

/** Returns the samples of the `cpu:nanoseconds` sample type, keyed by label set. */
const cpuRows = (rows: readonly RowView[]): Record<string, RowView["samples"]> =>
  Object.fromEntries(
    rows
      .filter(({ profileType }) => profileType.includes(":cpu:nanoseconds:"))
      .map(({ labels, samples }) => [labels, samples]),
  );

describe("rows of a profile", () => {
  it("exist for each sample type, with its labels and without zeros", () => {
    const rows = rowsOfSamples([
      { stack: ["leaf", "main"], values: [1, 10] },
      { stack: ["main"], values: [0, 5] },
      { stack: ["other", "main"], values: [2, 0] },
    ]);
    expect(rows).toEqual([
      {
        labels: "__name__=process_cpu service_name=shop",
        profileType: "process_cpu:samples:count:cpu:nanoseconds",
        samples: { "leaf;main": 1n, "other;main": 2n },
      },
      {
        labels: "__name__=process_cpu service_name=shop",
        profileType: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
        samples: { "leaf;main": 10n, main: 5n },
      },
    ]);
  });

  it("are identical for a compressed profile, including the ID", () => {
    const body = buildPprof({ ...cpu, samples: [{ stack: ["main"], values: [1, 2] }] });
    const [plain, compressed] = [prepared(body), prepared(gzipSync(body))];
    expect(compressed.services).toEqual(plain.services);
  });

  it("contain the sum of equal samples", () => {
    const rows = rowsOfSamples([
      { stack: ["leaf", "main"], values: [1, 2n ** 53n] },
      { stack: ["leaf", "main"], values: [2, 1] },
      { stack: ["leaf", "main"], values: [3, 2n ** 59n] },
    ]);
    expect(rows.map(({ samples }) => samples)).toEqual([
      { "leaf;main": 6n },
      { "leaf;main": 2n ** 53n + 1n + 2n ** 59n },
    ]);
  });

  it("contain samples without a stack trace", () => {
    expect(rowsOfSamples([{ stack: [], values: [1, 2] }])[0]!.samples).toEqual({ "": 1n });
  });

  it("contain the period and the duration", () => {
    const body = buildPprof({ ...cpu, durationNanos: 15e9, samples: [{ stack: ["a"], values: [1, 1] }] });
    const { rows } = prepared(body).services[0]!.profile;
    expect([...rows.period, ...rows.durationNanos]).toEqual([1e7, 1e7, 15e9, 15e9]);
  });

  it("are missing, without an error, if nothing is left to store", () => {
    const outcome = prepared(buildPprof({ ...cpu, samples: [{ stack: ["a"], values: [0, 0] }] }));
    expect(outcome).toMatchObject({ services: [], counts: { zeroSamples: 1, receivedSamples: 1 } });
  });

  it("rename CPU time in a wall-time profile", () => {
    const body = buildPprof({
      sampleTypes: [
        ["wall", "nanoseconds"],
        ["cpu", "nanoseconds"],
      ],
      periodType: ["wall", "nanoseconds"],
      samples: [{ stack: ["main"], values: [7, 3] }],
    });
    const labels = { __name__: "wall", service_name: "shop" };
    expect(
      rowsOf(prepared(body, { labels })).map(({ profileType, labels }) => `${profileType} ${labels}`),
    ).toEqual([
      "wall:wall:nanoseconds:wall:nanoseconds __name__=wall service_name=shop",
      "process_cpu:cpu:nanoseconds:wall:nanoseconds __name__=process_cpu __name_replaced__=wall service_name=shop",
    ]);
    expect(rowsOf(prepared(body, { labels, limits: { renameWallCpu: false } }))[1]!.profileType).toBe(
      "wall:cpu:nanoseconds:wall:nanoseconds",
    );
  });
});

describe("symbols of a profile", () => {
  it("contain only what stored samples use", () => {
    const body = buildPprof({
      ...cpu,
      samples: [
        { stack: [{ name: "leaf", file: "leaf.go" }, "main"], values: [1, 1] },
        { stack: ["unused"], values: [0, 0] },
      ],
    });
    const { symbols } = prepared(body).services[0]!.profile;
    const text = Buffer.from(symbols.strings.bytes).toString();
    expect(text).toBe("mainleafleaf.go");
    expect(symbols.stacktraces.parent).toHaveLength(3);
  });
});

/**
 * Creates a profile with a single stack, which repeats one location `depth` times. `lines` sets the
 * number of line entries in that location, which represent inlined calls.
 */
function inlined({ lines, depth }: { lines: number; depth: number }): Uint8Array {
  const out = new ProtoWriter();
  for (const text of ["", "cpu", "f"]) out.string(6, text);
  out.message(1, (type) => type.number(1, 1));
  out.message(2, (sample) =>
    sample
      .packed(
        1,
        Array.from({ length: depth }, () => 1),
      )
      .packed(2, [4]),
  );
  out.message(4, (location) => {
    location.number(1, 1);
    for (let n = 0; n < lines; n++) location.message(4, (line) => line.number(1, 1));
  });
  out.message(5, (fn) => fn.number(1, 1).number(2, 2));
  return out.finish();
}

describe("truncation", () => {
  it("keeps the frames nearest the root", () => {
    const outcome = prepared(
      buildPprof({ ...cpu, samples: [{ stack: ["a", "b", "c", "d"], values: [1, 1] }] }),
      {
        limits: { maxProfileStacktraceDepth: 3 },
      },
    );
    expect(rowsOf(outcome)[0]!.samples).toEqual({ "b;c;d": 1n });
    expect(outcome.counts.truncatedStacks).toBe(1);
  });

  it("counts inlined calls as frames and keeps or removes all frames of a location", () => {
    const outcome = prepared(inlined({ lines: 3, depth: 4 }), { limits: { maxProfileStacktraceDepth: 10 } });
    expect(Object.keys(rowsOf(outcome)[0]!.samples)).toEqual([
      Array.from({ length: 9 }, () => "f").join(";"),
    ]);
    expect(outcome.counts.truncatedStacks).toBe(1);
  });

  it.each([
    {
      name: "a single location has more frames than a stack may have",
      profile: { lines: 1001, depth: 1 },
      want: "a location has 1001 lines (inlined calls), but a stack may have at most 1000 frames (max_profile_stacktrace_depth)",
    },
    {
      name: "stacks have far more frames than locations",
      profile: { lines: 500, depth: 500 },
      limits: { maxProfileStacktraceDepth: 0 },
      want: "the stack traces have more than 100000 frames: their locations contain too many inlined calls (lines)",
    },
  ])("is not possible, so the profile is rejected, if $name", ({ profile, limits, want }) => {
    expect(rejection(inlined(profile), { limits: limits ?? {} })).toBe(`malformed_profile: ${want}`);
  });

  it.each([
    { name: "to their last bytes", text: "abcdefgh", want: "efgh" },
    { name: "between characters", text: "aaä€z", want: "€z" },
    { name: "only above the limit", text: "a€", want: "a€" },
  ])("shortens strings $name", ({ text, want }) => {
    const body = buildPprof({
      sampleTypes: [["cpu", "ns"]],
      samples: [{ stack: [text], values: [1] }],
    });
    const outcome = prepared(body, { limits: { maxProfileSymbolValueLengthBytes: 4 } });
    expect(Object.keys(rowsOf(outcome)[0]!.samples)).toEqual([want]);
    expect(outcome.counts.truncatedStrings).toBe(want === text ? 0 : 1);
  });
});

describe("labels of samples", () => {
  const sample = (labels: Record<string, string>, value = 1): SampleSketch => ({
    stack: ["main"],
    values: [1, value],
    labels,
  });

  it("become labels of series unless the series has a label of the same name", () => {
    const rows = rowsOfSamples([
      sample({ job: "a" }),
      sample({ job: "b", service_name: "x" }, 2),
      sample({}, 4),
    ]);
    expect(cpuRows(rows)).toEqual({
      "__name__=process_cpu job=a service_name=shop": { main: 1n },
      "__name__=process_cpu job=b service_name=shop": { main: 2n },
      "__name__=process_cpu service_name=shop": { main: 4n },
    });
  });

  it("are compared regardless of their order", () => {
    const rows = rowsOfSamples([sample({ a: "1", b: "2" }), sample({ b: "2", a: "1" }, 2)]);
    expect(cpuRows(rows)).toEqual({ "__name__=process_cpu a=1 b=2 service_name=shop": { main: 3n } });
  });

  it("are counted but not stored if they are numbers", () => {
    const outcome = prepared(
      buildPprof({ ...cpu, samples: [{ stack: ["a"], values: [1, 1], numberLabels: { bytes: 64 } }] }),
    );
    expect(rowsOf(outcome)[0]!.labels).toBe("__name__=process_cpu service_name=shop");
    expect(outcome.counts.numericLabels).toBe(1);
  });

  const span = "00f067aa0ba902b7";
  const trace = "4bf92f3577b34da6a3ce929d0e0e4736";

  it("stay with the samples if they are span or trace IDs", () => {
    const rows = rowsOfSamples([
      sample({ span_id: span, job: "a" }),
      sample({ span_id: span.toUpperCase(), trace_id: trace, job: "a" }, 2),
      sample({ profile_id: span, job: "a" }, 4),
      sample({ job: "a" }, 8),
    ]);
    expect(cpuRows(rows)).toEqual({
      "__name__=process_cpu job=a service_name=shop": {
        [`main ${span}`]: 5n,
        [`main ${span} ${trace}`]: 2n,
        main: 8n,
      },
    });
  });

  it.each([
    { name: "too short", labels: { span_id: "abc" } },
    { name: "not hex", labels: { span_id: "zz00000000000000" } },
    { name: "a span ID instead of a trace ID", labels: { trace_id: span } },
    { name: "too long", labels: { profile_id: `${span}00` } },
  ])("are counted and removed if a span or trace ID is $name", ({ labels }) => {
    const outcome = prepared(buildPprof({ ...cpu, samples: [sample(labels)] }));
    expect(cpuRows(rowsOf(outcome))).toEqual({ "__name__=process_cpu service_name=shop": { main: 1n } });
    expect(outcome.counts.badSpanIds).toBe(1);
  });
});

describe("relabeling rules", () => {
  const samples: SampleSketch[] = ["a", "b", "c"].map((job, i) => ({
    stack: ["main"],
    values: [1, 2 ** i],
    labels: { job },
  }));
  const body = buildPprof({ ...cpu, samples });

  it("apply to each label set and can drop it", () => {
    const outcome = prepared(
      body,
      {},
      { series: (labels) => (labelValue(labels, "job") === "b" ? undefined : labels) },
    );
    expect(Object.keys(cpuRows(rowsOf(outcome)))).toEqual([
      "__name__=process_cpu job=a service_name=shop",
      "__name__=process_cpu job=c service_name=shop",
    ]);
    expect(outcome.counts.relabelDroppedSamples).toBe(1);
  });

  it("can make label sets equal, whose samples are then summed", () => {
    const outcome = prepared(body, {}, { series: (labels) => withLabels(labels, { job: "" }) });
    expect(cpuRows(rowsOf(outcome))).toEqual({ "__name__=process_cpu service_name=shop": { main: 7n } });
  });

  it("can drop everything, which is not an error", () => {
    const outcome = prepared(body, {}, { series: () => undefined });
    expect(outcome).toMatchObject({ services: [], counts: { relabelDroppedSamples: 3 } });
  });

  it("can assign label sets to several services, each with its own symbols", () => {
    const several = buildPprof({
      ...cpu,
      samples: ["a", "b", "a"].map((job, i) => ({
        stack: [`leaf-${i}`, "main"],
        values: [1, 1],
        labels: { job },
      })),
    });
    const outcome = prepared(
      several,
      {},
      { series: (labels) => withLabels(labels, { service_name: labelValue(labels, "job") }) },
    );
    expect(outcome.services.map(({ serviceName, profile }) => [serviceName, profile.rows.count])).toEqual([
      ["a", 2],
      ["b", 2],
    ]);
    expect(cpuRows(rowsOf(outcome))).toEqual({
      "__name__=process_cpu job=a service_name=a": { "leaf-0;main": 1n, "leaf-2;main": 1n },
      "__name__=process_cpu job=b service_name=b": { "leaf-1;main": 1n },
    });
    expect(Buffer.from(outcome.services[1]!.profile.symbols.strings.bytes).toString()).not.toContain(
      "leaf-0",
    );
  });

  it("can correct labels that would be rejected", () => {
    const relabel = {
      series: (labels: Parameters<typeof withLabels>[0]) => withLabels(labels, { __name__: "corrected" }),
    };
    expect(rowsOf(prepared(body, { labels: { service_name: "s" } }, relabel))[0]!.labels).toContain(
      "__name__=corrected",
    );
  });

  it("can drop sample types, and samples that are zero without them", () => {
    const outcome = prepared(
      buildPprof({
        ...cpu,
        samples: [
          { stack: ["a"], values: [-1, 5] },
          { stack: ["b"], values: [3, 0] },
        ],
      }),
      {},
      { sampleType: (labels) => (labelValue(labels, "__type__") === "samples" ? undefined : labels) },
    );
    expect(rowsOf(outcome)).toEqual([
      {
        labels: "__name__=process_cpu service_name=shop",
        profileType: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
        samples: { a: 5n },
      },
    ]);
    expect(outcome.counts).toMatchObject({ droppedSampleTypes: 1, zeroSamples: 1, negativeValues: 0 });
  });
});

describe("session labels", () => {
  const labels = { __name__: "process_cpu", service_name: "shop", __session_id__: "0500000000000080" };

  it.each([
    { name: "are removed if the tenant has no sessions", maxSessionsPerSeries: 0, want: "" },
    {
      name: "are reduced modulo the limit, as unsigned numbers",
      maxSessionsPerSeries: 4,
      want: "0100000000000000",
    },
  ])("$name", ({ maxSessionsPerSeries, want }) => {
    const rows = rowsOfSamples([{ stack: ["a"], values: [1, 1] }], {
      labels,
      limits: { maxSessionsPerSeries },
    });
    expect(rows[0]!.labels).toBe(
      `__name__=process_cpu ${want && `__session_id__=${want} `}service_name=shop`,
    );
  });
});

describe("the ID of a profile", () => {
  const body = buildPprof({
    ...cpu,
    timeNanos: 1_795_405_220_000_000_000n,
    samples: [{ stack: ["a"], values: [1, 1] }],
  });
  const idOf = (changes: InputChanges = {}): string =>
    Buffer.from(prepared(body, changes).services[0]!.profile.rows.profileId).toString("hex");

  it("depends on its content, so a later retry has the same", () => {
    expect(idOf({ nowNanos: 1_795_405_221_000_000_000n })).toBe(idOf());
  });

  it("is the same for all rows", () => {
    expect(idOf().slice(0, 32)).toBe(idOf().slice(32));
  });

  it.each<{ name: string; changes: InputChanges }>([
    { name: "tenant", changes: { tenant: "other" } },
    { name: "label", changes: { labels: { __name__: "process_cpu", service_name: "shop", pod: "b" } } },
  ])("differs with another $name", ({ changes }) => {
    expect(idOf(changes)).not.toBe(idOf());
  });
});
