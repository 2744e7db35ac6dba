import { getPriority } from "node:os";

import { workerTask } from "@hearth/worker-pool";

import { lowerThreadPriority } from "../../src/merge/low-priority.ts";

/**
 * Lowers the thread's priority with each of the two nice values in turn, and returns the thread's
 * actual niceness after each call.
 */
export const niceness = workerTask(([first, second]: readonly [number, number]) => {
  lowerThreadPriority(first);
  const before = getPriority();
  lowerThreadPriority(second);
  return [before, getPriority()] as const;
});
