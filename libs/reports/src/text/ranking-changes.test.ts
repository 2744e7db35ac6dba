import { describe, expect, it } from "@jest/globals";

import { formatNumber } from "./numbers.ts";
import { describeChange, fetchChanges } from "./ranking-changes.ts";
import { combineRankings, type Ranking } from "./rankings.ts";

const RANGE = { fromMs: 5000, toMs: 6000 };

function ranking(amount: number, more: Ranking = {}): Ranking {
  return { functions: amount ? [{ name: "f", amount }] : [], totalAmount: 100, coveredMs: 1000, ...more };
}

describe("the change of a function", () => {
  const estimated = { samplingAmount: 0.1 };
  const node = ranking(0, estimated);
  it.each([
    { name: "a rise", before: ranking(2), now: ranking(3), want: "+1.00 +50% more" },
    { name: "a fall", before: ranking(4), now: ranking(3), want: "−1.00 −25% less" },
    { name: "a new function", before: ranking(0), now: ranking(3), want: "+3.00 new more" },
    { name: "a tiny rise", before: ranking(3), now: ranking(3.1), want: "same quiet" },
    { name: "noise now", before: ranking(2), now: ranking(3, estimated), want: "within the error quiet" },
    { name: "noise before", before: ranking(2, estimated), now: ranking(3), want: "within the error quiet" },
    { name: "a missed function", before: node, now: ranking(0.5), want: "within the error quiet" },
    {
      name: "noise in one of several types",
      before: ranking(2),
      now: combineRankings([ranking(3), node]),
      want: "within the error quiet",
    },
    { name: "more than noise", before: ranking(2, estimated), now: ranking(9), want: "+7.00 +350% more" },
  ])("is worded for $name", async ({ before, now, want }) => {
    const changes = await fetchChanges(now, RANGE, async () => before);
    expect(
      Object.values(describeChange(changes.get("f")!, formatNumber))
        .join(" ")
        .trim(),
    ).toBe(want);
  });

  it.each([
    { name: "has no profiles", before: ranking(0, { totalAmount: 0 }), range: RANGE },
    { name: "lies mostly before the first profile", before: ranking(2, { coveredMs: 400 }), range: RANGE },
    { name: "would start before 1970", before: ranking(2), range: { fromMs: 1, toMs: 1001 } },
  ])("is unknown if the previous period $name", async ({ before, range }) => {
    expect(await fetchChanges(ranking(3), range, async () => before)).toEqual(new Map());
  });

  it("is asked for by name, in requests that the server accepts", async () => {
    const functions = Array.from({ length: 1000 }, (_, i) => ({ name: "界".repeat(500) + i, amount: 1 }));
    const requests: unknown[] = [];
    const changes = await fetchChanges({ functions }, RANGE, async (range, names) => {
      requests.push([range, Buffer.byteLength(JSON.stringify(names)) < 2 ** 20]);
      return ranking(0);
    });
    const request = [{ fromMs: 4000, toMs: 5000 }, true];
    expect([changes.size, requests]).toEqual([1000, [request, request]]);
  });
});
