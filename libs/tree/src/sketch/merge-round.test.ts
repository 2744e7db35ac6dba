import { describe, expect, it } from "@jest/globals";
import { exactToBigInt, WORD } from "@hearth/columns";
import { stringAt } from "@hearth/symbols";
import fc from "fast-check";

import { diffFlameGraph } from "../diff-flame-graph.ts";
import { TreeBuilder } from "../tree-builder.ts";
import { decodeTree, encodeTree } from "../tree-codec.ts";
import { FOLDED, type Tree, truncateTree } from "../tree.ts";
import { type Round, mergeRound } from "./merge-round.ts";
import { SketchBuilder, type SketchOptions } from "./sketch-builder.ts";
import { encodeSketch, type Candidates } from "./sketch.ts";

type Stack = readonly [frames: readonly string[], value: bigint];
/** The stacks of each partial tree of each leaf. */
type Side = readonly (readonly (readonly Stack[])[])[];

function treeOf(stacks: readonly Stack[]): Tree {
  const builder = new TreeBuilder();
  for (const [frames, value] of stacks) {
    const node = frames.reduce((above, frame) => builder.child(above, builder.name(frame)), 0);
    builder.addSelf(node, Number(value % BigInt(WORD)), Number(value / BigInt(WORD)));
  }
  return builder.build();
}

/** Turns "A" into "a", so that siblings can have the same name. */
function lowerCased(tree: Tree): Tree {
  const bytes = Buffer.from(Buffer.from(tree.names.bytes).toString().toLowerCase());
  return { ...tree, names: { ...tree.names, bytes } };
}

function summed(tree: Tree): Tree {
  const builder = new TreeBuilder();
  builder.addTree(tree);
  return builder.build();
}

const wholeTree = (side: Side): Tree => summed(lowerCased(treeOf(side.flat(2))));

function selfByPath({ names, parent, name, self }: Tree): Record<string, bigint> {
  const paths = [""];
  for (let node = 1; node < parent.length; node++)
    paths.push(`${paths[parent[node]!]};${name[node] === FOLDED ? "…" : stringAt(names, name[node]!)}`);
  return Object.fromEntries(paths.map((path, node) => [path, exactToBigInt(self, node)]));
}

function inRounds(all: readonly Side[], options: SketchOptions & Partial<Round>) {
  let candidates: Candidates | undefined;
  let largestReport = 0;
  const sketchOf = (parts: Side[number]) => {
    const builder = new SketchBuilder({ ...options, candidates });
    for (const part of parts) builder.add(lowerCased(treeOf(part)));
    const sketch = builder.build();
    largestReport = Math.max(largestReport, sketch.tree.parent.length);
    return encodeSketch(sketch);
  };
  for (let rounds = 1; rounds < 2000; rounds++) {
    const result = mergeRound({
      maxTiedNodes: 1000,
      ...options,
      candidates,
      sides: all.map((side) => side.map(sketchOf)),
    });
    if ("trees" in result) return { trees: result.trees.map(decodeTree).map(summed), rounds, largestReport };
    ({ candidates } = result);
  }
  throw new Error("the rounds did not end");
}

const anyValue = fc.oneof(
  { weight: 10, arbitrary: fc.bigInt(1n, 3n) },
  { weight: 5, arbitrary: fc.bigInt(1n, 100n) },
  { weight: 1, arbitrary: fc.bigInt(2n ** 54n - 2n, 2n ** 54n + 2n) },
);
const anyStack = fc.tuple(
  fc.array(fc.constantFrom("a", "A", "b", "c", ""), { minLength: 1, maxLength: 5 }),
  anyValue,
);
const anySide = fc.array(fc.array(fc.array(anyStack), { maxLength: 4 }), { minLength: 1, maxLength: 3 });
const anyOptions = fc.record({
  maxNodes: fc.integer({ min: 1, max: 6 }),
  reportNodes: fc.integer({ min: 1, max: 30 }),
  maxBufferedNodes: fc.integer({ min: 2, max: 30 }),
});
const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));

describe("rounds of sketches", () => {
  it("end in the truncation of the whole tree", () => {
    fc.assert(
      fc.property(anySide, anyOptions, (side, options) => {
        const cut = (tree: Tree) => selfByPath(truncateTree(tree, options.maxNodes));
        expect(cut(inRounds([side], options).trees[0]!)).toEqual(cut(wholeTree(side)));
      }),
      { numRuns: 300 },
    );
  });

  it("end in the diff of the whole trees", () => {
    fc.assert(
      fc.property(anySide, anySide, anyOptions, (left, right, options) => {
        const [a, b] = inRounds([left, right], options).trees;
        const { maxNodes } = options;
        expect(diffFlameGraph(a!, b!, maxNodes)).toEqual(
          diffFlameGraph(wholeTree(left), wholeTree(right), maxNodes),
        );
      }),
    );
  });

  it("end if more heavy nodes have the same hash than a sketch can hold", () => {
    // An empty name under the root doesn't change the hash of a path.
    const stacks = (values: Record<string, bigint>) =>
      Object.entries(values).map(([path, value]): Stack => [path.split(";"), value]);
    const side = [
      [stacks({ ";c;;a": 1000n, "c;": 1000n, "c;a": 1n, ";c;a": 4n }), stacks({ "c;;a": 3n })],
      [stacks({ "a;a": 4n, c: 1n })],
    ];
    const [tree] = inRounds([side], { maxNodes: 5, reportNodes: 1, maxBufferedNodes: 2 }).trees;
    expect(selfByPath(truncateTree(tree!, 5))).toEqual(selfByPath(truncateTree(wholeTree(side), 5)));
  });

  it("find a node that is the lightest in every partial tree, with small reports", () => {
    const part = (n: number): Stack[] => [
      ...times(400, (i): Stack => [[`f${n}.${i}`], 5n]),
      [["steady"], 1n],
    ];
    const side = times(3, (leaf) => times(4, (i) => part(4 * leaf + i)));
    const { trees, largestReport } = inRounds([side], {
      maxNodes: 1,
      reportNodes: 30,
      maxBufferedNodes: 30,
      maxTiedNodes: 20,
    });
    expect(selfByPath(trees[0]!)).toEqual({ "": 0n, ";steady": 12n, ";…": 24_000n });
    // A report has its own 30 nodes, and at most those of all three reports as candidates.
    expect(largestReport).toBeLessThan(150);
  });

  it("look at the same slice of a node's children in every thread", () => {
    const tree = encodeTree(treeOf([]));
    const candidates = { tree, examinedShares: new Uint8Array(Float64Array.of(0.25).buffer), width: 0.25 };
    const builder = new SketchBuilder({ maxNodes: 50, reportNodes: 50, maxBufferedNodes: 50, candidates });
    builder.add(treeOf(times(20, (i): Stack => [[`f${i}`], 1n])));
    // A hash with a key for each thread would give another list in each run of this test.
    expect(Object.keys(selfByPath(builder.build().tree))).toEqual(["", ";f10", ";f14", ";…"]);
  });

  it("take one round for partial trees that differ only in their light nodes", () => {
    const part = (n: number) => times(200, (i): Stack => [[`f${i}`, `g${n}`], 10_000n / BigInt(i + 1)]);
    const side = times(2, (leaf) => times(8, (i) => part(8 * leaf + i)));
    expect(inRounds([side], { maxNodes: 10, reportNodes: 100, maxBufferedNodes: 1000 }).rounds).toBe(1);
  });

  it("reject too many ties, unless they may drop some", () => {
    const side = [[[...times(100, (i): Stack => [[`f${i}`], 1n]), [["top"], 2n] as const]]];
    const options = { maxNodes: 3, reportNodes: 10, maxBufferedNodes: 20, maxTiedNodes: 20 };
    expect(() => inRounds([side], options)).toThrow("too many nodes tie");
    const [tree] = inRounds([side], { ...options, dropsTies: true }).trees;
    expect(selfByPath(tree!)).toMatchObject({ ";top": 2n });
    expect(tree!.parent.length).toBeLessThan(30);
  });
});

describe("a partial tree that is reported as it is", () => {
  const options = { maxNodes: 2, reportNodes: 5, maxBufferedNodes: 100 };
  const part = treeOf([
    [["a", "b"], 1n],
    [["c", "b"], 2n],
  ]);

  it("equals the sketch that adding it builds", () => {
    const builder = new SketchBuilder(options);
    const whole = builder.asSketch(part);
    builder.add(part);
    expect(encodeSketch(whole!)).toEqual(encodeSketch(builder.build()));
  });

  it("must be the only partial tree, fit a report, and have no equal siblings", () => {
    const used = new SketchBuilder(options);
    used.add(part);
    expect(used.asSketch(part)).toBeUndefined();
    expect(new SketchBuilder({ ...options, reportNodes: 4 }).asSketch(part)).toBeUndefined();
    const name = part.name.with(3, part.name[1]!);
    expect(new SketchBuilder(options).asSketch({ ...part, name })).toBeUndefined();
  });
});
