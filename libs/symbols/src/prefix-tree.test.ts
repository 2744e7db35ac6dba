import { expect, it } from "@jest/globals";
import fc from "fast-check";
import { PrefixTree } from "./prefix-tree.ts";

it("numbers distinct calls in the order of their first occurrence, however often it grows", () => {
  // Few parents and frames make for many branches, and for calls that are repeated.
  const calls = fc.array(fc.tuple(fc.nat(30), fc.nat(30)), { maxLength: 2000, size: "max" });
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 1000 }), calls, (expectedCount, pairs) => {
      const tree = new PrefixTree(expectedCount);
      const model = new Map<string, number>();
      const results = pairs.map(([anyNode, frame]) => {
        const parent = anyNode % tree.count;
        const key = `${parent} ${frame}`;
        if (!model.has(key)) model.set(key, model.size + 1);
        const node = tree.child(parent, frame);
        return node === model.get(key) && tree.parent[node] === parent && tree.frame[node] === frame;
      });
      expect(results).not.toContain(false);
    }),
  );
});
