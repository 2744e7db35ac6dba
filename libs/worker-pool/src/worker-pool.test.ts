import { describe, expect, it } from "@jest/globals";

import { FairShareLimiter } from "./worker-pool.ts";

/**
 * For each fairness key in turn, adds tasks until `limiter` refuses to admit more. Returns the
 * number of tasks admitted for each fairness key.
 */
function taken(limiter: FairShareLimiter, fairnessKeys: readonly string[]): number[] {
  return fairnessKeys.map((fairnessKey) => {
    const before = limiter.count;
    while (limiter.hasCapacityFor(fairnessKey)) limiter.enter(fairnessKey);
    return limiter.count - before;
  });
}

describe("FairShareLimiter", () => {
  it("accepts a share of each fairness key after one has filled it, up to twice its size", () => {
    expect(taken(new FairShareLimiter(20), ["greedy", "b", "c", "d", "e"])).toEqual([20, 10, 7, 3, 0]);
  });

  it.each([
    { size: 1, want: 2 },
    { size: 10, want: 16 },
    { size: 100, want: 100 },
  ])("gives a lone fairness key $want places if its size is $size", ({ size, want }) => {
    expect(taken(new FairShareLimiter(size), ["a"])).toEqual([want]);
  });

  it("regains capacity for a new fairness key while many fairness keys take every place they can get", () => {
    const limiter = new FairShareLimiter(100);
    const greedy = Array.from({ length: 20 }, (_, index) => `greedy-${index}`);
    const fill = (): string[] =>
      taken(limiter, greedy).flatMap((count, index) => Array<string>(count).fill(greedy[index]!));
    for (const fairnessKey of fill()) {
      limiter.leave(fairnessKey);
      fill();
    }
    expect(limiter.hasCapacityFor("new")).toBe(true);
  });

  it("accepts no further work without a fairness key when it is full", () => {
    expect(taken(new FairShareLimiter(20), ["greedy", ""])).toEqual([20, 0]);
  });

  it("reuses the places of finished tasks", () => {
    const limiter = new FairShareLimiter(1);
    limiter.enter("a");
    limiter.leave("a");
    expect(taken(limiter, [""])).toEqual([1]);
  });
});
