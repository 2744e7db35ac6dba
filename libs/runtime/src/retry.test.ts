import { expect, it } from "@jest/globals";

import { backoffMs } from "./retry.ts";

it.each([
  { minBackoffMs: 100, count: 0, want: 100 },
  { minBackoffMs: 100, count: 3, want: 800 },
  { minBackoffMs: 100, count: 4, want: 1000 },
  { minBackoffMs: 100, count: 5000, want: 1000 },
  { minBackoffMs: 0, count: 5000, want: 0 },
])(
  "a backoff from $minBackoffMs ms is $want ms after $count earlier failures",
  ({ minBackoffMs, count, want }) => {
    expect(backoffMs({ minBackoffMs, maxBackoffMs: 1000 }, count)).toBe(want);
  },
);
