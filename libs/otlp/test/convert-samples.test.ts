import type { JsonObject } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import {
  convertOtlpExport,
  decodeOtlpExport,
  DEFAULT_CONVERT_LIMITS,
  MAX_REJECTIONS,
  type ConvertedExport,
  type ConvertOptions,
} from "../src/index.ts";
import { linesOf, samplesOf } from "./readable.ts";
import {
  attribute,
  DICTIONARY,
  encodeCurrent,
  exportSketch,
  profileSketch,
  stringIndex,
  STRINGS,
  typeSketch,
  type ExportSketch,
  type SampleSketch,
} from "./sketch.ts";

function convert(sketch: ExportSketch, options: Partial<ConvertOptions> = {}): ConvertedExport {
  const exported = decodeOtlpExport(encodeCurrent(exportSketch(sketch)));
  return convertOtlpExport(exported, { nowNanos: 99n, limits: DEFAULT_CONVERT_LIMITS, ...options });
}

function convertOne(
  samples: readonly SampleSketch[],
  profile: JsonObject = {},
  dictionary: JsonObject = {},
): ConvertedExport {
  return convert({ profiles: [profileSketch(samples, profile)], dictionary });
}

/**
 * Converts an export that contains a single profile, and returns the resulting samples as strings.
 */
function samplesOfOne(samples: readonly SampleSketch[], profile: JsonObject = {}): string[] {
  const { profiles, symbols } = convertOne(samples, profile);
  return profiles.flatMap(({ groups }) => groups.flatMap((group) => samplesOf(symbols, group)));
}

const OTHER: JsonObject = { sampleType: typeSketch("custom", "nanoseconds"), period: "0" };
const PLAIN: JsonObject = { sampleType: typeSketch("inuse_space", "bytes"), period: "0" };
const TIMES = ["1", "2", "3"];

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
    expect(profiles[0]!.head.sampleTypes).toEqual([{ type: "cpu_time", unit: "nanoseconds" }]);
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
    expect(converted(257).rejections).toEqual([{ index: 0, reason: "malformed_profile", message }]);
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
    const room = Math.floor(65_536 / 521);
    expect(kept.map(({ index }) => index)).toEqual([...Array.from({ length: room }, (_, n) => n), 300]);
    expect(rejections[0]).toMatchObject({
      index: room,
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

describe("rejections", () => {
  it.each<{
    name: string;
    samples?: readonly SampleSketch[];
    profile?: JsonObject;
    dictionary?: JsonObject;
    want: RegExp;
  }>([
    { name: "no sample type", profile: { sampleType: null }, want: /no sample type/ },
    {
      name: "only an original payload",
      samples: [],
      profile: { sampleType: null, originalPayloadFormat: "pprof", originalPayload: "AQID" },
      want: /only an original_payload of 3 bytes, which is ignored; .+ \/ingest/,
    },
    {
      name: "only an original payload, with a type",
      samples: [],
      profile: { originalPayload: "AQID" },
      want: /only an original_payload of 3 bytes/,
    },
    { name: "a sample type without a name", profile: { sampleType: {} }, want: /no sample type/ },
    {
      name: "a type index out of range",
      profile: { sampleType: { typeStrindex: 99 } },
      want: /string index is out of range: it is 99, but string_table has \d+ entries/,
    },
    {
      name: "a stack index out of range",
      samples: [{ stackIndex: 9, values: [1] }],
      want: /stack index is out of range/,
    },
    {
      name: "a negative stack index",
      samples: [{ stackIndex: -1, values: [1] }],
      want: /stack index is out of range: it is negative/,
    },
    {
      name: "a link index out of range",
      samples: [{ linkIndex: 2, values: [1] }],
      want: /link index is out of range/,
    },
    {
      name: "an attribute index out of range",
      samples: [{ attributeIndices: [5], values: [1] }],
      want: /attribute index is out of range/,
    },
    {
      name: "an attribute with an invalid key",
      samples: [{ attributeIndices: [1], values: [1] }],
      dictionary: { attributeTable: [{}, { keyStrindex: 77, value: { stringValue: "x" } }] },
      want: /attribute_table entry 1/,
    },
    {
      name: "a location index out of range",
      samples: [{ stackIndex: 1, values: [1] }],
      dictionary: { stackTable: [{}, { locationIndices: [4] }] },
      want: /location index is out of range/,
    },
    {
      name: "neither values nor timestamps",
      samples: [{ stackIndex: 1 }],
      want: /neither values nor timestamps/,
    },
    {
      name: "two values and no timestamps",
      samples: [{ values: [1, 2] }],
      want: /2 values and 0 timestamps/,
    },
    {
      name: "two values and three timestamps",
      samples: [{ values: [1, 2], timestampsUnixNano: TIMES }],
      profile: OTHER,
      want: /2 values and 3 timestamps/,
    },
    {
      name: "a product that does not fit in 64 bits",
      samples: [{ values: ["4611686018427387904"] }],
      want: /does not fit in 64 bits/,
    },
    {
      name: "a value of 2^60 or more",
      samples: [{ values: [String(2n ** 60n)] }],
      profile: PLAIN,
      want: /^values of sample type 'inuse_space' add up to 1\.15e\+18 bytes; a profile must stay below 2\^60/,
    },
    {
      name: "values with a total of 2^60 or more",
      samples: [{ values: [String(2n ** 59n)] }, { stackIndex: 1, values: [String(2n ** 59n)] }],
      profile: PLAIN,
      want: /must stay below 2\^60/,
    },
    {
      name: "a total of 2^60 or more after multiplying by the period",
      samples: [{ values: [2] }],
      profile: { period: String(2n ** 59n) },
      want: /^values of sample type 'cpu' add up to 1\.15e\+18 nanoseconds; .* 2\^60/,
    },
    {
      name: "a time that does not fit in a signed 64-bit integer",
      profile: { timeUnixNano: "9223372036854775808" },
      want: /time is out of range/,
    },
  ])("reject only the profile with $name", ({ samples = [{ values: [1] }], profile, dictionary, want }) => {
    const good = profileSketch([{ values: [1] }]);
    const bad = profileSketch(samples, profile);
    const { profiles, rejections } = convert({
      profiles: [good, bad, good],
      ...(dictionary === undefined ? {} : { dictionary }),
    });
    expect(profiles.map(({ index }) => index)).toEqual([0, 2]);
    expect(rejections).toEqual([
      { index: 1, reason: "malformed_profile", message: expect.stringMatching(want) },
    ]);
  });

  it.each([
    { limits: { maxSamplesPerProfile: 1 }, reason: "samples_limit" },
    { limits: { maxAttributesPerSample: 1 }, reason: "sample_labels_limit" },
  ])("have the reason $reason for profiles that exceed $limits", ({ limits, reason }) => {
    const samples = [{ values: [1], attributeIndices: [1, 2] }, { values: [2] }];
    const options = { limits: { ...DEFAULT_CONVERT_LIMITS, ...limits } };
    const { rejections } = convert({ profiles: [profileSketch(samples)] }, options);
    expect(rejections).toMatchObject([{ reason }]);
  });

  it("treat 0 as no limit", () => {
    const limits = {
      maxSamplesPerProfile: 0,
      maxAttributesPerSample: 0,
      maxStacktraceDepth: 0,
      maxSymbolValueLengthBytes: 0,
      maxLabelNamesPerSeries: 0,
    };
    const sketch = { profiles: [profileSketch([{ values: [1], stackIndex: 3, attributeIndices: [1] }])] };
    expect(linesOf(convert(sketch, { limits }))).toEqual(linesOf(convert(sketch)));
  });

  it.each<{ name: string; samples: readonly SampleSketch[]; profile?: JsonObject }>([
    { name: "with only zeros", samples: [{ values: [0] }] },
    { name: "with only negative values", samples: [{ values: [-1] }] },
    { name: "without samples, and with an unnamed type", samples: [], profile: { sampleType: {} } },
  ])("do not include a profile $name, which is not stored either", ({ samples, profile }) => {
    const { profiles, rejections } = convertOne(samples, profile);
    expect([profiles, rejections]).toEqual([[], []]);
  });
});

describe("the head of a profile", () => {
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
    { name: "a duration of 10 s if it is missing", profile: {}, want: { durationNanos: 1e10 } },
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
    expect(convertOne([{ values: [1] }], profile).profiles[0]!.head).toMatchObject(want);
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
    { indexes: [1, 2, 4], want: "go" },
    { indexes: [4, 1], want: "htl" },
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

describe("many rejections", () => {
  it("are all counted, but only the first are reported individually", () => {
    const profiles = Array.from({ length: MAX_REJECTIONS + 5 }, () => profileSketch([{ stackIndex: 9 }]));
    const { rejections, counts } = convert({ profiles });
    expect([rejections.length, rejections[7]!.index, counts.rejectedProfiles]).toEqual([
      MAX_REJECTIONS,
      7,
      MAX_REJECTIONS + 5,
    ]);
  });
});
