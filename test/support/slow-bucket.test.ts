import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";

import { drawFault, monthlyDollarsOf, roundTripsOf } from "./slow-bucket.ts";

describe("the slow bucket", () => {
  it("has the latency and the errors of S3", () => {
    const random = seededRandom(1);
    const faults = Array.from({ length: 200_000 }, () => drawFault(random));
    const delays = Float64Array.from(
      faults.flatMap((fault) => (typeof fault === "object" && "delayMs" in fault ? fault.delayMs : [])),
    ).sort();
    const percentOf = (name: string): number => faults.filter((fault) => fault === name).length / 2000;
    expect(delays[delays.length >> 1]).toBeCloseTo(30, 0);
    expect(delays[Math.floor(0.99 * delays.length)]).toBeCloseTo(500, -2);
    expect(percentOf("slow-down")).toBeCloseTo(0.3, 1);
    expect(percentOf("reset")).toBeCloseTo(0.1, 1);
  });

  it.each([
    { name: "no requests", starts: [], ends: [], want: 0 },
    { name: "overlapping requests", starts: [0, 5, 9], ends: [10, 15, 40], want: 1 },
    { name: "requests in a row", starts: [0, 10, 25], ends: [10, 20, 30], want: 3 },
    { name: "a chain beside one slow request", starts: [0, 1, 11], ends: [99, 10, 20], want: 2 },
  ])("counts the round trips of $name", ({ starts, ends, want }) => {
    expect(roundTripsOf(starts.map((startMs, i) => ({ startMs, endMs: ends[i]! })))).toBe(want);
  });

  it.each([
    { operation: "put", want: 12.96 },
    { operation: "list", want: 12.96 },
    { operation: "get", want: 1.04 },
    { operation: "delete", want: 0 },
  ] as const)("bills $want dollars a month for one $operation a second", ({ operation, want }) => {
    expect(monthlyDollarsOf([{ operation }], 1000)).toBeCloseTo(want);
  });
});
