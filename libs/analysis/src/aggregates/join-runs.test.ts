import { describe, expect, it } from "@jest/globals";

import { sumAggregates } from "./aggregated-profile.ts";
import { joinRuns, withPathsOf, type Run } from "./join-runs.ts";

/** Makes a run with one root function for each `[name, file, line]`. */
function runOf(...frames: (readonly [name: string, file: string, line?: number])[]): Run {
  const all = [["", ""] as const, ...frames];
  const tree = {
    names: all.map(([name]) => name),
    files: all.map(([, file]) => file),
    parent: all.map(() => 0),
    name: all.map((_, index) => index),
    line: all.map(([, , line = 0]) => line),
    self: all.map((_, index) => Math.min(index, 1)),
  };
  return { tree, sampleValue: 1 };
}

describe("joinRuns", () => {
  it("shares the nodes that agree in name, file and line", () => {
    const { tree, aggregates } = joinRuns([
      runOf(["f", "a.go", 1], ["f", "b.go", 1]),
      runOf(["f", "a.go", 2], ["f", "a.go", 1]),
    ]);
    expect([...sumAggregates(tree, aggregates)]).toEqual([0, 2, 1, 1]);
    expect(Array.from(tree.line)).toEqual([0, 1, 1, 2]);
  });
});

describe("withPathsOf", () => {
  it.each([
    { name: "a file without a common function", newer: runOf(["g", "/new/app.js"]), want: "/old/app.js" },
    {
      name: "the same file in another folder",
      newer: runOf(["f", "/new/app.js"], ["f", "/new/lib.js"]),
      want: "/new/app.js",
    },
    {
      name: "a renamed file",
      newer: runOf(["f", "/old/slow.js"], ["h", "/old/slow.js"]),
      want: "/old/slow.js",
    },
    { name: "a file that shares one name of two", newer: runOf(["f", "/old/other.js"]), want: "/old/app.js" },
    {
      name: "a file that is still there",
      newer: runOf(["x", "/old/app.js"], ["f", "/new/app.js"]),
      want: "/old/app.js",
    },
  ])("finds $want for $name", ({ newer, want }) => {
    const [older] = withPathsOf([newer], [runOf(["f", "/old/app.js"], ["h", "/old/app.js"])]);
    expect(older!.tree.files).toEqual(["", want, want]);
  });
});
