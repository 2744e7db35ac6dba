import { kindOfLevel } from "@hearth/block";
import { expect, it } from "@jest/globals";

import { predictJobMemory, predictVerifyMemory } from "./thread-merger.ts";

const MIB = 2 ** 20;

it.each([
  { name: "one small block", sizesMib: [0.5], wantMib: 3 },
  { name: "several blocks", sizesMib: [1, 2, 3], wantMib: 14 },
  { name: "huge blocks, which are read in parts,", sizesMib: [500, 500], wantMib: 34 },
])("verifying $name reserves $wantMib MiB", ({ sizesMib, wantMib }) => {
  const blocks = sizesMib.map((mib) => ({ sizeBytes: mib * MIB }));
  expect(predictVerifyMemory(blocks).bytes).toBe(wantMib * MIB);
});

// The peaks were measured in the soak test.
it.each([
  { name: "the segments of a quiet shard", level: 0, sizeMib: 0.02, peakMib: 3 },
  { name: "a few ordinary segments", level: 0, sizeMib: 0.3, peakMib: 7.8 },
  { name: "the segments of a busy shard", level: 0, sizeMib: 1.26, peakMib: 17.2 },
  { name: "tiny blocks", level: 1, sizeMib: 0.05, peakMib: 9.3 },
])("merging $name reserves one to three times its peak", ({ level, sizeMib, peakMib }) => {
  const source = { kind: kindOfLevel(level), sizeBytes: sizeMib * MIB, datasets: [] };
  const predictedMib = predictJobMemory([source], 0).bytes / MIB;
  expect(predictedMib).toBeGreaterThanOrEqual(peakMib);
  expect(predictedMib).toBeLessThanOrEqual(3 * peakMib);
});
