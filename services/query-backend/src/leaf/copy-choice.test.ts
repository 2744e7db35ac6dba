import type { Copy, DatasetMeta } from "@hearth/block";
import type { RowColumns } from "@hearth/profile";
import { expect, it } from "@jest/globals";

import { CopyChoice } from "./copy-choice.ts";
import type { LeafRequest } from "./leaf-request.ts";

it.each([
  { name: "a whole dataset gives its coarsest copy within the limit", startMs: 0, limit: 80, want: 80 },
  { name: "a cut dataset gives a finer copy", startMs: 1, limit: 80, want: 10 },
  { name: "a cut dataset gives its finest copy instead of all samples", startMs: 1, limit: 10, want: 10 },
  { name: "no copy is read beyond the limit", startMs: 1, limit: 9, want: undefined },
])("$name", ({ startMs, limit, want }) => {
  const copies = [10, 80].map((quantum): Copy => {
    const type = { firstRow: 0, endRow: 1, quantum } as Copy["types"][number];
    return { stacktraceCount: 1, symbols: [], types: [type] };
  });
  const dataset = {
    meta: { minTimeMs: 0, maxTimeMs: 9 } as DatasetMeta,
    isRollup: false,
    rows: { count: 1, timeMs: Float64Array.of(5) } as RowColumns,
    selected: Uint32Array.of(0),
  };
  const choice = new CopyChoice(copies, dataset, { startMs, endMs: 9 } as LeafRequest);
  expect(choice.choose(limit).copy?.types[0]?.quantum).toBe(want);
});
