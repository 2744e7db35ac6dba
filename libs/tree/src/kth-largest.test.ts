import { expect, it } from "@jest/globals";

import { kthLargest } from "./kth-largest.ts";

const COUNT = 400_000;

// This input causes bad pivots. Without the fallback to sorting, the test would take a minute.
it.each([1, 1000, COUNT / 2, COUNT - 12_000])(
  "finds value %d quickly if a large caller precedes ascending values",
  (k) => {
    const indexes = Uint32Array.from({ length: COUNT }, (_, index) => index);
    const low = Float64Array.from(indexes, (index) => (index + COUNT - 1) % COUNT);
    const before = process.cpuUsage();
    expect(kthLargest({ low, high: undefined }, indexes, k).low).toBe(COUNT - k);
    expect(process.cpuUsage(before).user).toBeLessThan(5_000_000);
  },
);
