import { describe, expect, it } from "@jest/globals";
import { spaceProblem, StuckWrites } from "./disk-watch.ts";

const MIB = 2 ** 20;
const GIB = 2 ** 30;

describe("spaceProblem", () => {
  it.each([
    { freeBytes: 512 * MIB, totalBytes: 1_000 * GIB },
    { freeBytes: GIB / 20, totalBytes: GIB },
    { freeBytes: 0, totalBytes: 0 },
  ])("accepts $freeBytes of $totalBytes bytes free", (space) => {
    expect(spaceProblem(space)).toBeUndefined();
  });

  it.each([
    { freeBytes: 512 * MIB - 1, totalBytes: 1_000 * GIB },
    { freeBytes: GIB / 20 - 1, totalBytes: GIB },
  ])("reports $freeBytes of $totalBytes bytes free", (space) => {
    expect(spaceProblem(space)).toContain(`free_bytes=${space.freeBytes}`);
  });
});

describe("StuckWrites", () => {
  it.each([
    { name: "ignores a slow write", elapsedMs: [5_000, 10_000, 29_000], want: false },
    {
      name: "ignores a write that finished while the process was suspended",
      elapsedMs: [0, 40_000, 0, 40_000, 5],
      want: false,
    },
    { name: "detects a write that does not finish", elapsedMs: [31_000, 36_000, 41_000], want: true },
  ])("$name", ({ elapsedMs, want }) => {
    const writes = new StuckWrites();
    expect(elapsedMs.map((elapsed) => writes.check(elapsed)).includes(true)).toBe(want);
  });
});
