/**
 * Many caches, tables and parsers have a limit that is too minor for a setting. These limits shrink
 * with the memory limit of the process. That limit is global state, like the size of the heap,
 * because it is needed deep inside of parsers on every thread.
 */

/** With this much memory, or without a limit, every scaled limit has its full size. */
const FULL_MEMORY_BYTES = 2 * 2 ** 30;
/** Even in the smallest process, scaled limits keep this fraction, so that ordinary work fits. */
const MIN_FRACTION = 1 / 8;
const KEY = "hearth.scaled-limits";

// Browsers have no such module, and no limit.
const threads = globalThis.process?.getBuiltinModule?.("node:worker_threads");
let fraction = threads && !threads.isMainThread ? Number(threads.getEnvironmentData(KEY) ?? 1) : 1;

/**
 * Scales a limit to the memory of the process. In a worker thread, the result never changes. Code
 * that runs on the main thread must not call this at import time, when {@link scaleLimits} has not
 * run yet.
 *
 * @param full - the limit in a process with 2 GiB or more, in bytes or entries.
 */
export function scaledLimit(full: number): number {
  return Math.floor(full * fraction);
}

/**
 * Sets the memory that {@link scaledLimit} follows, here and in the threads that start from now on.
 *
 * @param memoryBytes - the memory limit, or `Infinity`.
 */
export function scaleLimits(memoryBytes: number): void {
  fraction = Math.min(1, Math.max(MIN_FRACTION, memoryBytes / FULL_MEMORY_BYTES));
  threads?.setEnvironmentData(KEY, fraction);
}
