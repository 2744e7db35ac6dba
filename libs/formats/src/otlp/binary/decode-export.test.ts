import { InvalidArgumentError } from "@hearth/errors";
import { ProtoWriter } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { decodeOtlpExport, decodeOtlpExportJson } from "../index.ts";
import {
  encodeCurrent,
  encodeEarlier,
  exportSketch,
  profileSketch,
  type SampleSketch,
} from "../../../test/otlp/sketch.ts";

/** Converts typed arrays to plain arrays, for comparison by content. */
function plain(value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return Array.from(value as Uint8Array);
  if (Array.isArray(value)) return value.map((item) => plain(item));
  if (typeof value !== "object" || value === null || value instanceof Map) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, plain(item)]));
}

const anyValue = fc.oneof(
  fc.integer({ min: 0, max: 300 }),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
);
/** The size of the attribute table in the exports that `exportSketch` builds. */
const ATTRIBUTE_COUNT = 5;

const anySample: fc.Arbitrary<SampleSketch> = fc.record({
  stackIndex: fc.nat(3),
  attributeIndices: fc.array(fc.nat(4), { maxLength: 3 }),
  linkIndex: fc.nat(1),
  values: fc.array(
    anyValue.map((value) => value.toString()),
    { minLength: 1, maxLength: 3 },
  ),
  timestampsUnixNano: fc.array(
    fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map((time) => time.toString()),
    { maxLength: 3 },
  ),
});
const anySamples = fc.array(fc.array(anySample, { maxLength: 4 }), { maxLength: 3 });
const requestOf = (profiles: readonly SampleSketch[][]) =>
  exportSketch({ profiles: profiles.map((samples) => profileSketch(samples)) });
const anyRequest = anySamples.map(requestOf);

/**
 * Returns whether the OTLP 1.8 encoding of a sample is also valid in the current OTLP layout. If
 * so, a decoder could mistake the sample's values for attribute indexes.
 */
function isAmbiguous({ attributeIndices, linkIndex, values, timestampsUnixNano }: SampleSketch): boolean {
  const couldBeAttributes = (values ?? []).every((value) => {
    const index = Number(BigInt.asUintN(32, BigInt(value)));
    return index > 0 && index < ATTRIBUTE_COUNT;
  });
  const isBare = (attributeIndices ?? []).length === 0 && linkIndex === 0;
  return isBare && (timestampsUnixNano ?? []).length > 0 && couldBeAttributes;
}

describe("decodeOtlpExport", () => {
  it("decodes binary and JSON to the same export", () => {
    fc.assert(
      fc.property(anyRequest, (request) => {
        const wanted = plain(decodeOtlpExportJson(JSON.stringify(request)));
        expect(plain(decodeOtlpExport(encodeCurrent(request)))).toEqual(wanted);
      }),
    );
  });

  it("decodes the layout of OTLP 1.8 and 1.9 to the same export", () => {
    fc.assert(
      fc.property(anySamples, (profiles) => {
        // Skip exports whose samples are all valid in both layouts. The decoder cannot tell which
        // layout such an export uses, so it assumes the current layout.
        fc.pre(!profiles.flat().every(isAmbiguous));
        const request = requestOf(profiles);
        const wanted = plain(decodeOtlpExport(encodeCurrent(request)));
        expect(plain(decodeOtlpExport(encodeEarlier(request)))).toEqual(wanted);
      }),
    );
  });

  it("skips unknown fields in every message", () => {
    const unknown = new ProtoWriter().number(99, 7).bytes(98, new Uint8Array(3)).finish();
    const nest = (...path: readonly number[]): Uint8Array =>
      path.reduceRight<Uint8Array>(
        (content, field) => new ProtoWriter().bytes(field, content).finish(),
        unknown,
      );
    const paths = [
      [],
      [1],
      [1, 1],
      [1, 1, 1],
      [1, 1, 1, 2],
      [1, 2],
      [1, 2, 1],
      [1, 2, 2],
      [1, 2, 2, 2],
      [2],
      [2, 7],
    ];
    const bytes = Buffer.concat([nest(2, 1), ...paths.map((path) => nest(...path))]);
    expect(decodeOtlpExport(bytes).samples.count).toBe(1);
  });

  it("decodes unpacked lists", () => {
    const bytes = new ProtoWriter()
      .message(1, (resource) =>
        resource.message(2, (scope) =>
          scope.message(2, (profile) =>
            profile.message(2, (sample) =>
              sample.number(1, 1).number(2, 1).number(3, 1).number(4, 5).number(4, 6).number(2, 2),
            ),
          ),
        ),
      )
      .message(2, (dictionary) =>
        dictionary.string(5, "").message(7, (stack) => stack.number(1, 3).number(1, 4)),
      )
      .finish();
    const { samples, dictionary } = decodeOtlpExport(bytes);
    expect([...samples.attribute]).toEqual([1, 2]);
    expect(samples.value[0]).toBe(11);
    expect([...dictionary.stacks.location]).toEqual([3, 4]);
  });

  it("decodes an empty request", () => {
    expect(decodeOtlpExport(new Uint8Array(0)).resources).toEqual([]);
  });

  it("replaces both halves of a character that is split across two strings", () => {
    const bytes = new ProtoWriter()
      .message(2, (dictionary) =>
        dictionary.string(5, "").bytes(5, Uint8Array.of(0xc3)).bytes(5, Uint8Array.of(0xb6)),
      )
      .finish();
    expect(new TextDecoder().decode(decodeOtlpExport(bytes).dictionary.strings.bytes)).toBe(
      "\u{fffd}\u{fffd}",
    );
  });

  it("replaces invalid UTF-8 and keeps other strings", () => {
    const bytes = new ProtoWriter()
      .message(2, (dictionary) =>
        dictionary.string(5, "").bytes(5, Uint8Array.of(0x61, 0xff)).string(5, "größe"),
      )
      .finish();
    const { strings } = decodeOtlpExport(bytes).dictionary;
    expect(new TextDecoder().decode(strings.bytes)).toBe("a\u{fffd}größe");
    expect([...strings.offsets]).toEqual([0, 0, 4, 11]);
  });
});

describe("the layout of ambiguous samples", () => {
  const sampleOf = (write: (sample: ProtoWriter) => ProtoWriter): Uint8Array =>
    new ProtoWriter()
      .message(1, (resource) =>
        resource.message(2, (scope) => scope.message(2, (profile) => profile.message(2, write))),
      )
      .message(2, (dictionary) =>
        dictionary.message(6, (empty) => empty).message(6, (entry) => entry.number(1, 1)),
      )
      .finish();
  const timestamps = new Uint8Array(16);

  it.each([
    {
      name: "a number in field 4 is a value if the sample has no others and no timestamps",
      bytes: sampleOf((s) => s.number(1, 1).number(4, 1)),
      values: 1,
      attributes: 0,
    },
    {
      name: "a number in field 4 is a value if no such link exists",
      bytes: sampleOf((s) => s.packed(2, [1]).number(4, 10_000_000)),
      values: 1,
      attributes: 1,
    },
    {
      name: "field 2 without timestamps has values",
      bytes: sampleOf((s) => s.packed(2, [1])),
      values: 1,
      attributes: 0,
    },
    {
      name: "field 2 with timestamps has attributes if these exist in the table",
      bytes: sampleOf((s) => s.packed(2, [1]).bytes(5, timestamps)),
      values: 0,
      attributes: 1,
    },
    {
      name: "field 2 with timestamps has values if there are no such attributes",
      bytes: sampleOf((s) => s.packed(2, [1, 2]).bytes(5, timestamps)),
      values: 2,
      attributes: 0,
    },
    {
      name: "field 2 with timestamps has values if one is 0",
      bytes: sampleOf((s) => s.packed(2, [1, 0]).bytes(5, timestamps)),
      values: 2,
      attributes: 0,
    },
    {
      name: "timestamps alone fit both layouts",
      bytes: sampleOf((s) => s.bytes(5, timestamps)),
      values: 0,
      attributes: 0,
    },
  ])("$name", ({ bytes, values, attributes }) => {
    const { samples } = decodeOtlpExport(bytes);
    expect({ values: samples.valueCount[0], attributes: samples.attribute.length }).toEqual({
      values,
      attributes,
    });
  });
});

describe("rejections", () => {
  const profile = (write: (profile: ProtoWriter) => ProtoWriter): Uint8Array =>
    new ProtoWriter()
      .message(1, (resource) => resource.message(2, (scope) => scope.message(2, write)))
      .message(2, (dictionary) => dictionary.string(5, ""))
      .finish();
  const withoutDictionary = new ProtoWriter()
    .message(1, (resource) =>
      resource.message(2, (scope) => scope.message(2, (p) => p.message(1, (type) => type))),
    )
    .finish();

  it.each([
    { name: "OTLP 1.7: locations in the profile", bytes: profile((p) => p.packed(3, [1, 2])) },
    { name: "OTLP 1.7: duration in field 5", bytes: profile((p) => p.number(5, 10)) },
    {
      name: "OTLP 1.7: period type in field 6",
      bytes: profile((p) => p.message(6, (type) => type.number(1, 1))),
    },
  ])("name the required release: $name", ({ bytes }) => {
    expect(() => decodeOtlpExport(bytes)).toThrow(InvalidArgumentError);
    expect(() => decodeOtlpExport(bytes)).toThrow(/OTLP 1\.10 or later/);
  });

  it.each([
    { name: "is missing", bytes: withoutDictionary },
    { name: "is empty", bytes: Buffer.concat([withoutDictionary, Uint8Array.of(0x12, 0)]) },
  ])("name the dictionary, not the release, if it $name", ({ bytes }) => {
    expect(() => decodeOtlpExport(bytes)).toThrow(
      /^otlp export has profiles, but its dictionary is missing or empty/,
    );
  });

  it.each([
    { id: new Uint8Array(16).fill(0xab), want: "ab".repeat(16) },
    { id: new Uint8Array(16), want: undefined },
    { id: Uint8Array.of(1), want: undefined },
  ])("do not arise from a profile_id, which is read as $want", ({ id, want }) => {
    const bytes = new ProtoWriter()
      .message(1, (resource) =>
        resource.message(2, (scope) => scope.message(2, (p) => p.bytes(7, id).bytes(10, id))),
      )
      .finish();
    expect(decodeOtlpExport(bytes).resources[0]!.scopes[0]!.profiles[0]!.id).toBe(want);
  });

  it("do not require a dictionary for a profile with only a payload", () => {
    const bytes = new ProtoWriter()
      .message(1, (resource) =>
        resource.message(2, (scope) => scope.message(2, (p) => p.bytes(10, Uint8Array.of(1, 2, 3)))),
      )
      .finish();
    expect(decodeOtlpExport(bytes).resources[0]!.scopes[0]!.profiles[0]!.originalPayloadBytes).toBe(3);
  });

  it.each([
    {
      name: "truncated input",
      bytes: encodeCurrent(exportSketch({ profiles: [profileSketch([{ values: [1] }])] })).subarray(0, -1),
    },
    { name: "a length past the end of the message", bytes: Uint8Array.of(0x0a, 0x05, 0x12) },
    { name: "a number that is too long", bytes: new Uint8Array(12).fill(0xff) },
    { name: "field number 0", bytes: Uint8Array.of(0x00, 0x00) },
    { name: "an invalid wire type", bytes: Uint8Array.of(0x0f) },
    { name: "the end of a group that never began", bytes: Uint8Array.of(0x1c) },
    {
      name: "a truncated timestamp",
      bytes: profile((p) => p.message(2, (s) => s.number(1, 1).bytes(5, new Uint8Array(7)))),
    },
    { name: "JSON", bytes: Buffer.from('{"resourceProfiles": []}') },
  ])("cover invalid messages: $name", ({ bytes }) => {
    expect(() => decodeOtlpExport(bytes)).toThrow(InvalidArgumentError);
  });

  it("cover more entries than a real message of this size can have", () => {
    // The dictionary consists of 50,000 empty locations.
    const dictionary = new Uint8Array(100_000).map((_, i) => (i % 2 === 0 ? 0x12 : 0));
    const bytes = new ProtoWriter().bytes(2, dictionary).finish();
    expect(() => decodeOtlpExport(bytes)).toThrow(/too many entries/);
  });

  it.each([
    { limits: { maxEntryCount: 10, maxListedCount: 100 }, want: /too many entries/ },
    { limits: { maxEntryCount: 100, maxListedCount: 3 }, want: /lists are too long/ },
  ])("apply the limits to both encodings: $want", ({ limits, want }) => {
    const request = exportSketch({ profiles: [profileSketch([{ values: [1] }])] });
    expect(() => decodeOtlpExport(encodeCurrent(request), limits)).toThrow(want);
    expect(() => decodeOtlpExportJson(JSON.stringify(request), limits)).toThrow(want);
  });
});
