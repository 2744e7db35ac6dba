import type { JsonObject } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { DEFAULT_CONVERT_LIMITS, MAX_REJECTIONS } from "../index.ts";
import { convert, convertOne, OTHER, PLAIN, TIMES } from "../../../test/otlp/convert-sketch.ts";
import { linesOf } from "../../../test/otlp/readable.ts";
import { profileSketch, type SampleSketch } from "../../../test/otlp/sketch.ts";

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
      want: /only an original_payload of 3 bytes in the format "?pprof"?, .+ \/ingest.+format=pprof/,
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
      expect.objectContaining({
        index: 1,
        reason: "malformed_profile",
        message: expect.stringMatching(want),
      }),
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
      maxSampleLabelValues: 0,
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
