import { type WeightedCallTree } from "@hearth/analysis";
import { describe, expect, it } from "@jest/globals";
import { CallTreeBuilder } from "@hearth/analysis/testing";

import { compareProfiles } from "../index.ts";

function treeOf(stacks: Readonly<Record<string, number>>): WeightedCallTree {
  const builder = new CallTreeBuilder();
  for (const [stack, value] of Object.entries(stacks)) builder.addStack(stack.split(";"), value);
  return builder.build();
}

describe("compareProfiles", () => {
  function compare(a: number[], b: number[], coveredMs = 1000) {
    const nodes = treeOf({ "main.x": 0, "main.y": 0, "main.z": 0 });
    const aggregatesOf = (values: number[]) => [
      { labels: {}, instanceGroup: 0, startMs: 0, profileCount: 1, nodes: [1, 2, 3], values },
    ];
    return compareProfiles(
      {
        tree: { ...nodes, files: ["", "", "", ""], line: [0, 0, 0, 0] },
        a: { aggregates: aggregatesOf(a), profileCount: 1, coveredMs: 1000 },
        b: { aggregates: aggregatesOf(b), profileCount: 1, coveredMs },
        isGauge: false,
      },
      { profileTypeId: "process_cpu:cpu:nanoseconds:cpu:nanoseconds" },
    );
  }

  it.each([
    { name: "double load", b: [80, 60, 60], ms: 1000, load: 1, work: 0, more: [] },
    { name: "a longer recording", b: [80, 60, 60], ms: 2000, load: 0, work: 0, more: [] },
    {
      name: "a slow function under double load",
      b: [280, 60, 60],
      ms: 1000,
      load: 1,
      work: 1,
      more: ["main.x"],
    },
    {
      name: "a slow function on a canary",
      b: [45, 15, 15],
      ms: 1000,
      load: -0.5,
      work: 0.5,
      more: ["main.x"],
    },
  ])("recognizes $name", ({ b, ms, load, work, more }) => {
    const result = compare([40, 30, 30], b, ms);
    expect([result.loadChange, result.sameWorkChange]).toEqual([expect.closeTo(load), expect.closeTo(work)]);
    expect(result.calls.filter((call) => call.isSignificant).map(({ caller }) => caller)).toEqual(more);
    expect(compare(b, [40, 30, 30]).scales.work).toBeCloseTo(1 / result.scales.work);
  });

  it("reports no change against an empty side", () => {
    expect(compare([0, 0, 0], [1, 2, 3])).toMatchObject({ totalChange: 0, loadChange: 0, sameWorkChange: 0 });
  });
});
