import { expect, it } from "@jest/globals";

import { instanceKey, joinInstances, type LabeledUsage, measureUsage, sampleInstances } from "./usage.ts";

const GRID = { startMs: 0, stepMs: 60_000, stepCount: 1 };

function part(labels: LabeledUsage["labels"]): LabeledUsage {
  return { labels, ...measureUsage([{ timesMs: [0], totals: [1] }], GRID) };
}

it("joins an instance under the labels that it always has, and keeps regions apart", () => {
  const parts = [
    { pod: "web-0", region: "eu", ring: "1", endpoint: "a" },
    { pod: "web-0", region: "eu", ring: "1", endpoint: "b" },
    { pod: "web-0", region: "us" },
  ].map(part);
  const joined = joinInstances(parts, GRID).sort((a, b) => b.total - a.total);
  expect(joined.map(({ labels, total }) => [labels, total])).toEqual([
    [{ pod: "web-0", region: "eu", ring: "1" }, 2],
    [{ pod: "web-0", region: "us" }, 1],
  ]);
});

it("gives the same sample, whether or not the backends have sampled before", () => {
  const backends = [0, 700].map((first) =>
    Array.from({ length: 1_500 }, (_, i) => part({ pod: `web-${first + i}` })),
  );
  const sampled = backends.flatMap((own) => sampleInstances(own, ({ labels }) => instanceKey(labels)));
  expect(sampled).toHaveLength(1_024);
  expect(joinInstances(sampled, GRID)).toEqual(joinInstances(backends.flat(), GRID));
});
