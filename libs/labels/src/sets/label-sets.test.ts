import { create, toBinary } from "@bufbuild/protobuf";
import { SeriesResponseSchema } from "@hearth/proto/querier/v1";
import { anyCodePoint } from "@hearth/testing/any-code-point";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { buildSeriesIndex, labelsOf } from "../series-index.ts";
import { LabelSetTable } from "./label-set-table.ts";
import { decodeLabelSets, encodeLabelSets } from "./label-set-wire.ts";

const anySets = (value: fc.Arbitrary<string>) =>
  fc.array(
    fc.uniqueArray(
      fc.record({ name: fc.constantFrom("env", "pod", "é"), value }, { noNullPrototype: true }),
      { selector: ({ name }) => name },
    ),
  );

describe("LabelSetTable", () => {
  it("gives series of different datasets the same number if and only if the labels agree", () => {
    fc.assert(
      fc.property(fc.array(anySets(fc.constantFrom("a", "b")), { maxLength: 3 }), (datasets) => {
        const table = new LabelSetTable();
        for (const sets of datasets) {
          const index = buildSeriesIndex(sets.map((labels) => ({ labels, fingerprint: 0n })));
          const numberOf = table.numberer(index, ["pod", "env"]);
          for (const series of sets.keys()) {
            const labels = labelsOf(index, series, ["pod", "env"]);
            expect(table.labelsOf(numberOf(series))).toEqual(labels);
            expect(table.numberOf(labels)).toBe(numberOf(series));
          }
        }
      }),
    );
  });
});

describe("label sets on the wire", () => {
  it("are the bytes of the generated code, and are read back", () => {
    fc.assert(
      fc.property(anySets(fc.string({ unit: anyCodePoint, maxLength: 200, size: "max" })), (sets) => {
        const message = create(SeriesResponseSchema, { labelsSet: sets.map((labels) => ({ labels })) });
        const bytes = encodeLabelSets(sets, 2, () => {});
        expect(Buffer.from(bytes).equals(toBinary(SeriesResponseSchema, message))).toBe(true);
        expect([...decodeLabelSets(bytes, 2)]).toEqual(sets);
      }),
      { numRuns: 30 },
    );
  });
});
