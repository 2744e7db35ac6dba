import { MINUTE_MS } from "@hearth/runtime/time-units";
import { expect, it } from "@jest/globals";

import { aggregateStepMs } from "./aggregate-layout.ts";

it.each([
  { minutes: 0, step: 1, heapStep: 1 },
  { minutes: 20, step: 1, heapStep: 1 },
  { minutes: 21, step: 5, heapStep: 1 },
  { minutes: 240, step: 5, heapStep: 2 },
  { minutes: 241, step: 10, heapStep: 5 },
  { minutes: 7 * 1440, step: 240, heapStep: 120 },
  { minutes: 90 * 1440, step: 2880, heapStep: 1440 },
])(
  "divides $minutes minutes into buckets of $step, or of $heapStep for a heap",
  ({ minutes, step, heapStep }) => {
    const rangeMs = minutes * MINUTE_MS;
    expect([aggregateStepMs(rangeMs), aggregateStepMs(rangeMs, true)]).toEqual([
      step * MINUTE_MS,
      heapStep * MINUTE_MS,
    ]);
  },
);
