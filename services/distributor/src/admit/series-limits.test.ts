import { ThrottledError } from "@hearth/errors";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { NOW_MS } from "../../test/support/fakes.ts";
import { ActiveItems } from "./series-limits.ts";

function limitError(problem: string): ThrottledError {
  return new ThrottledError({ reason: "series_limit", problem, setting: "" }, { retryAfterMs: 1 });
}

function activeItems(clock = new ManualClock(NOW_MS)): ActiveItems {
  return new ActiveItems({ clock, limitError: (counts) => limitError(JSON.stringify(counts)) });
}

describe("ActiveItems", () => {
  it("admits items up to the limit, rejects new ones above it, and still admits active ones", () => {
    const active = activeItems();
    expect(active.admit("acme", 2, () => ["1", "2", "1"])).toBeUndefined();
    const rejection = active.admit("acme", 2, () => ["3"]);
    expect(rejection?.message).toBe('{"tenant":"acme","limit":2,"active":2,"newCount":1}');
    expect(active.admit("acme", 2, () => ["2", "1"])).toBeUndefined();
    expect(active.admit("other", 2, () => ["3"])).toBeUndefined();
  });

  it("does not count the items of a profile that another limit rejects", () => {
    const active = activeItems();
    const rejection = limitError("another limit");
    expect(
      active.admit(
        "acme",
        1,
        () => ["1"],
        () => rejection,
      ),
    ).toBe(rejection);
    expect(active.admit("acme", 1, () => ["2"])).toBeUndefined();
  });

  it("does not look at the items if there is no limit", () => {
    const active = activeItems();
    const look = (): string[] => {
      throw new Error("looked");
    };
    expect(active.admit("acme", 0, look)).toBeUndefined();
  });

  it("still admits active items after the limit is lowered", () => {
    const active = activeItems();
    active.admit("acme", 3, () => ["1", "2", "3"]);
    expect(active.admit("acme", 1, () => ["3"])).toBeUndefined();
    expect(active.admit("acme", 1, () => ["4"])).toBeDefined();
  });

  it("counts items of the last 10 minutes, and admits a profile completely or not at all", () => {
    const anyProfile = fc.record({
      series: fc.array(fc.constantFrom("a", "b", "c", "d", "e", "f", "g"), { maxLength: 4 }),
      waitMs: fc.constantFrom(0, MINUTE_MS, 5 * MINUTE_MS, 10 * MINUTE_MS, 20 * MINUTE_MS),
    });
    fc.assert(
      fc.property(fc.array(anyProfile), fc.integer({ min: 1, max: 5 }), (profiles, limit) => {
        const clock = new ManualClock(NOW_MS);
        const active = activeItems(clock);
        const seenMs = new Map<string, number>();
        for (const { series, waitMs } of profiles) {
          clock.jump(waitMs);
          const nowMs = clock.monotonicMs();
          const known = [...seenMs].flatMap(([each, atMs]) => (nowMs - atMs <= 10 * MINUTE_MS ? each : []));
          const isRejected = active.admit("acme", limit, () => series) !== undefined;
          expect(isRejected).toBe(new Set([...known, ...series]).size > limit);
          for (const each of isRejected ? [] : series) seenMs.set(each, nowMs);
        }
      }),
    );
  });
});
