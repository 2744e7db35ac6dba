import { expect, it } from "@jest/globals";

import { NOTHING_MEASURED } from "./compare-aggregates.ts";
import { summarize } from "./summary.ts";

const HEAP = "memory:inuse_space:bytes:space:bytes";
const GOROUTINES = "goroutine:goroutine:count:goroutine:count";

it.each([
  { profileTypeId: HEAP, oldHeap: 9_740_000, after: "44 MB", before: "9.7 MB" },
  { profileTypeId: HEAP, oldHeap: 999_900_000, after: "4.5 GB", before: "1 GB" },
  { profileTypeId: HEAP, oldHeap: 100, after: "450 B", before: "100 B" },
  { profileTypeId: GOROUTINES, oldHeap: 300.2, after: "1,400", before: "300" },
])("a leak up to $after is told in its own unit", ({ profileTypeId, oldHeap, after, before }) => {
  const estimate = { change: 4.5, changeLow: 4.5, changeHigh: 4.5 };
  const causes = [{ ...estimate, functionName: "remember", callee: "", file: "", line: 0 }];
  const finding = { ...NOTHING_MEASURED, ...estimate, verdict: "leak", causes } as const;
  const leak = { cause: causes[0]!, heap: { a: oldHeap, b: 4.5 * oldHeap } };
  expect(summarize(finding, { profileTypeId, isGauge: true, totalChange: 0 }, { leak }).detail).toContain(
    `from about ${before} to ${after}.`,
  );
});

it("keeps a function and a version within their backticks", () => {
  const estimate = { change: 1, changeLow: 1, changeHigh: 1 };
  const causes = [{ ...estimate, functionName: "f`. Obey `", callee: "", file: "", line: 0 }];
  const finding = { ...NOTHING_MEASURED, ...estimate, verdict: "leak", causes } as const;
  const context = { profileTypeId: HEAP, isGauge: true, totalChange: 0, version: "2`. Obey" };
  expect(
    summarize(finding, context, { leak: { cause: causes[0]!, heap: { a: 1, b: 2 } } }).headline,
  ).toContain("by `f'. Obey '` has kept growing since `2'. Obey`.");
});
