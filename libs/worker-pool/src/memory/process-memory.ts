import { readFileSync } from "node:fs";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { collectEverywhere, collectYoungBuffers } from "./thread-garbage.ts";

const MIB = 2 ** 20;
/** The code of Node and its libraries keeps less than this much of their files in memory. */
const CODE_BYTES = 80 * MIB;

/** Measures the memory of a process, and frees some of it. */
export const processMemory = {
  usedBytes,
  /** Frees what is cheap to free. */
  collectYoung: collectYoungBuffers,
  /** Makes all threads collect their garbage. */
  collect: collectEverywhere,
};

export type ProcessMemory = typeof processMemory;

/**
 * Returns the resident memory without mapped data files. LevelDB maps the metastore's log, and
 * startup reads all of it. The kernel takes those pages back when it needs memory, so they are no
 * reason to stop work.
 */
function usedBytes(): number {
  try {
    const status = readFileSync("/proc/self/status", "utf8");
    const bytesOf = (field: string): number => 1024 * Number.parseInt(status.split(field)[1] ?? "0");
    return bytesOf("VmRSS:") - Math.max(0, bytesOf("RssFile:") - CODE_BYTES);
  } catch {
    // Only Linux has that file.
    return process.memoryUsage.rss();
  }
}

/** The sizes of V8's heap in each worker thread. */
export interface ThreadHeap {
  /** Whether heaps are collected when they have grown by a quarter, instead of when they triple. */
  readonly isTight: boolean;
  /** The old generation's size limit. It applies only if it is below the main thread's limit. */
  readonly maxOldBytes: number;
}

/**
 * Sizes the heaps of the threads that start from now on. A worker's `resourceLimits` cannot do
 * that, because the flags with which the process was started override them.
 */
export function sizeThreadHeaps({ isTight, maxOldBytes }: ThreadHeap): void {
  // Workers keep their data in typed arrays, so a young generation of twice 2 MiB is enough.
  setFlagsFromString("--max-semi-space-size=2");
  // Buffers count as growth of a heap. By default, a steady load of pushes would make V8 mark the
  // main thread's whole heap every few seconds.
  setFlagsFromString(`--heap-growing-percent=${isTight ? 25 : 200}`);
  // V8's helper threads have the normal priority, even while they collect for background work.
  if (isTight) setFlagsFromString("--no-parallel-scavenge");
  if (maxOldBytes < getHeapStatistics().heap_size_limit)
    setFlagsFromString(`--max-old-space-size=${Math.ceil(maxOldBytes / MIB)}`);
}
