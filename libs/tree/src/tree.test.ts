import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { anySamples, folded, selfByPath, slowTruncated, treeOf } from "../test/slow-tree.ts";
import { TreeBuilder, truncateTree } from "./index.ts";

const anyMaxNodes = fc.integer({ min: -1, max: 60 });

describe("truncateTree", () => {
  it("keeps the largest nodes and folds the other children of each node into one", () => {
    fc.assert(
      fc.property(anySamples, anyMaxNodes, (samples, maxNodes) => {
        expect(selfByPath(truncateTree(treeOf(samples), maxNodes))).toEqual(slowTruncated(samples, maxNodes));
      }),
    );
  });

  it("has no further effect when repeated", () => {
    fc.assert(
      fc.property(anySamples, anyMaxNodes, (samples, maxNodes) => {
        const once = truncateTree(treeOf(samples), maxNodes);
        expect(truncateTree(once, maxNodes)).toEqual(once);
      }),
    );
  });

  it("adds to nodes that an earlier truncation has folded", () => {
    const fine = truncateTree(folded("a;b 9", "a;c 8", "a;d 1", "a;e 1"), 3);
    expect(selfByPath(truncateTree(fine, 2))).toEqual(
      new Map([
        ['["a"]', 0n],
        ['["a","b"]', 9n],
        ['["a",null]', 10n],
      ]),
    );
  });

  it("distinguishes folded nodes from a function named other, even after merging", () => {
    const tree = truncateTree(folded("a;b 9", "a;other 8", "a;d 1"), 3);
    const builder = new TreeBuilder();
    builder.addTree(tree);
    builder.addTree(tree);
    expect(selfByPath(builder.build())).toEqual(
      new Map([
        ['["a"]', 0n],
        ['["a","b"]', 18n],
        ['["a","other"]', 16n],
        ['["a",null]', 2n],
      ]),
    );
  });

  it.each([
    { name: "a limit below 1 keeps everything", maxNodes: 0, nodes: 6 },
    { name: "a limit equal to the number of nodes keeps everything", maxNodes: 5, nodes: 6 },
    { name: "nodes with equal totals are kept together", maxNodes: 3, nodes: 6 },
    { name: "nodes with equal totals are folded together", maxNodes: 1, nodes: 4 },
  ])("$name", ({ maxNodes, nodes }) => {
    const tree = folded("a;b 2", "a;c 2", "a;d 2", "e 2");
    expect(truncateTree(tree, maxNodes).parent.length).toBe(nodes);
  });
});
