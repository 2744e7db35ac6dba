import { describe, expect, it } from "@jest/globals";

import { combineRankings, formatMoney } from "./rankings.ts";

describe("combined rankings", () => {
  const row = (name: string, amount: number, serviceName: string) => ({
    name,
    amount,
    serviceCount: 1,
    services: [{ serviceName, amount }],
  });
  const go = { functions: [row("a", 5, "go"), row("malloc", 2, "go")], functionCount: 2, totalAmount: 7 };
  const node = {
    functions: [row("malloc", 4, "node"), row("b", 1, "node")],
    functionCount: 2,
    totalAmount: 5,
  };

  it("add up a function that is in both, and have no cost without a price", () => {
    const { functions = [], ...rest } = combineRankings([go, node]);
    expect(functions.map(({ name, amount, services }) => [name, amount, services?.[0]?.serviceName])).toEqual(
      [
        ["malloc", 6, "node"],
        ["a", 5, "go"],
        ["b", 1, "node"],
      ],
    );
    expect(rest).toEqual({ functionCount: 3, totalAmount: 12, totalMonthlyCost: undefined });
  });

  it("end at the row limit if one of them was cut off", () => {
    expect(combineRankings([go, { ...node, functionCount: 9 }]).functions).toHaveLength(2);
  });
});

it.each([
  [0.5, "0.50 EUR"],
  [99.996, "100 EUR"],
  [12_345.6, "12,346 EUR"],
])("the amount %d is written as %s", (value, want) => {
  expect(formatMoney(value, "EUR")).toBe(want);
});
