import { expect, it } from "@jest/globals";
import { heap } from "@hearth/columns";
import fc from "fast-check";

import { NestedRanges } from "./nested-ranges.ts";

it("gives each offset the value of the range around it that starts last", () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(30), fc.integer({ min: 1, max: 20 }))), (given) => {
      const nested = new NestedRanges(heap);
      const want = Array.from({ length: 60 }, () => 0);
      const ranges = given.map(([start, length], index) => ({
        start,
        end: start + length,
        value: index + 1,
      }));
      for (const { start, end, value } of ranges) nested.add(start, end, value);
      for (const { start, end, value } of ranges.toSorted((a, b) => a.start - b.start))
        want.fill(value, start, end);
      const steps = nested.flatten();
      const valueAt = (offset: number) =>
        steps.lastAtMost(offset) < 0 ? 0 : steps.get(steps.lastAtMost(offset), 1);
      expect(want.map((_, offset) => valueAt(offset))).toEqual(want);
    }),
  );
});
