import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { clampTotal, exactColumnFromBigInts, ExactSums, exactToBigInt, LARGEST } from "./exact-column.ts";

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

const smallOrLarge = fc.oneof(fc.bigInt({ min: 0n, max: 1000n }), fc.bigInt({ min: 0n, max: LARGEST }));

function fitted(values: readonly bigint[]): { isClamped: boolean; values: bigint[] } {
  const { column, isClamped } = clampTotal(exactColumnFromBigInts(values));
  return { isClamped, values: values.map((_, index) => exactToBigInt(column, index)) };
}

const sum = (values: readonly bigint[]): bigint => values.reduce((total, each) => total + each, 0n);

describe("clampTotal", () => {
  it.each([
    {
      name: "leaves values unchanged if they fit",
      values: [1n, 2n ** 61n],
      want: [1n, 2n ** 61n],
      isClamped: false,
    },
    { name: "reports a total at the limit", values: [LARGEST, 0n], want: [LARGEST, 0n], isClamped: true },
    {
      name: "reduces the large values and leaves the small ones unchanged",
      values: [2n ** 62n, 7n, 2n ** 62n],
      want: [2n ** 62n - 4n, 7n, 2n ** 62n - 4n],
      isClamped: true,
    },
  ])("$name", ({ values, want, isClamped }) => {
    expect(fitted(values)).toEqual({ values: want, isClamped });
  });

  it("limits the total, without increasing any value or changing their order", () => {
    fc.assert(
      fc.property(fc.array(smallOrLarge), (values) => {
        const { values: cut, isClamped } = fitted(values);
        const total = sum(values);
        expect(sum(cut)).toBe(total < LARGEST ? total : LARGEST);
        expect(isClamped).toBe(total >= LARGEST);
        expect(cut.every((each, index) => each <= values[index]!)).toBe(true);
        const byBefore = [...values.keys()].sort((a, b) => Number(values[a]! - values[b]!));
        expect(byBefore.every((each, i) => i === 0 || cut[byBefore[i - 1]!]! <= cut[each]! + 1n)).toBe(true);
      }),
    );
  });
});
