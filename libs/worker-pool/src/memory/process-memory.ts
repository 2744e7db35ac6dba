/*
 * Measures the memory of the process, and controls the garbage collection of its threads.
 *
 * V8 sizes each heap for speed. It knows nothing of the other threads, and a thread that has
 * finished a large task keeps its garbage until the next one. So each thread collects when it has
 * grown, in one of two ways.
 *
 * Between tasks, most of our classes have no instance. A forced collection then frees their hidden
 * classes, and V8 discards all code that it has optimized for them, which makes the next query
 * several times slower. An incremental collection retains hidden classes. It is therefore the only
 * kind that we use while there is enough memory. The forced ones free more, and do so at once.
 */
import { readFileSync } from "node:fs";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { measureMemory, runInNewContext } from "node:vm";
import { BroadcastChannel, isMainThread } from "node:worker_threads";

import { type Clock, systemClock, untilAborted } from "@hearth/runtime";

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
  // For young generations this small, waking V8's helper threads costs more than they take over.
  setFlagsFromString("--no-parallel-scavenge");
  if (maxOldBytes < getHeapStatistics().heap_size_limit)
    setFlagsFromString(`--max-old-space-size=${Math.ceil(maxOldBytes / MIB)}`);
}

const CHANNEL = "hearth: memory is short";
/**
 * A busy worker keeps growing, and must spend only a small part of its time on collections. The main
 * thread collects sooner: it never ends, and V8 keeps the most pages that its heap has ever had.
 */
const { checkMs, cooldownMs } = isMainThread
  ? { checkMs: 1_000, cooldownMs: 0 }
  : { checkMs: 3_000, cooldownMs: 9_000 };
/** A collection takes tens of milliseconds, so it must have a chance to free this much. */
const GROWTH_BYTES = 12 * 2 ** 20;
/** Work that leaves this much garbage has taken far longer than its collection will. */
const URGENT_GARBAGE_BYTES = 24 * 2 ** 20;
const YOUNG_GROWTH_BYTES = 8 * 2 ** 20;

/**
 * After a requested collection, a thread ignores further requests for this many times as long as
 * the collection took, or it would do little else.
 */
const COOLDOWN_FACTOR = 7;

/** The main thread stops its work for a collection only if its heap is no larger than this. */
const MAX_PAUSED_HEAP_BYTES = 48 * 2 ** 20;
/** V8's memory saver mode costs CPU time, so it ends this long after the last shortage. */
const MEMORY_SAVER_MS = 60_000;

let memorySaverEndMs: number | undefined;
let cooldownEndMs = -Infinity;

/** The thread's size after its last forced collection, and its minimum since an incremental one. */
let bytesAfterCollection = 0;
let lowestBytes = 0;
let lowestArrayBytes = 0;
let gc: typeof collect | undefined;

/** Returns the memory of a thread, including its typed arrays. */
export function threadBytes(heap: { total_physical_size: number; external_memory: number }): number {
  return heap.total_physical_size + heap.external_memory;
}

/** Unlike {@link threadBytes}, this also grows while garbage fills pages that the heap already has. */
function filledBytes(heap: { used_heap_size: number; external_memory: number }): number {
  return heap.used_heap_size + heap.external_memory;
}

/** Makes this worker thread give memory back from now on. */
export function startWorkerCollections(): void {
  const channel = new BroadcastChannel(CHANNEL);
  channel.addEventListener("message", collectOnRequest);
  void collectWhenGrown(systemClock);
}

/**
 * Asks all threads, including the main thread that calls this, to collect their garbage.
 *
 * While the main thread collects, it neither serves requests nor watches the memory, and the other
 * threads keep growing. For a heap of 100 MB on a busy machine, that took over a second. So a large
 * heap is left to V8, which in its memory saver mode shrinks it in short steps.
 */
export function collectEverywhere(): void {
  const channel = new BroadcastChannel(CHANNEL);
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- it is not a window
  channel.postMessage(null);
  channel.close();
  if (getHeapStatistics().used_heap_size <= MAX_PAUSED_HEAP_BYTES) return collectOnRequest();
  if (memorySaverEndMs === undefined) setFlagsFromString("--memory-saver-mode");
  memorySaverEndMs = systemClock.monotonicMs() + MEMORY_SAVER_MS;
}

/** Collects this thread's garbage whenever the thread has grown, until `stop` is aborted. */
export async function collectWhenGrown(
  clock: Clock,
  stop: AbortSignal = new AbortController().signal,
): Promise<void> {
  // V8 also collects by itself when a thread has gone quiet, and would not retain hidden classes.
  // Version 14 no longer has this flag, and prints an error for a flag that it doesn't know.
  if (Number.parseInt(process.versions.v8) < 14) setFlagsFromString("--no-memory-reducer-favors-memory");
  for (;;) {
    await clock.sleep(checkMs, stop);
    endMemorySaverIfDue();
    const heap = getHeapStatistics();
    lowestBytes = Math.min(lowestBytes, filledBytes(heap));
    // The cost of a collection grows with the heap, so a large heap must have grown more.
    if (filledBytes(heap) < lowestBytes + Math.max(GROWTH_BYTES, heap.used_heap_size / 3)) continue;
    await untilAborted(collectIncrementally(), stop);
    lowestBytes = filledBytes(getHeapStatistics());
    await clock.sleep(cooldownMs, stop);
  }
}

/** Notes that memory has become garbage which may have been in use at the last collection. */
export function noteGarbage(bytes: number): void {
  bytesAfterCollection -= bytes;
  lowestBytes -= bytes;
  // The next step of the same query may follow at once, and would pile its memory on top.
  if (bytes >= URGENT_GARBAGE_BYTES) void collectIncrementally();
}

/**
 * Returns this thread's garbage to the system, unless the thread has hardly grown since it last did
 * so. Otherwise, a task near the limit would force a collection before each of its steps.
 */
export function collectIfGrown(): void {
  if (threadBytes(getHeapStatistics()) < bytesAfterCollection + GROWTH_BYTES) return;
  // After an ordinary collection, V8 keeps the free pages for itself.
  collect({ type: "major", flavor: "last-resort" });
  bytesAfterCollection = threadBytes(getHeapStatistics());
}

/** Node's only way to start an incremental collection is to ask for a measurement of the heap. */
function collectIncrementally(): Promise<unknown> {
  // Node would warn in each thread that the function is experimental. A test checks what we need.
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => {};
  try {
    return measureMemory({ execution: "eager" });
  } finally {
    process.emitWarning = emitWarning;
  }
}

function collect(options: object): void {
  if (gc === undefined) {
    setFlagsFromString("--expose-gc");
    gc = runInNewContext("gc") as typeof collect;
  }
  gc({ ...options, execution: "sync" });
}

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

/**
 * Frees this thread's short-lived buffers if many have been added. They hardly fill the young
 * generation, so V8 would let them pile up. Collecting only that generation is cheap.
 */
function collectYoungBuffers(): void {
  const arrayBytes = getHeapStatistics().external_memory;
  lowestArrayBytes = Math.min(lowestArrayBytes, arrayBytes);
  if (arrayBytes < lowestArrayBytes + YOUNG_GROWTH_BYTES) return;
  lowestArrayBytes = arrayBytes;
  collect({ type: "minor" });
}

function endMemorySaverIfDue(): void {
  if (memorySaverEndMs === undefined || systemClock.monotonicMs() < memorySaverEndMs) return;
  setFlagsFromString("--no-memory-saver-mode");
  memorySaverEndMs = undefined;
}

function collectOnRequest(): void {
  if (systemClock.monotonicMs() < cooldownEndMs) return;
  const startMs = systemClock.monotonicMs();
  collectIfGrown();
  const endMs = systemClock.monotonicMs();
  cooldownEndMs = endMs + COOLDOWN_FACTOR * (endMs - startMs);
}
