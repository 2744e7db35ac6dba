import { expect, it } from "@jest/globals";

import { predictVerifyMemory } from "./thread-merger.ts";

const MIB = 2 ** 20;

it.each([
  { name: "one small block", sizesMib: [0.5], wantMib: 3 },
  { name: "several blocks", sizesMib: [1, 2, 3], wantMib: 14 },
  { name: "huge blocks, which are read in parts,", sizesMib: [500, 500], wantMib: 34 },
])("verifying $name reserves $wantMib MiB", ({ sizesMib, wantMib }) => {
  const blocks = sizesMib.map((mib) => ({ sizeBytes: mib * MIB }));
  expect(predictVerifyMemory(blocks).bytes).toBe(wantMib * MIB);
});
