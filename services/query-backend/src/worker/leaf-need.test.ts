import { create } from "@bufbuild/protobuf";
import { InvokeRequestSchema } from "@hearth/proto/hearth/query/v1";
import { SMALL_TASK_BYTES } from "@hearth/worker-pool";
import { expect, it } from "@jest/globals";

import { leafNeed } from "./leaf-need.ts";

const WORKING_BYTES = 256 * 2 ** 20;

function bytesFor(kind: "tree" | "pprof", datasetCount: number, sharedStackCount = 0): number {
  const dataset = { seriesCount: 1, rowCount: 10, stacktraceCount: 1_000, symbolBytes: 20_000 };
  const leaf = create(InvokeRequestSchema, {
    blocks: Array.from({ length: datasetCount }, () => ({ datasets: [dataset] })),
    queries: [{ query: { case: kind, value: {} } }],
  });
  return leafNeed(leaf, { workingBytes: WORKING_BYTES, sharedStackCount }).bytes;
}

it.each([
  { kind: "pprof", sharedStackCount: 10_000, isSmall: true },
  { kind: "pprof", sharedStackCount: 1_000_000, isSmall: false },
  { kind: "tree", sharedStackCount: 1_000_000, isSmall: true },
] as const)(
  "a tiny $kind in a thread with $sharedStackCount shared stacks is small: $isSmall",
  ({ kind, sharedStackCount, isSmall }) => {
    expect(bytesFor(kind, 1, sharedStackCount) <= SMALL_TASK_BYTES).toBe(isSmall);
  },
);

it("a second dataset adds less than the first one takes", () => {
  const growth = bytesFor("tree", 2) / bytesFor("tree", 1);
  expect(growth).toBeGreaterThan(1);
  expect(growth).toBeLessThan(2);
});

it("any number of small datasets fits into the working memory", () => {
  expect(bytesFor("tree", 20_000)).toBeLessThan(WORKING_BYTES);
});
