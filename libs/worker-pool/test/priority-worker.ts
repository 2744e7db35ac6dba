import { getPriority } from "node:os";

import { workerTask } from "../src/index.ts";
import { lowerThreadPriority } from "../src/low-priority.ts";

/**
 * Calls `lowerThreadPriority` with each of the two given niceness values, and returns the thread's
 * actual niceness after each call.
 */
export const niceness = workerTask(([first, second]: readonly [number, number]) => {
  lowerThreadPriority(first);
  const before = getPriority();
  lowerThreadPriority(second);
  return [before, getPriority()] as const;
});
