import { InvalidArgumentError } from "@hearth/errors";
import { decodePprof } from "./decode-pprof.ts";
import { int64ToBigInt, toPlainProfile, type PlainProfile } from "../../test/pprof/plain-profile.ts";
import { UNKNOWN } from "./pprof-profile.ts";
import { ProtoWriter } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

function decode(write: (out: ProtoWriter) => unknown): PlainProfile {
  const out = new ProtoWriter();
  write(out);
  return toPlainProfile(decodePprof(out.finish()));
}

const location = (id: number | bigint) => (out: ProtoWriter) => out.number(1, id);

describe("decodePprof", () => {
  it("decodes an empty message as an empty profile", () => {
    expect(decode(() => undefined)).toMatchObject({
      strings: [],
      samples: [],
      timeNanos: 0n,
      periodType: undefined,
    });
  });

  it("decodes the scalar fields of a profile", () => {
    const profile = decode((out) =>
      out
        .string(6, "")
        .string(6, "größe")
        .message(1, (type) => type.number(1, 1).number(2, 2))
        .number(9, 1_795_405_220_123_456_789n)
        .number(10, -5)
        .message(11, (type) => type.number(1, 3))
        .message(11, (type) => type.number(2, 4))
        .number(12, 10_000_000)
        .packed(13, [1, 300])
        .number(13, 7)
        .number(14, 2),
    );
    expect(profile).toEqual({
      strings: ["", "größe"],
      sampleTypes: [{ type: 1, unit: 2 }],
      samples: [],
      mappings: [],
      locations: [],
      functions: [],
      timeNanos: 1_795_405_220_123_456_789n,
      durationNanos: -5n,
      periodType: { type: 3, unit: 4 },
      period: 10_000_000n,
      comments: [1, 300, 7],
      defaultSampleType: 2,
    });
  });

  it.each([
    { name: "packed", write: (sample: ProtoWriter) => sample.packed(1, [1, 2, 3]).packed(2, [4, -5]) },
    {
      name: "unpacked",
      write: (sample: ProtoWriter) =>
        sample.number(1, 1).number(2, 4).number(1, 2).number(1, 3).number(2, -5),
    },
    {
      name: "partly packed",
      write: (sample: ProtoWriter) =>
        sample.packed(1, [1]).number(1, 2).packed(2, [4]).packed(1, [3]).packed(2, [-5]),
    },
  ])("decodes repeated numbers: $name", ({ write }) => {
    const { samples } = decode((out) =>
      out.message(2, write).message(4, location(1)).message(4, location(2)).message(4, location(3)),
    );
    expect(samples).toEqual([{ locations: [1, 2, 3], values: [4n, -5n], labels: [] }]);
  });

  it.each([
    { name: "small ids out of order", ids: [7, 3, 5] },
    { name: "sparse ids", ids: [1_000_000, 3, 70_000_000] },
    { name: "32-bit ids", ids: [0xff_ff_ff_ff, 0xff_ff_ff_fe, 1] },
    { name: "ids above 2^32", ids: [2n ** 32n + 1n, 1n, 2n ** 40n] },
    { name: "64-bit ids that differ in one bit", ids: [2n ** 64n - 1n, 2n ** 63n - 1n, 2n ** 32n - 1n] },
  ])("resolves location ids: $name", ({ ids }) => {
    const { samples } = decode((out) => {
      out.message(2, (sample) => sample.packed(1, [...ids, 0, 999, 2n ** 50n]));
      for (const id of ids) out.message(4, location(id));
    });
    expect(samples[0]!.locations).toEqual([1, 2, 3, 0, UNKNOWN, UNKNOWN]);
  });

  it("prefers the last of two entries with the same id", () => {
    const profile = decode((out) =>
      out
        .message(2, (sample) => sample.packed(1, [8]))
        .message(4, location(8))
        .message(4, location(8)),
    );
    expect(profile.samples[0]!.locations).toEqual([2]);
  });

  it.each([
    { ids: [1, 2], want: false },
    { ids: [1, 0], want: true },
    { ids: [2n ** 32n, 7], want: false },
  ])("reports whether an entry has no id: $ids", ({ ids, want }) => {
    const out = new ProtoWriter();
    for (const id of ids)
      out.message(4, (location) => location.nonZero(1, id)).message(5, (fn) => fn.nonZero(1, id));
    const { locations, functions } = decodePprof(out.finish());
    expect([locations.hasZeroId, functions.hasZeroId]).toEqual([want, want]);
  });

  it("resolves function and mapping ids in any order of the tables", () => {
    const profile = decode((out) =>
      out
        .message(4, (out) =>
          out
            .number(1, 1)
            .number(2, 2n ** 33n)
            .number(3, 0x12_3456_789an)
            .message(4, (line) => line.number(1, 60).number(2, 11))
            .message(4, (line) => line.number(1, 61).number(2, -1))
            .message(4, (line) => line.number(2, 2n ** 40n))
            .number(5, 1),
        )
        .message(5, (out) =>
          out
            .number(1, 60)
            .number(2, 1)
            .number(3, 2)
            .number(4, 3)
            .number(5, 2n ** 31n),
        )
        .message(3, (out) => out.number(1, 5))
        .message(3, (out) =>
          out
            .number(1, 2n ** 33n)
            .number(2, 4096)
            .number(3, 2n ** 63n)
            .number(4, 1)
            .number(5, 4)
            .number(6, 5),
        ),
    );
    expect(profile.locations).toEqual([
      {
        mapping: 2,
        address: 0x12_3456_789an,
        isFolded: true,
        lines: [
          { functionIndex: 1, line: 11 },
          { functionIndex: UNKNOWN, line: -1 },
          { functionIndex: 0, line: 0x7f_ff_ff_ff },
        ],
      },
    ]);
    expect(profile.functions).toEqual([{ name: 1, systemName: 2, filename: 3, startLine: 0x7f_ff_ff_ff }]);
    expect(profile.mappings[1]).toEqual({
      start: 4096n,
      limit: 2n ** 63n,
      offset: 1n,
      filename: 4,
      buildId: 5,
      flags: 0,
    });
  });

  it.each([
    { fields: [7], flags: 1 },
    { fields: [8], flags: 2 },
    { fields: [9], flags: 4 },
    { fields: [10], flags: 8 },
    { fields: [7, 8, 9, 10], flags: 15 },
  ])("decodes the mapping flags $fields", ({ fields, flags }) => {
    const { mappings } = decode((out) =>
      out.message(3, (mapping) => {
        for (const field of fields) mapping.number(field, 1);
      }),
    );
    expect(mappings[0]!.flags).toBe(flags);
  });

  it("rejects the field number 0 in a mapping, as in any other message", () => {
    expect(() => decode((out) => out.message(3, (mapping) => mapping.number(0, 1)))).toThrow("number 0");
  });

  it.each([
    0n,
    1n,
    127n,
    128n,
    2n ** 32n,
    2n ** 52n - 1n,
    2n ** 52n,
    2n ** 53n + 1n,
    2n ** 63n - 1n,
    -1n,
    -(2n ** 40n),
  ])("decodes the value %p exactly", (value) => {
    const { samples } = decode((out) => out.message(2, (sample) => sample.packed(2, [1, value, 2])));
    expect(samples[0]!.values).toEqual([1n, value, 2n]);
  });

  it.each([1n, 2n ** 52n - 1n, 2n ** 52n, 2n ** 52n + 1n, 2n ** 53n, 2n ** 63n - 1n, 2n ** 63n])(
    "decodes -%p exactly, with a negative low part",
    (value) => {
      const body = new ProtoWriter().message(2, (sample) => sample.packed(2, [-value])).finish();
      const { value: column } = decodePprof(body).samples;
      expect(int64ToBigInt(column, 0)).toBe(-value);
      expect(column.low[0]).toBeLessThan(0);
    },
  );

  it("decodes sample labels", () => {
    const { samples } = decode((out) =>
      out
        .message(2, (sample) =>
          sample
            .message(3, (label) => label.number(1, 1).number(2, 2))
            .message(3, (label) => label.number(1, 3).number(3, -7).number(4, 4)),
        )
        .message(2, (sample) => sample.packed(2, [1]))
        .message(2, (sample) => sample.message(3, (label) => label.number(1, 2n ** 40n).number(2, -1))),
    );
    expect(samples.map(({ labels }) => labels)).toEqual([
      [
        { key: 1, text: 2, number: 0n, numberUnit: 0 },
        { key: 3, text: 0, number: -7n, numberUnit: 4 },
      ],
      [],
      [{ key: UNKNOWN, text: UNKNOWN, number: 0n, numberUnit: 0 }],
    ]);
  });

  it("skips unknown fields of every wire type at every level", () => {
    const unknown = (out: ProtoWriter): ProtoWriter =>
      out
        .number(100, 2n ** 64n - 1n)
        .bytes(101, Uint8Array.of(1, 2, 3))
        .varint(102 * 8 + 1)
        .raw(new Uint8Array(8))
        .varint(103 * 8 + 5)
        .raw(new Uint8Array(4))
        .varint(104 * 8 + 3)
        .number(1, 1)
        .varint(105 * 8 + 3)
        .varint(105 * 8 + 4)
        .varint(104 * 8 + 4);
    const profile = decode((out) => {
      unknown(out);
      out.message(1, (type) => unknown(type).number(1, 1));
      out.message(2, (sample) =>
        unknown(sample)
          .message(3, (label) => unknown(label).number(1, 1))
          .packed(1, [1]),
      );
      out.message(3, (mapping) => unknown(mapping).number(1, 1));
      out.message(4, (location) =>
        unknown(location)
          .number(1, 1)
          .message(4, (line) => unknown(line).number(1, 1)),
      );
      out.message(5, (fn) => unknown(fn).number(1, 1).number(2, 1));
      unknown(out).string(6, "");
    });
    expect(profile).toMatchObject({
      strings: [""],
      sampleTypes: [{ type: 1, unit: 0 }],
      samples: [{ locations: [1], labels: [{ key: 1 }] }],
      mappings: [{ start: 0n }],
      locations: [{ lines: [{ functionIndex: 1 }] }],
      functions: [{ name: 1 }],
    });
  });

  it("treats a known field with the wrong wire type as unknown", () => {
    expect(decode((out) => out.string(9, "noon").number(6, 1)).strings).toEqual([]);
  });
});

describe("decodePprof rejects", () => {
  const sample = (content: number[]): number[] => [0x12, content.length, ...content];

  it.each([
    { name: "a tag without a value", bytes: [0x48] },
    { name: "a length past the end of the input", bytes: [0x12, 5, 1] },
    { name: "a length of more than 32 bits", bytes: [0x12, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01] },
    {
      name: "packed numbers past the end of their message",
      bytes: [...sample([0x0a, 9, 1]), 1, 1, 1, 1, 1, 1, 1, 1, 1],
    },
    { name: "a number truncated by the end of its message", bytes: [...sample([0x0a, 1, 0x80]), 0x48, 1] },
    { name: "a number truncated by the end of the input", bytes: sample([0x0a, 1, 0x80]) },
    { name: "a number of eleven bytes", bytes: [0x48, ...Array<number>(10).fill(0x80), 0] },
    { name: "field number 0", bytes: [0x02, 0] },
    { name: "an invalid wire type", bytes: [0x0e, 0] },
    { name: "a group that does not end", bytes: [0x63] },
    { name: "the end of a group that never began", bytes: [0x64] },
    { name: "a truncated fixed 64-bit number", bytes: [0x61, 1, 2, 3] },
    { name: "groups that are nested too deeply", bytes: Array<number>(200).fill(0x63) },
  ])("$name", ({ bytes }) => {
    expect(() => decodePprof(Uint8Array.from(bytes))).toThrow(InvalidArgumentError);
  });

  it.each([
    { name: "sample types", field: 1 },
    { name: "samples", field: 2 },
    { name: "mappings", field: 3 },
    { name: "locations", field: 4 },
    { name: "functions", field: 5 },
  ])("a huge number of empty $name", ({ field }) => {
    const bytes = new Uint8Array(1_000_000);
    for (let i = 0; i < bytes.length; i += 2) bytes[i] = field * 8 + 2;
    expect(() => decodePprof(bytes)).toThrow("too many entries");
  });
});

describe("decodePprof with repairFunctionIds", () => {
  const profile = (functionIds: number[]): Uint8Array => {
    const out = new ProtoWriter();
    for (const id of [7, 9])
      out.message(4, (location) => location.number(1, id).message(4, (line) => line.number(1, id)));
    for (const id of functionIds) out.message(5, (fn) => fn.nonZero(1, id));
    return out.finish();
  };

  it.each([
    { name: "gives functions without ids the ids of the locations", functionIds: [0, 0], want: [1, 2] },
    { name: "does not change functions that have ids", functionIds: [9, 0], want: [UNKNOWN, 1] },
    {
      name: "does not change functions if their number differs from that of the locations",
      functionIds: [0],
      want: [UNKNOWN, UNKNOWN],
    },
  ])("$name", ({ functionIds, want }) => {
    const { lines } = decodePprof(profile(functionIds), { repairFunctionIds: true });
    expect([...lines.functionIndex]).toEqual(want);
  });
});
