import { describe, expect, it } from "@jest/globals";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { kindOfLevel } from "./block-kind.ts";

describe("a stored level", () => {
  it.each([
    { storedLevel: 0, type: "segment", level: 0 },
    { storedLevel: 1, type: "merged", level: 1 },
    { storedLevel: 3, type: "merged", level: 3 },
    { storedLevel: 4, type: "daily" },
    { storedLevel: 5, type: "downsampled", resolutionMs: 5 * MINUTE_MS, name: "5m" },
    { storedLevel: 6, type: "downsampled", resolutionMs: HOUR_MS, name: "1h" },
    { storedLevel: 7, type: "invalid" },
    { storedLevel: 8, type: "rollup", periodMs: HOUR_MS },
    { storedLevel: 9, type: "rollup", periodMs: 4 * HOUR_MS },
    { storedLevel: 10, type: "rollup", periodMs: DAY_MS },
    { storedLevel: 15, type: "rollup", periodMs: 0 },
    { storedLevel: 16, type: "invalid" },
  ])("of $storedLevel keeps its meaning: $type", (kind) => {
    expect(kindOfLevel(kind.storedLevel)).toEqual(kind);
  });

  it("gives one frozen object for all blocks", () => {
    expect(kindOfLevel(2)).toBe(kindOfLevel(2));
    expect(Object.isFrozen(kindOfLevel(2))).toBe(true);
  });
});
