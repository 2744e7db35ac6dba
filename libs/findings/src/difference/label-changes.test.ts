import { expect, it } from "@jest/globals";

import { findLabelChanges, type TalliedSide } from "./label-changes.ts";

/** Each label's value is given with its usual cost out of 100, and gets all of the extra cost. */
function side(usual: Record<string, number>, extra: number): TalliedSide {
  const tallies = Object.entries(usual).map(([label, cost]) => {
    const [name = "", value = ""] = label.split("=");
    return { name, value, total: cost + extra, sharedCount: Number(name !== "pod") };
  });
  return { level: 100 + extra, total: 100 + extra, tallies };
}

it.each<{ usual: Record<string, number>; want: string[] }>([
  { usual: { "endpoint=pay": 20, "thread_name=http-N": 10 }, want: ["endpoint"] },
  { usual: { "pod=a": 20, "thread_name=http-N": 60, "object_class=byte[]": 5 }, want: ["pod"] },
  { usual: { "thread_name=batch-N": 10 }, want: ["thread_name"] },
  { usual: { "endpoint=pay": 20, "request_id=[other]": 1 }, want: ["endpoint"] },
])("a peak in $usual is explained by $want", ({ usual, want }) => {
  const changes = findLabelChanges({ a: side(usual, 0), b: side(usual, 100) }, 1);
  expect(changes.map(({ name }) => name)).toEqual(want);
});
