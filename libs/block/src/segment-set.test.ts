import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { DataLossError } from "@hearth/errors";
import { seededRandom, systemClock, UlidFactory } from "@hearth/runtime";
import { SegmentSet } from "./segment-set.ts";

/** Returns the IDs of a writer that stores two segments per second. */
function idsOf(seed: number, count: number, isConsecutive = true): string[] {
  let nowMs = 0;
  const clock = { ...systemClock, nowMs: () => (nowMs += 500) };
  const ulids = new UlidFactory({ clock, random: seededRandom(seed) }, { isConsecutive });
  return Array.from({ length: count }, () => ulids.next());
}

describe("SegmentSet", () => {
  it("behaves like a set of IDs, also after a round trip through its text", () => {
    const pool = [
      ...idsOf(1, 3_000).filter((_, at) => at % 1_024 < 4),
      ...idsOf(2, 3),
      ...idsOf(3, 3, false),
    ];
    const subset = fc.shuffledSubarray(pool, { minLength: 1 });
    const members = (set: SegmentSet) => pool.filter((id) => set.contains(SegmentSet.of([id])));
    const setOf = (ids: string[]) => SegmentSet.parse(SegmentSet.of(ids).toString());
    fc.assert(
      fc.property(subset, subset, (a, b) => {
        expect(members(setOf(a).add(setOf(b)))).toEqual(
          pool.filter((id) => a.includes(id) || b.includes(id)),
        );
        expect(setOf(a).contains(setOf(b))).toBe(b.every((id) => a.includes(id)));
        expect(setOf(a).overlaps(setOf(b))).toBe(b.some((id) => a.includes(id)));
      }),
    );
  });

  it("takes a few hundred bytes for an hour of consecutive segments", () => {
    expect(SegmentSet.of(idsOf(1, 7_200)).toString().length).toBeLessThan(400);
  });

  it.each(["", ":", ":1,", ":x", ":1-", ":99999"])("rejects a group that ends in '%s'", (end) => {
    expect(() => SegmentSet.parse(`01JGH5YDC160REPAD2VN${end}`)).toThrow(DataLossError);
  });
});
