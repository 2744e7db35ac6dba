import { fromBinary } from "@bufbuild/protobuf";
import { FlameGraphDiffSchema, FlameGraphSchema } from "@hearth/proto/querier/v1";
import { ResponseLimit, scaleLimits } from "@hearth/runtime";
import { encodedTree } from "@hearth/testing";
import { afterEach, describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { drawDiff, drawFlameGraph, encodeMergedTree } from "./flame-graphs.ts";
import type { EncodedResponse } from "../message.ts";

/**
 * Generates stacks and assigns each to one of four backends. Only a few function names are used, so
 * that the stacks often share nodes.
 */
const anyReports = fc.array(
  fc.record({
    stack: fc.array(fc.constantFrom("a", "b", "c", "other"), { minLength: 1, maxLength: 5 }),
    value: fc.integer({ min: 1, max: 1000 }),
    backend: fc.nat(3),
  }),
  { maxLength: 30 },
);
type Reports = typeof anyReports extends fc.Arbitrary<infer T> ? T : never;

function lines(reports: Reports): string[] {
  return reports.map(({ stack, value }) => `${stack.join(";")} ${value}`);
}

/**
 * Groups the stacks by backend and returns the encoded tree that each of the four backends would
 * report.
 */
function spread(reports: Reports): Uint8Array[] {
  return [0, 1, 2, 3].map((backend) =>
    encodedTree(...lines(reports.filter((report) => report.backend === backend))),
  );
}

const text = ({ bytes }: EncodedResponse): string => Buffer.from(bytes).toString("utf8");

describe("the result does not depend on how stacks are spread over backends", () => {
  const maxNodes = fc.nat(12);

  it("for a flame graph", () => {
    fc.assert(
      fc.property(anyReports, maxNodes, (reports, maxNodes) => {
        const whole = drawFlameGraph([encodedTree(...lines(reports))], maxNodes, "json", ResponseLimit.NONE);
        expect(text(drawFlameGraph(spread(reports), maxNodes, "json", ResponseLimit.NONE))).toBe(text(whole));
      }),
    );
  });

  it("for an encoded tree", () => {
    fc.assert(
      fc.property(anyReports, maxNodes, (reports, maxNodes) => {
        const whole = encodeMergedTree([encodedTree(...lines(reports))], maxNodes);
        expect(encodeMergedTree(spread(reports), maxNodes)).toEqual(whole);
      }),
    );
  });

  it("for a diff of two trees", () => {
    fc.assert(
      fc.property(anyReports, anyReports, maxNodes, (left, right, maxNodes) => {
        const whole = drawDiff(
          [encodedTree(...lines(left))],
          [encodedTree(...lines(right))],
          maxNodes,
          "json",
          ResponseLimit.NONE,
        );
        expect(text(drawDiff(spread(left), spread(right), maxNodes, "json", ResponseLimit.NONE))).toBe(
          text(whole),
        );
      }),
    );
  });
});

describe("no reports", () => {
  it("give an empty flame graph", () => {
    expect(text(drawFlameGraph([], 10, "json", ResponseLimit.NONE))).toBe(
      '{"names":["total"],"levels":[{"values":["0","0","0","0"]}]}',
    );
    expect(encodeMergedTree([], 10).bytes.length).toBe(0);
  });
});

describe("sums beyond the largest signed 64-bit integer", () => {
  const huge = 2n ** 62n;
  const largest = 2n ** 63n - 1n;
  const trees = [encodedTree(`main;a ${huge}`, "main;b 5"), encodedTree(`main;a ${huge}`, `main;c ${huge}`)];

  it("are clamped in a flame graph, while small values stay exact", () => {
    const drawn = drawFlameGraph(trees, 0, "binary", ResponseLimit.NONE);
    const { total, names, levels } = fromBinary(FlameGraphSchema, drawn.bytes);
    expect({ total, isClamped: drawn.isClamped }).toEqual({ total: largest, isClamped: true });
    const leaves = levels.at(-1)!.values;
    const widths = new Map(
      Array.from({ length: leaves.length / 4 }, (_, bar) => [
        names[Number(leaves[4 * bar + 3])],
        leaves[4 * bar + 1]!,
      ]),
    );
    expect(widths.get("b")).toBe(5n);
    expect([...widths.values()].reduce((sum, width) => sum + width, 0n)).toBe(largest);
    expect(levels.flatMap(({ values }) => values).every((value) => value >= 0n)).toBe(true);
  });

  it("are clamped in a diff", () => {
    const drawn = drawDiff(trees, trees, 0, "binary", ResponseLimit.NONE);
    const { total, leftTicks, rightTicks } = fromBinary(FlameGraphDiffSchema, drawn.bytes);
    expect({ total, leftTicks, rightTicks, isClamped: drawn.isClamped }).toEqual({
      total: largest,
      leftTicks: largest,
      rightTicks: largest,
      isClamped: true,
    });
  });
});

describe("encodeMergedTree", () => {
  afterEach(() => scaleLimits(Infinity));

  it("repeats names only as far as the memory limit has room for them", () => {
    const tree = encodedTree(...Array.from({ length: 200 }, (_, i) => `f${i};${"x".repeat(50_000)} 1`));
    expect(encodeMergedTree([tree], 0).bytes.length).toBeGreaterThan(10_000_000);
    scaleLimits(512 * 2 ** 20);
    expect(() => encodeMergedTree([tree], 0)).toThrow("the limit is 8388608 (follows -memory-limit)");
  });
});
