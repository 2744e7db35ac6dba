import { GCProfiler, setFlagsFromString } from "node:v8";

import { afterAll, expect, it } from "@jest/globals";

import { collectEverywhere } from "./process-memory.ts";

afterAll(() => setFlagsFromString("--no-memory-saver-mode"));

it("doesn't stop the main thread to collect a large heap", () => {
  const ballast = Array.from({ length: 64 }, () => Array<number>(2 ** 17).fill(0.5));
  const profiler = new GCProfiler();

  profiler.start();
  collectEverywhere();
  const { statistics } = profiler.stop();

  // V8 may happen to finish one collection of its own. A forced one takes at least two rounds.
  expect(statistics.filter(({ gcType }) => gcType === "MarkSweepCompact").length).toBeLessThan(2);
  expect(ballast).toHaveLength(64);
});
