import { describe, expect, it } from "@jest/globals";
import { DataLossError } from "@hearth/errors";
import fc from "fast-check";

import type { BlockMeta, DatasetMeta } from "../block-meta.ts";
import { parseTemplate } from "./label-template.ts";
import {
  openBlockMeta,
  packBlockMeta,
  PackedBlockList,
  readPackedBlocks,
  unpackBlockMeta,
} from "./packed-meta.ts";
import { kindOfLevel } from "../block-kind.ts";

const count = fc.nat();
const large = fc.maxSafeNat().map((value) => Math.floor(value / 2));
const text = fc.oneof(fc.constantFrom("", "shop", "null"), fc.string({ unit: "grapheme" }));
const plain = { noNullPrototype: true };
const label = fc.record({ name: text.map((name) => `_${name}`), value: text }, plain);
const section = fc.record(
  {
    kind: fc.constantFrom("series", "symbols", "retained"),
    offset: large,
    sizeBytes: large,
    rawSizeBytes: large,
    crc: fc.nat(0xffff_ffff),
    codec: fc.constantFrom("none", "zstd"),
  },
  plain,
);
const dataset: fc.Arbitrary<DatasetMeta> = fc
  .record({
    tenant: text,
    service: text,
    minTimeMs: large,
    maxTimeMs: large,
    offset: large,
    sizeBytes: large,
    sections: fc.array(section),
    labelSets: fc.array(fc.array(label), { maxLength: 3 }),
    seriesCount: count,
    rowCount: count,
    sampleCount: large,
    stacktraceCount: count,
    symbolBytes: count,
  })
  .map((one) => ({
    ...one,
    sections: one.sections.map((part) => ({ ...part, offset: one.offset + part.offset })),
  }));
const block: fc.Arbitrary<BlockMeta> = fc.record(
  {
    formatVersion: count,
    id: text,
    tenant: text,
    shard: count,
    kind: count.map(kindOfLevel),
    minTimeMs: large,
    maxTimeMs: large,
    createdBy: text,
    sizeBytes: large,
    datasets: fc.array(dataset, { maxLength: 4 }),
  },
  plain,
);

describe("packed metadata", () => {
  it("unpacks to the metadata that was packed", () => {
    fc.assert(
      fc.property(block, (meta) => {
        expect(unpackBlockMeta(packBlockMeta(meta))).toEqual(meta);
      }),
    );
  });

  it("does so in a list too, even if services share their array of label sets", () => {
    fc.assert(
      fc.property(fc.array(block, { maxLength: 3 }), (metas) => {
        const renamed = metas.map((meta) => ({
          ...meta,
          datasets: meta.datasets.map((one) => ({ ...one, service: "other" })),
        }));
        const list = new PackedBlockList();
        for (const meta of [...metas, ...renamed]) list.add(meta);
        expect([...readPackedBlocks(list.bytes())]).toEqual([...metas, ...renamed]);
      }),
      { numRuns: 30 },
    );
  });

  const [sample] = fc.sample(
    block.filter(({ datasets }) => datasets.length > 1),
    { seed: 1, numRuns: 1 },
  ) as [BlockMeta];

  it("keeps the last deletion of an origin", () => {
    const origin = { sources: ["a"], outputCount: 1, deletionsApplied: 7 };
    expect(openBlockMeta(packBlockMeta({ ...sample, origin })).origin?.deletionsApplied).toBe(7);
  });

  it("is rejected if it is cut short or goes on", () => {
    const packed = packBlockMeta(sample);
    for (let length = 0; length < packed.length; length += 7)
      expect(() => openBlockMeta(packed.subarray(0, length))).toThrow(DataLossError);
    expect(() => openBlockMeta(Uint8Array.of(...packed, 0))).toThrow(DataLossError);
  });

  it("is rejected if a name is half of a surrogate pair", () => {
    const packed = packBlockMeta({ ...sample, id: "", tenant: "😀", createdBy: "", datasets: [] });
    const lengthsAt = 1 + 5 + 1;
    expect([...packed.subarray(lengthsAt, lengthsAt + 2)]).toEqual([2, 0]);
    packed.set([1, 1], lengthsAt);
    expect(() => openBlockMeta(packed)).toThrow(/invalid name/u);
  });
});

describe("a label template", () => {
  it.each([
    ["no JSON", "["],
    ["no list of sets", "{}"],
    ["a set that is no list", '["a"]'],
    ["a name without a value", '[["a"]]'],
    ["a number", '[["a",1]]'],
    ["an empty name", '[["",null]]'],
    ["half of a surrogate pair", String.raw`[["a","\ud83d"]]`],
  ])("is rejected if it has %s", (_, json) => {
    expect(() => parseTemplate(json)).toThrow(DataLossError);
  });
});
