import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { ExactSums, exactColumnFromBigInts, exactToBigInt, LARGEST } from "./exact-column.ts";

const value = fc.bigInt({ min: 0n, max: 2n ** 63n - 1n });

describe("exact integers", () => {
  it("can be read back exactly", () => {
    fc.assert(
      fc.property(fc.array(value), (values) => {
        const column = exactColumnFromBigInts(values);
        expect(values.map((_, index) => exactToBigInt(column, index))).toEqual(values);
      }),
    );
  });

  it("add up exactly, capped at the largest signed 64-bit integer", () => {
    fc.assert(
      fc.property(fc.array(value), (values) => {
        const column = exactColumnFromBigInts(values);
        const sums = new ExactSums(1);
        for (const index of values.keys()) sums.add(0, column.low[index]!, column.high?.[index]);
        const total = values.reduce((sum, v) => sum + v, 0n);
        expect(exactToBigInt(sums, 0)).toBe(total < LARGEST ? total : LARGEST);
      }),
    );
  });

  it("have no high column if all values are below 2^52", () => {
    expect(exactColumnFromBigInts([0n, 2n ** 52n - 1n]).high).toBeUndefined();
    expect(exactColumnFromBigInts([2n ** 52n]).high).toEqual(Float64Array.of(1));
  });
});
