import { gzipSync } from "node:zlib";

import { buildPprof, ProtoWriter, type PprofSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import type { Relabel } from "./prepare-input.ts";
import {
  labelsOf,
  nowNanos,
  prepared,
  rejection,
  rowsOf,
  type InputChanges,
} from "../../../test/prepare/prepared-view.ts";

const SECOND = 1_000_000_000n;
const sketch: PprofSketch = {
  sampleTypes: [["cpu", "nanoseconds"]],
  samples: [{ stack: ["leaf", "main"], values: [1] }],
};
const tiny = buildPprof(sketch);
/** The suffix of the error message for a type whose name or unit is too long. */
const TOO_LONG = "bytes, but the limit is 256: move variable parts into labels";

/** Returns a single-sample profile followed by the extra protobuf fields that `write` emits. */
function tinyWith(write: (out: ProtoWriter) => unknown): Uint8Array {
  const out = new ProtoWriter();
  write(out);
  return Buffer.concat([tiny, out.finish()]);
}

describe("profile limits", () => {
  it.each<{ name: string; sketch: Partial<PprofSketch>; limits: InputChanges["limits"]; want: string }>([
    {
      name: "the maximum number of samples",
      sketch: {
        samples: [
          { stack: ["a"], values: [1] },
          { stack: ["b"], values: [1] },
        ],
      },
      limits: { maxProfileStacktraceSamples: 2 },
      want: "accepted",
    },
    {
      name: "too many samples",
      sketch: {
        samples: [
          { stack: ["a"], values: [1] },
          { stack: ["b"], values: [1] },
        ],
      },
      limits: { maxProfileStacktraceSamples: 1 },
      want:
        `samples_limit: the profile with labels '{__name__="process_cpu", service_name="shop"}' exceeds the samples ` +
        "count limit (max_profile_stacktrace_samples, actual: 2, limit: 1); send smaller profiles or raise the limit",
    },
    {
      name: "the maximum number of sample labels",
      sketch: { samples: [{ stack: ["a"], values: [1], labels: { a: "1", b: "2" } }] },
      limits: { maxProfileStacktraceSampleLabels: 2 },
      want: "accepted",
    },
    {
      name: "too many sample labels",
      sketch: { samples: [{ stack: ["a"], values: [1], labels: { a: "1" }, numberLabels: { n: 1 } }] },
      limits: { maxProfileStacktraceSampleLabels: 1 },
      want:
        `sample_labels_limit: the profile with labels '{__name__="process_cpu", service_name="shop"}' exceeds the ` +
        "sample labels limit (max_profile_stacktrace_sample_labels, actual: 2, limit: 1); attach fewer labels or raise the limit",
    },
    {
      name: "no limits",
      sketch: { samples: [{ stack: ["a"], values: [1], labels: { a: "1" } }] },
      limits: {
        maxProfileStacktraceSamples: 0,
        maxProfileStacktraceSampleLabels: 0,
        maxProfileSizeBytes: 0,
        maxProfileStacktraceDepth: 0,
        maxProfileSymbolValueLengthBytes: 0,
      },
      want: "accepted",
    },
  ])("$name", ({ sketch: change, limits, want }) => {
    expect(rejection(buildPprof({ ...sketch, ...change }), { limits: limits ?? {} })).toBe(want);
  });

  it.each([
    {
      name: "too many sample types",
      sampleTypes: Array.from({ length: 1001 }, (_, index): [string, string] => [`t${index}`, "count"]),
      want: "malformed_profile: the profile has 1001 sample types; at most 1000 are accepted",
    },
    {
      name: "a sample type with a long name",
      sampleTypes: [["t".repeat(257), "count"] as const],
      want: `malformed_profile: the name of sample type 0 has 257 ${TOO_LONG}`,
    },
    {
      name: "a sample type with a long unit",
      sampleTypes: [["cpu", "u".repeat(2000)] as const],
      want: `malformed_profile: the unit of sample type 0 has 2000 ${TOO_LONG}`,
    },
    {
      name: "a period type with a long name",
      sampleTypes: [["cpu", "count"] as const],
      periodType: ["p".repeat(257), "count"] as const,
      want: `malformed_profile: the name of the period type has 257 ${TOO_LONG}`,
    },
    {
      name: "sample and period types of the maximum length",
      sampleTypes: [["t".repeat(256), "u".repeat(256)] as const],
      periodType: ["p".repeat(256), "u".repeat(256)] as const,
      want: "accepted",
    },
  ])("$name", ({ sampleTypes, periodType, want }) => {
    const samples = [{ stack: ["a"], values: sampleTypes.map(() => 1) }];
    expect(rejection(buildPprof({ sampleTypes, samples, ...(periodType && { periodType }) }))).toBe(want);
  });

  it("apply to the total text of all profile types of a profile", () => {
    const nameOf = (length: number): string => "n".repeat(length);
    const sampleTypes = Array.from({ length: 64 }, (_, n): [string, string] => [String(100 + n), "bytes"]);
    const body = buildPprof({
      sampleTypes,
      samples: [
        { stack: ["a"], values: sampleTypes.map(() => 1), labels: { pod: "1" } },
        { stack: ["a"], values: sampleTypes.map(() => 1), labels: { pod: "2" } },
      ],
    });
    const push = (length: number): InputChanges => ({
      labels: { __name__: nameOf(length), service_name: "shop" },
    });
    const stored = new Set(rowsOf(prepared(body, push(1012))).map(({ profileType }) => profileType));
    expect([...stored].join("").length).toBe(65_536);
    expect(rejection(body, push(1013))).toBe(
      "malformed_profile: the profile types have 65600 bytes in total: names=1 sample_types=64; at most 65536 " +
        "are accepted; send fewer sample types or shorter names, and move variable parts into labels",
    );
    const podIntoName: Relabel = (labels) =>
      labels.map(({ name, value }) => {
        const pod = labels.find((label) => label.name === "pod")?.value ?? "";
        return { name, value: name === "__name__" ? value + pod : value };
      });
    expect(rejection(body, push(1000), { series: podIntoName })).toMatch(/names=2 sample_types=64/u);
  });

  it.each([
    { name: "plain", body: tiny },
    { name: "compressed", body: gzipSync(tiny) },
  ])("apply to the decompressed size of a $name profile", ({ body }) => {
    expect(rejection(body, { limits: { maxProfileSizeBytes: tiny.length } })).toBe("accepted");
    expect(rejection(body, { limits: { maxProfileSizeBytes: tiny.length - 1 } })).toMatch(
      /^profile_size_limit: .*max_profile_size_bytes/u,
    );
  });
});

describe("the time of a profile", () => {
  const at = (timeNanos: bigint, limits: InputChanges["limits"] = {}): string =>
    rejection(buildPprof({ ...sketch, timeNanos }), { limits });
  const hour = 3600n * SECOND;

  it.each([
    { name: "now", timeNanos: nowNanos, want: "accepted" },
    { name: "less than an hour ago", timeNanos: nowNanos - hour + 1n, want: "accepted" },
    { name: "less than ten minutes ahead", timeNanos: nowNanos + 600n * SECOND - 1n, want: "accepted" },
    { name: "an hour ago", timeNanos: nowNanos - hour, want: "not_in_ingestion_window" },
    { name: "ten minutes ahead", timeNanos: nowNanos + 600n * SECOND, want: "not_in_ingestion_window" },
  ])("$name", ({ timeNanos, want }) => {
    expect(at(timeNanos).split(":")[0]).toBe(want);
  });

  it.each([
    {
      name: "the allowed age",
      timeNanos: nowNanos - 8n * 24n * hour,
      want: / starts 1w ago .* clock/,
    },
    {
      name: "the unit, if it seems to be wrong",
      timeNanos: nowNanos / 1_000_000n,
      want: /nanoseconds$/,
    },
  ])("is rejected with a message that names $name", ({ timeNanos, want }) => {
    expect(at(timeNanos, { rejectOlderThanMs: 7 * 86_400_000 })).toMatch(want);
  });

  it("is unrestricted if the limits are off", () => {
    const off = { rejectOlderThanMs: 0, rejectNewerThanMs: 0 };
    expect([at(1n, off), at(2n ** 62n, off)]).toEqual(["accepted", "accepted"]);
  });

  it.each([0n, -5n])("is the current time if it is %p", (timeNanos) => {
    const { services } = prepared(buildPprof({ ...sketch, timeNanos }));
    expect(services[0]!.profile.rows.timeMs[0]).toBe(Number(nowNanos / 1_000_000n));
  });

  it("is stored with nanosecond precision", () => {
    const { rows } = prepared(buildPprof({ ...sketch, timeNanos: nowNanos + 123_456_789n })).services[0]!
      .profile;
    expect([rows.timeMs[0], rows.timeRestNanos[0]]).toEqual([Number(nowNanos / 1_000_000n) + 123, 456_789]);
  });
});

describe("the structure of a profile", () => {
  it.each([
    { name: "no sample types", body: buildPprof({ sampleTypes: [], samples: [] }), message: "empty profile" },
    { name: "no bytes at all", body: new Uint8Array(0), message: "empty profile" },
    {
      name: "a location with id 0",
      body: tinyWith((out) => out.message(4, () => 0)),
      message: "location id is 0; ids start at 1",
    },
    {
      name: "a function with id 0",
      body: tinyWith((out) => out.message(5, () => 0)),
      message: "function id is 0; ids start at 1",
    },
    {
      name: "a sample with too few values",
      body: tinyWith((out) => out.message(2, () => 0)),
      message: "sample value length mismatch",
    },
    {
      name: "samples with too many and too few values",
      body: tinyWith((out) => out.message(2, (sample) => sample.packed(2, [1, 2])).message(2, () => 0)),
      message: "sample value length mismatch",
    },
    {
      name: "a first string that is not empty",
      body: new ProtoWriter()
        .message(1, () => 0)
        .string(6, "zero")
        .finish(),
      message: "string 0 should be empty string",
    },
    {
      name: "no strings",
      body: new ProtoWriter().message(1, () => 0).finish(),
      message: "string 0 should be empty string",
    },
    {
      name: "a sample type with an index out of range",
      body: tinyWith((out) =>
        out.message(2, (s) => s.packed(2, [1, 1])).message(1, (type) => type.number(1, 99)),
      ),
      message: "sample value length mismatch",
    },
    {
      name: "a function name with an index out of range",
      body: tinyWith((out) => out.message(5, (fn) => fn.number(1, 9).number(2, 99))),
      message: "function name string index out of range",
    },
    {
      name: "a negative index",
      body: tinyWith((out) => out.message(5, (fn) => fn.number(1, 9).number(4, -1))),
      message: "function file name string index out of range",
    },
    {
      name: "the system name of a function with an index out of range",
      body: tinyWith((out) => out.message(5, (fn) => fn.number(1, 9).number(3, 2n ** 40n))),
      message: "function system name string index out of range",
    },
    {
      name: "the file of a mapping with an index out of range",
      body: tinyWith((out) => out.message(3, (mapping) => mapping.number(1, 1).number(5, 66))),
      message: "mapping file name string index out of range",
    },
    {
      name: "the build id of a mapping with an index out of range",
      body: tinyWith((out) => out.message(3, (mapping) => mapping.number(1, 1).number(6, 66))),
      message: "mapping build id string index out of range",
    },
    {
      name: "the key of a label with an index out of range",
      body: tinyWith((out) =>
        out.message(2, (s) => s.packed(2, [1]).message(3, (label) => label.number(1, 55))),
      ),
      message: "sample label string index out of range",
    },
    {
      name: "a period type with an index out of range",
      body: tinyWith((out) => out.message(11, (type) => type.number(2, 55))),
      message: "period type string index out of range",
    },
    {
      name: "a comment with an index out of range",
      body: tinyWith((out) => out.packed(13, [1, 55])),
      message: "comment string index out of range",
    },
    {
      name: "two functions with the same id",
      body: tinyWith((out) => out.message(5, (fn) => fn.number(1, 2))),
      message: "several functions have the id 2; each needs a unique id",
    },
    {
      name: "two locations with the same id",
      body: tinyWith((out) => out.message(4, (location) => location.number(1, 1))),
      message: "several locations have the id 1; each needs a unique id",
    },
    {
      name: "two mappings with the same 64-bit id",
      body: tinyWith((out) =>
        out
          .message(3, (mapping) => mapping.number(1, 2n ** 63n))
          .message(3, (mapping) => mapping.number(1, 2n ** 63n)),
      ),
      message: "several mappings have the id 9223372036854775808; each needs a unique id",
    },
    {
      name: "a function name that is not UTF-8",
      body: tinyWith((out) =>
        out.message(5, (fn) => fn.number(1, 9).number(2, 5)).bytes(6, Uint8Array.of(0x6d, 0xff, 0xfe)),
      ),
      message: "function name is not valid UTF-8: 'm\ufffd\ufffd' (hex 6dfffe)",
    },
    {
      name: "a sample type that is not UTF-8, of which the message shows the start",
      body: new ProtoWriter()
        .message(1, (type) => type.number(1, 1))
        .string(6, "")
        .bytes(6, new Uint8Array(200).fill(0xff))
        .finish(),
      message: `sample type is not valid UTF-8: '${"\ufffd".repeat(32)}' (hex ${"ff".repeat(32)}…)`,
    },
  ])("rejects $name", ({ body, message }) => {
    expect(rejection(body)).toMatch(/^malformed_profile: /u);
    expect(rejection(body)).toContain(message);
  });

  it.each([
    { name: "0, which means that they have none", ids: [0, 0] },
    { name: "distinct only in their upper half", ids: [2n ** 32n + 1n, 2n ** 33n + 1n] },
  ])("accepts mappings whose ids are $name", ({ ids }) => {
    const body = tinyWith((out) => {
      for (const id of ids) out.message(3, (mapping) => mapping.number(1, id));
    });
    expect(rejection(body)).toBe("accepted");
  });

  it.each([
    { name: "arbitrary bytes", body: Uint8Array.of(0x0e, 1, 2), message: "not valid protobuf" },
    {
      name: "truncated gzip data",
      body: gzipSync(tiny).subarray(0, -12),
      message: "gzip: it ends unexpectedly after",
    },
    { name: "gzip inside gzip", body: gzipSync(gzipSync(tiny)), message: "compressed twice" },
    {
      name: "a Push request, which decodes as a profile without strings",
      body: new ProtoWriter()
        .message(1, (series) =>
          series
            .message(1, (label) => label.string(1, "__name__").string(2, "process_cpu"))
            .message(2, (sample) => sample.bytes(1, tiny)),
        )
        .finish(),
      message: "looks like a Push request",
    },
  ])("rejects $name as malformed", ({ body, message }) => {
    expect(rejection(body)).toMatch(new RegExp(`^malformed_profile: .*${message}`, "u"));
  });
});

describe("labels of a profile", () => {
  it.each([
    {
      name: "without a name",
      labels: { service_name: "shop" },
      want: `invalid_labels: invalid labels '{service_name="shop"}': label __name__ is missing or empty; set it to the kind of profile, such as process_cpu or memory`,
    },
    {
      name: "with an empty service name",
      labels: [...labelsOf({ __name__: "x" }), { name: "service_name", value: "" }],
      want: `missing_labels: invalid labels '{__name__="x"}': service name is not provided; set the label service_name`,
    },
    {
      name: "with a repeated name",
      labels: [...labelsOf({ __name__: "x", service_name: "s", pod: "a" }), { name: "pod", value: "b" }],
      want:
        `duplicate_label_names: profile with labels '{__name__="x", pod="a", pod="b", service_name="s"}' ` +
        "has duplicate label name: 'pod'; send each name once",
    },
  ])("$name are rejected", ({ labels, want }) => {
    expect(rejection(tiny, { labels })).toBe(want);
  });

  it("with a repeated name are rejected before relabeling rules apply", () => {
    const labels = [...labelsOf({ __name__: "x", pod: "a" }), { name: "pod", value: "a" }];
    expect(rejection(tiny, { labels }, { series: (set) => set })).toMatch(
      /^duplicate_label_names: .*'pod'; send each name once$/u,
    );
  });

  it("are validated before the profile is decoded", () => {
    expect(rejection(Uint8Array.of(0xff), { labels: {} })).toMatch(/^invalid_labels/u);
  });

  it("get a default service name", () => {
    expect(prepared(tiny, { labels: { __name__: "x" } }).services[0]!.serviceName).toBe("unknown_service");
  });

  it("get underscores instead of dots if the tenant wants it", () => {
    const labels = { __name__: "x", service_name: "s", "a.b": "1" };
    const rows = rowsOf(prepared(tiny, { labels, limits: { disableLabelSanitization: false } }));
    expect(rows[0]!.labels).toBe("__name__=x a_b=1 service_name=s");
  });
});
