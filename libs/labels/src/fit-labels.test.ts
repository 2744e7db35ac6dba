import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import {
  fitLabels,
  isLabelViolation,
  labelSet,
  sanitizeLabels,
  validateLabels,
  type Labels,
} from "./index.ts";

const tightLimits = { maxLabelNamesPerSeries: 5, maxLabelNameLengthBytes: 6, maxLabelValueLengthBytes: 7 };
const fixed = new Set(["__name__", "service_name"]);
const own: Labels = [
  { name: "__name__", value: "cpu" },
  { name: "service_name", value: "shop" },
];
const text = (maxLength: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom("a", "b", ".", "_", "-", "ü", "€", "𠀀", "\ud800"), maxLength });
const labels = fc.array(fc.record({ name: text(8), value: text(9) }), { maxLength: 8 });

describe("fitLabels", () => {
  it.each([{ isSanitized: false }, { isSanitized: true }])(
    "makes any labels valid and does not change valid ones: isSanitized=$isSanitized",
    ({ isSanitized }) => {
      const ownLimits = { ...tightLimits, maxLabelNameLengthBytes: 12 };
      fc.assert(
        fc.property(labels, (others) => {
          const set = labelSet([...own, ...others]);
          const fitted = fitLabels(set, { fixed, limits: ownLimits, isSanitized });
          expect(validateLabels(fitted.labels, ownLimits)).toBeUndefined();
          expect(isSanitized && isLabelViolation(sanitizeLabels(fitted.labels))).toBe(false);
          expect(fitted.labels).toEqual(expect.arrayContaining([...own]));
          expect(fitted.labels.length + fitted.droppedCount).toBe(set.length);
          const again = fitLabels(fitted.labels, { fixed, limits: ownLimits, isSanitized });
          expect(again).toEqual({ labels: fitted.labels, truncatedCount: 0, droppedCount: 0 });
        }),
      );
    },
  );

  it("does not change fixed labels, even invalid ones", () => {
    const set = [{ name: "service_name", value: "much too long" }];
    expect(fitLabels(set, { fixed, limits: tightLimits, isSanitized: false }).labels).toEqual(set);
  });
});
