import { buildPprof, type PprofSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { prepared, rowsOf } from "../../../test/prepare/prepared-view.ts";

const goLabels = { __name__: "memory", service_name: "shop", pyroscope_spy: "gospy" };

describe("generic Go functions", () => {
  const body = buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    samples: [
      { stack: [{ name: "Map[go.shape.int].Get", file: "größe.go" }, "main"], values: [1] },
      { stack: [{ name: "Map[go.shape.string].Get", file: "größe.go" }, "main"], values: [2] },
      { stack: [{ name: "Map.Get", file: "größe.go" }, "main"], values: [4] },
    ],
  });

  it("are merged across type arguments", () => {
    const outcome = prepared(body, { labels: goLabels });
    expect(rowsOf(outcome).map(({ samples }) => samples)).toEqual([{ "Map.Get;main": 7n }]);
    expect(outcome.services[0]!.profile.symbols.functions.name).toHaveLength(3);
  });

  it("stay apart if they are in different files", () => {
    const samples = ["a.go", "b.go"].map((file) => ({
      stack: [{ name: `Get[go.shape.${file}]`, file }],
      values: [1],
    }));
    const outcome = prepared(buildPprof({ sampleTypes: [["cpu", "ns"]], samples }), { labels: goLabels });
    expect(outcome.services[0]!.profile.symbols.functions.name).toHaveLength(3);
  });

  it("are not changed in other languages", () => {
    const outcome = prepared(body, { labels: { ...goLabels, pyroscope_spy: "rbspy" } });
    expect(Object.keys(rowsOf(outcome)[0]!.samples)).toHaveLength(3);
  });
});

describe("stacks truncated by the Go runtime", () => {
  /**
   * Returns a stack of numbered frames, leaf first. For example, `frames("f", 0, 3)` returns
   * `["f0", "f1", "f2"]`.
   */
  const frames = (name: string, from: number, to: number): string[] =>
    Array.from({ length: to - from }, (_, i) => `${name}${from + i}`);
  /** A stack of 40 frames. The runtime keeps only the 32 frames nearest the leaf. */
  const trunk = frames("f", 0, 40);

  const heap = (stacks: readonly (readonly string[])[]): PprofSketch => ({
    sampleTypes: [["inuse_space", "bytes"]],
    samples: stacks.map((stack) => ({ stack, values: [1] })),
  });

  const stacksOf = (sketch: PprofSketch): { stacks: string[]; repaired: number } => {
    const outcome = prepared(buildPprof(sketch), { labels: goLabels });
    return { stacks: Object.keys(rowsOf(outcome)[0]!.samples), repaired: outcome.counts.repairedStacks };
  };

  it("get the missing frames from other stacks", () => {
    const truncated = trunk.slice(0, 32);
    const whole = [
      ["x", ...trunk.slice(9, 40)],
      ["y", ...trunk.slice(9, 40)],
    ];
    // The truncated stack ends at f31. Both complete stacks also contain f16 to f31, followed by
    // the eight frames that the truncated stack is missing.
    expect(stacksOf(heap([truncated, ...whole]))).toEqual({
      stacks: [trunk.join(";"), ...whole.map((stack) => stack.join(";"))],
      repaired: 1,
    });
  });

  it("are repaired through several other stacks", () => {
    const long = frames("f", 0, 48);
    const stacks = [
      long.slice(0, 32),
      ["a", ...long.slice(9, 40)],
      ["b", ...long.slice(9, 40)],
      ["c", ...long.slice(17, 48)],
      ["d", ...long.slice(17, 48)],
    ];
    expect(stacksOf(heap(stacks))).toEqual({
      stacks: [
        long.join(";"),
        ["a", ...long.slice(9)].join(";"),
        ["b", ...long.slice(9)].join(";"),
        ["c", ...long.slice(17)].join(";"),
        ["d", ...long.slice(17)].join(";"),
      ],
      repaired: 3,
    });
  });

  it("are repaired wherever they are in the profile", () => {
    const whole = [
      ["x", ...trunk.slice(9, 40)],
      ["y", ...trunk.slice(9, 40)],
    ];
    expect(stacksOf(heap([...whole, trunk.slice(0, 32)])).repaired).toBe(1);
    expect(stacksOf(heap([whole[0]!, trunk.slice(0, 32), whole[1]!])).repaired).toBe(1);
  });

  it("are repaired if a single other stack has the missing frames", () => {
    const whole = ["x", ...trunk.slice(9, 40)];
    expect(stacksOf(heap([trunk.slice(0, 32), whole]))).toEqual({
      stacks: [trunk.join(";"), whole.join(";")],
      repaired: 1,
    });
  });

  it("are repaired the same way, whatever the order of samples", () => {
    const truncated = trunk.slice(0, 32);
    // Either candidate could complete the truncated stack, but they disagree about the callers of
    // f31.
    const candidates = ["p", "q"].map((root) => ["x", ...trunk.slice(9, 32), ...frames(root, 0, 8)]);
    const locations = [...trunk, "x", ...frames("p", 0, 8), ...frames("q", 0, 8)].map((name) => [name]);
    const repairedIn = (stacks: string[][]): string[] =>
      stacksOf(heap([...locations, ...stacks])).stacks.filter((stack) => stack.startsWith("f0;"));
    const inOrder = repairedIn([truncated, ...candidates]);
    expect(inOrder).toHaveLength(1);
    expect(inOrder[0]!.split(";")).toHaveLength(40);
    expect(repairedIn([...candidates.toReversed(), truncated])).toEqual(inOrder);
  });

  it.each<{ name: string; sketch: PprofSketch }>([
    {
      name: "in a profile with deeper stacks, which the runtime did not truncate",
      sketch: heap([
        trunk.slice(0, 32),
        ["x", ...trunk.slice(9, 40)],
        ["y", ...trunk.slice(9, 40)],
        frames("z", 0, 33),
      ]),
    },
    {
      name: "of other profile types",
      sketch: {
        ...heap([trunk.slice(0, 32), ["x", ...trunk.slice(9, 40)], ["y", ...trunk.slice(9, 40)]]),
        sampleTypes: [["delay", "nanoseconds"]],
      },
    },
    { name: "that are recursive", sketch: heap([Array<string>(32).fill("f"), Array<string>(31).fill("f")]) },
    {
      name: "with two functions that call each other",
      sketch: heap(
        [0, 1, 2, 3].map((i) => [
          `leaf${i}`,
          ...Array.from({ length: 31 }, (_, at) => ((at + i) % 2 === 0 ? "f" : "g")),
        ]),
      ),
    },
  ])("are not changed $name", ({ sketch }) => {
    expect(stacksOf(sketch).repaired).toBe(0);
  });
});
