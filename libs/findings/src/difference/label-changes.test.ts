import { describe, expect, it } from "@jest/globals";

import { findLabelChanges, type TalliedSide } from "./label-changes.ts";

/** Each label's value is given with its usual cost out of 100, and gets all of the extra cost. */
function side(usual: Record<string, number>, extra: number): TalliedSide {
  const tallies = Object.entries(usual).map(([label, cost]) => {
    const [name = "", value = ""] = label.split("=");
    return {
      name,
      value,
      total: cost + extra,
      sharedCount: Number(name !== "pod"),
      profileCount: 1,
      firstMs: 0,
    };
  });
  return { level: 100 + extra, total: 100 + extra, tallies, endMs: 60_000, intervalMs: 15_000 };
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

/** A value has run from a minute on, and sent some profiles that each have a cost. */
type Run = readonly [value: string, firstMinute: number, profileCount: number, cost: number];

function halfHour(name: string, runs: readonly Run[]): TalliedSide {
  const tallies = runs.map(([value, firstMinute, profileCount, cost]) => ({
    name,
    value,
    total: profileCount * cost,
    profileCount,
    firstMs: firstMinute * 60_000,
    sharedCount: 0,
  }));
  const total = tallies.reduce((sum, each) => sum + each.total, 0);
  return { level: total / 30, total, tallies, endMs: 30 * 60_000, intervalMs: 15_000 };
}

describe.each(["version", "pod"])("a %s that has all of a peak", (name) => {
  const b = halfHour(name, [["new", 0, 360, 3]]);
  const placesOf = (...runs: Run[]) => findLabelChanges({ a: halfHour(name, runs), b }, 0.1);

  it("is no place if it ran like its predecessor for a part of the baseline", () => {
    expect(placesOf(["old", 0, 240, 1], ["new", 20, 120, 1.02])).toEqual([]);
  });

  it("is the place if it was costly in the baseline too", () => {
    expect(placesOf(["old", 0, 330, 1], ["new", 20, 30, 3])).toMatchObject([
      { values: ["new"], isNew: false },
    ]);
  });
});

it("counts an instance as new if only its first profile is in the baseline", () => {
  const a = halfHour("pod", [
    ["a", 0, 120, 1],
    ["b", 0, 120, 1],
    ["new", 29.7, 1, 0.2],
  ]);
  const b = halfHour("pod", [
    ["a", 0, 120, 1],
    ["b", 0, 120, 1],
    ["new", 0, 120, 4],
  ]);
  expect(findLabelChanges({ a, b }, 0.1)).toMatchObject([{ values: ["new"], isNew: true }]);
});
