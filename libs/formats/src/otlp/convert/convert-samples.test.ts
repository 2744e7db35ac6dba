import type { JsonObject } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { type ConvertedExport } from "../index.ts";
import { convert, convertOne, PLAIN, samplesOfOne, TIMES } from "../../../test/otlp/convert-sketch.ts";
import {
  attribute,
  DICTIONARY,
  profileSketch,
  stringIndex,
  STRINGS,
  typeSketch,
  type ExportSketch,
  type SampleSketch,
} from "../../../test/otlp/sketch.ts";

describe("values", () => {
  it.each<{ name: string; samples: readonly SampleSketch[]; profile?: JsonObject; want: readonly string[] }>([
    { name: "a single value", samples: [{ stackIndex: 1, values: [3] }], profile: PLAIN, want: ["main=3"] },
    {
      name: "timestamps without values count 1 each",
      samples: [{ stackIndex: 1, timestampsUnixNano: TIMES }],
      profile: PLAIN,
      want: ["main=3"],
    },
    {
      name: "values with as many timestamps are summed",
      samples: [{ stackIndex: 1, values: [3, 4, 5], timestampsUnixNano: TIMES }],
      profile: PLAIN,
      want: ["main=12"],
    },
    {
      name: "one value with several timestamps counts once",
      samples: [{ stackIndex: 1, values: [5], timestampsUnixNano: TIMES }],
      profile: PLAIN,
      want: ["main=5"],
    },
    {
      name: "CPU sample counts are multiplied by the period",
      samples: [{ stackIndex: 1, values: [3] }],
      want: ["main=30"],
    },
    {
      name: "products above 2^53 are exact",
      samples: [{ stackIndex: 1, values: ["900719925474099"] }],
      profile: { period: "1001" },
      want: [`main=${900_719_925_474_099n * 1001n}`],
    },
    {
      name: "sums above 2^53 are exact",
      samples: [
        { stackIndex: 1, values: ["9007199254740993"] },
        { stackIndex: 1, values: ["9007199254740991"] },
      ],
      profile: PLAIN,
      want: ["main=18014398509481984"],
    },
    {
      name: "negative values and zeros are dropped",
      samples: [
        { stackIndex: 1, values: [-3] },
        { stackIndex: 2, values: [0] },
        { stackIndex: 3, values: [1] },
      ],
      profile: PLAIN,
      want: ["main;serve;spin=1"],
    },
    {
      name: "values of one stack are summed before negative sums are dropped",
      samples: [
        { stackIndex: 1, values: [100] },
        { stackIndex: 1, values: [-700] },
        { stackIndex: 2, values: [-1] },
        { stackIndex: 2, values: [3] },
      ],
      profile: PLAIN,
      want: ["main;serve=2"],
    },
    {
      name: "samples with the same stack and span are summed",
      samples: [
        { stackIndex: 2, values: [1] },
        { stackIndex: 2, values: [2], linkIndex: 1 },
        { stackIndex: 2, values: [4] },
        { stackIndex: 2, values: [8], linkIndex: 1 },
      ],
      profile: PLAIN,
      want: ["main;serve=5", "main;serve=10@1112131415161718"],
    },
    { name: "a sample without a stack is kept", samples: [{ values: [2] }], profile: PLAIN, want: ["=2"] },
  ])("$name", ({ samples, profile, want }) => {
    expect(samplesOfOne(samples, profile)).toEqual(want);
  });

  it("names sample types as in pprof profiles", () => {
    const stringTable = STRINGS.with(stringIndex("custom"), "cpu-time");
    const profile = { sampleType: typeSketch("custom", "nanoseconds") };
    const { profiles } = convertOne([{ values: [1] }], profile, { stringTable });
    expect(profiles[0]!.header.sampleTypes).toEqual([{ type: "cpu_time", unit: "nanoseconds" }]);
  });

  it.each([
    { name: "the name of its sample type", field: "sample_type", type: ["custom", "nanoseconds"] },
    { name: "the unit of its sample type", field: "sample_type", type: ["nanoseconds", "custom"] },
    { name: "the name of its period type", field: "period_type", type: ["custom", "nanoseconds"] },
  ] as const)("rejects a profile if $name is too long", ({ field, type: [type, unit] }) => {
    const profile = {
      sampleType: typeSketch("cpu", "nanoseconds"),
      period: "1",
      [field === "sample_type" ? "sampleType" : "periodType"]: typeSketch(type, unit),
    };
    const converted = (length: number): ConvertedExport =>
      convertOne([{ values: [1] }], profile, {
        stringTable: STRINGS.with(stringIndex("custom"), "x".repeat(length)),
      });
    expect(converted(256).rejections).toEqual([]);
    const part = type === "custom" ? "name" : "unit";
    const message = `the ${part} of ${field} has 257 bytes, but the limit is 256: move variable parts into labels`;
    expect(converted(257).rejections).toMatchObject([{ index: 0, reason: "malformed_profile", message }]);
  });

  it("rejects profiles once the types of an export are too long in total, and keeps the others", () => {
    const names = Array.from({ length: 300 }, (_, n) => `${100 + n}`.padEnd(256, "x"));
    const stringTable = [...STRINGS, ...names];
    const profiles = [...names.keys(), 0].map((n) =>
      profileSketch([{ values: [1] }], {
        sampleType: { typeStrindex: STRINGS.length + n, unitStrindex: stringIndex("bytes") },
        period: "0",
      }),
    );
    const { profiles: kept, rejections } = convert({ profiles, dictionary: { stringTable } });
    // Each profile type has the form `name:name:bytes::` and uses 521 bytes of the 65,536-byte
    // limit.
    const capacity = Math.floor(65_536 / 521);
    expect(kept.map(({ index }) => index)).toEqual([...Array.from({ length: capacity }, (_, n) => n), 300]);
    expect(rejections[0]).toMatchObject({
      index: capacity,
      message: expect.stringMatching(
        /^the 126 profile types of the export have \d+ bytes in total, and the limit is 65536/u,
      ),
    });
  });

  it("counts dropped samples", () => {
    const { counts } = convertOne(
      [
        { stackIndex: 1, values: [-3] },
        { stackIndex: 2, values: [0] },
        { stackIndex: 3, values: [0] },
        { stackIndex: 3, values: [1] },
      ],
      PLAIN,
    );
    expect(counts).toMatchObject({
      receivedProfiles: 1,
      receivedSamples: 4,
      negativeValues: 1,
      zeroSamples: 2,
    });
  });
});

describe("the header of a profile", () => {
  it.each<{ name: string; profile: JsonObject; want: object }>([
    {
      name: "time, duration and period as received",
      profile: { durationNano: "5000000000" },
      want: { timeNanos: 1_772_445_660_000_000_000n, durationNanos: 5e9, period: 10 },
    },
    {
      name: "the current time if the time is missing",
      profile: { timeUnixNano: "0" },
      want: { timeNanos: 99n },
    },
    { name: "no duration if it is missing", profile: {}, want: { durationNanos: 0 } },
    {
      name: "no period type without a period",
      profile: { period: "0" },
      want: { period: 0, periodType: undefined },
    },
    {
      name: "no period without a period type",
      profile: { periodType: null },
      want: { period: 0, periodType: undefined },
    },
    {
      name: "no period if it is negative",
      profile: { period: "-5" },
      want: { period: 0, periodType: undefined },
    },
  ])("has $name", ({ profile, want }) => {
    expect(convertOne([{ values: [1] }], profile).profiles[0]!.header).toMatchObject(want);
  });
});

describe("spans", () => {
  it.each([
    {
      name: "both ids",
      link: { traceId: "AQIDBAUGBwgJCgsMDQ4PEA==", spanId: "ERITFBUWFxg=" },
      span: "1112131415161718",
      trace: "0102030405060708090a0b0c0d0e0f10",
    },
    {
      name: "a trace id with the wrong length is ignored",
      link: { traceId: "AQID", spanId: "ERITFBUWFxg=" },
      span: "1112131415161718",
      trace: "0".repeat(32),
    },
    {
      name: "a span id with the wrong length is ignored",
      link: { traceId: "AQIDBAUGBwgJCgsMDQ4PEA==", spanId: "ERI=" },
      span: "0".repeat(16),
      trace: "0102030405060708090a0b0c0d0e0f10",
    },
  ])("come from links: $name", ({ link, span, trace }) => {
    const { profiles } = convertOne([{ values: [1], linkIndex: 1 }], {}, { linkTable: [{}, link] });
    const group = profiles[0]!.groups[0]!;
    expect(Buffer.from(group.spanId!).toString("hex")).toBe(span);
    expect(Buffer.from(group.traceId!).toString("hex")).toBe(trace);
  });

  it("are absent if no sample has one", () => {
    const { profiles } = convertOne([{ values: [1] }]);
    expect(profiles[0]!.groups[0]).toMatchObject({ spanId: undefined, traceId: undefined });
  });
});

describe("the payload that identifies a profile", () => {
  const payloads = (sketch: ExportSketch): string[] =>
    convert(sketch).profiles.map(({ payload }) => Buffer.from(payload).toString("hex"));
  const profile = profileSketch([
    { stackIndex: 3, values: [1] },
    { stackIndex: 2, values: [2], linkIndex: 1 },
  ]);

  it("does not depend on the numbering of the dictionary", () => {
    const table = DICTIONARY["stackTable"] as JsonObject[];
    const renumbered = profileSketch([
      { stackIndex: 1, values: [1] },
      { stackIndex: 3, values: [2], linkIndex: 1 },
    ]);
    const dictionary = { stackTable: [{}, table[3]!, table[1]!, table[2]!] };
    expect(payloads({ profiles: [renumbered], dictionary })).toEqual(payloads({ profiles: [profile] }));
  });

  it.each<{ name: string; other: ExportSketch }>([
    {
      name: "a value",
      other: {
        profiles: [
          profileSketch([
            { stackIndex: 3, values: [1] },
            { stackIndex: 2, values: [3], linkIndex: 1 },
          ]),
        ],
      },
    },
    {
      name: "a stack",
      other: {
        profiles: [
          profileSketch([
            { stackIndex: 3, values: [1] },
            { stackIndex: 1, values: [2], linkIndex: 1 },
          ]),
        ],
      },
    },
    {
      name: "a span",
      other: {
        profiles: [
          profileSketch([
            { stackIndex: 3, values: [1] },
            { stackIndex: 2, values: [2] },
          ]),
        ],
      },
    },
    {
      name: "a resource attribute, even one that does not become a label",
      other: { profiles: [profile], resource: [{ key: "process.pid", value: { intValue: "5" } }] },
    },
  ])("depends on $name", ({ other }) => {
    expect(payloads(other)).not.toEqual(payloads({ profiles: [profile] }));
  });

  it("differs between identical profiles of one export, and is reproducible", () => {
    const twice = payloads({ profiles: [profile, profile] });
    expect(new Set(twice).size).toBe(2);
    expect(payloads({ profiles: [profile, profile] })).toEqual(twice);
  });
});

describe("attributes of mappings", () => {
  const ids = [
    attribute("process.executable.build_id.htlhash", { stringValue: "htl" }),
    attribute("process.executable.build_id.go", { stringValue: "go" }),
    attribute("process.executable.build_id.gnu", { stringValue: "gnu" }),
    attribute("thread.name", { stringValue: "other" }),
  ];

  it.each([
    { indexes: [1, 2, 3], want: "gnu" },
    { indexes: [2, 1, 4], want: "htl" },
    { indexes: [4, 2], want: "go" },
    { indexes: [4, 9], want: "" },
  ])("determine the build id: '$want'", ({ indexes, want }) => {
    const { symbols } = convertOne(
      [{ stackIndex: 1, values: [1] }],
      {},
      { attributeTable: [{}, ...ids], mappingTable: [{}, { attributeIndices: indexes }] },
    );
    const { offsets, bytes } = symbols.strings;
    const texts = Array.from(symbols.mappings.buildId, (id) =>
      new TextDecoder().decode(bytes.subarray(offsets[id], offsets[id + 1])),
    );
    expect(texts).toEqual(["", "", want]);
  });
});
