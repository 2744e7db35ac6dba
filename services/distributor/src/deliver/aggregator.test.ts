import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { SeriesFrequency } from "./aggregator.ts";

describe("SeriesFrequency", () => {
  it("calls a series frequent if its previous profile arrived within the period, whatever else arrives", () => {
    const anyArrival = fc.record({
      key: fc.constantFrom("a", "b", "c", "d"),
      waitMs: fc.integer({ min: 0, max: 8 }),
    });
    fc.assert(
      fc.property(fc.array(anyArrival), fc.integer({ min: 1, max: 10 }), (sequence, periodMs) => {
        const frequency = new SeriesFrequency();
        const lastArrivalMs = new Map<string, number>();
        let nowMs = 0;
        for (const { key, waitMs } of sequence) {
          nowMs += waitMs;
          const want = lastArrivalMs.has(key) && nowMs - lastArrivalMs.get(key)! <= periodMs;
          lastArrivalMs.set(key, nowMs);
          expect(frequency.isFrequent(key, nowMs, periodMs)).toBe(want);
        }
      }),
    );
  });
});
