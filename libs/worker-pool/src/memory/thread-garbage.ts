/**
 * V8 sizes each heap for speed. It knows nothing of the other threads, and a thread that has
 * finished a large task keeps its garbage until the next one. So each thread collects when it has
 * become idle, and when the process is short of memory.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { BroadcastChannel } from "node:worker_threads";
import { systemClock, type Clock } from "@hearth/runtime";

const CHANNEL = "hearth: memory is short";
/** A thread is idle if it has worked for less than `IDLE_UTILIZATION` of this time. */
const IDLE_MS = 3_000;
const IDLE_UTILIZATION = 0.01;
/** Under a light load, a thread is idle again and again, and must not collect each time. */
const REST_MS = 30_000;
/** A collection takes tens of milliseconds, so it must have a chance to free this much. */
const IDLE_GROWTH_BYTES = 16 * 2 ** 20;
const SHORT_GROWTH_BYTES = 8 * 2 ** 20;
/** A larger heap would stop the thread for too long. V8 shrinks it in steps, but later. */
const MAX_IDLE_HEAP_BYTES = 96 * 2 ** 20;

/**
 * A thread rests this many times as long as a requested collection took, or it would do little
 * else.
 */
const REST_FACTOR = 7;

/** The main thread stops its work for a collection only if its heap is no larger than this. */
const MAX_PAUSED_HEAP_BYTES = 48 * 2 ** 20;
/** V8's memory saver mode costs CPU time, so it ends this long after the last shortage. */
const SAVE_MS = 60_000;

let saveUntilMs: number | undefined;
let restUntilMs = -Infinity;

let bytesAfterCollection = 0;
let leastArrayBytes = 0;
let gc: typeof collect | undefined;

/** Returns the memory of a thread, including its typed arrays. */
export function threadBytes(heap: { total_physical_size: number; external_memory: number }): number {
  return heap.total_physical_size + heap.external_memory;
}

/** Makes this worker thread give memory back from now on. */
export function tendWorkerMemory(): void {
  const channel = new BroadcastChannel(CHANNEL);
  channel.addEventListener("message", collectOnRequest);
  void collectWhenIdle(systemClock);
}

/**
 * Asks all threads, including the main thread that calls this, to collect their garbage.
 *
 * While the main thread collects, it neither answers requests nor guards the memory, and the other
 * threads keep growing. For a heap of 100 MB on a busy machine, that took over a second. So a large
 * heap is left to V8, which in its memory saver mode shrinks it in short steps.
 */
export function collectEverywhere(): void {
  const channel = new BroadcastChannel(CHANNEL);
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- it is not a window
  channel.postMessage(null);
  channel.close();
  if (getHeapStatistics().used_heap_size <= MAX_PAUSED_HEAP_BYTES) return collectOnRequest();
  if (saveUntilMs === undefined) setFlagsFromString("--memory-saver-mode");
  saveUntilMs = systemClock.monotonicMs() + SAVE_MS;
}

/** Collects this thread's garbage whenever it has become idle, until `stop` is aborted. */
export async function collectWhenIdle(clock: Clock, stop?: AbortSignal): Promise<void> {
  for (;;) {
    const before = performance.eventLoopUtilization();
    await clock.sleep(IDLE_MS, stop);
    stopSavingIfDue();
    const isIdle = performance.eventLoopUtilization(before).utilization < IDLE_UTILIZATION;
    if (!isIdle || getHeapStatistics().used_heap_size > MAX_IDLE_HEAP_BYTES) continue;
    if (collectIfGrown(IDLE_GROWTH_BYTES)) await clock.sleep(REST_MS, stop);
  }
}

/**
 * Frees this thread's short-lived buffers if many have been added. They hardly fill the young
 * generation, so V8 would let them pile up. Collecting only that generation is cheap.
 */
export function collectYoungBuffers(): void {
  const arrayBytes = getHeapStatistics().external_memory;
  leastArrayBytes = Math.min(leastArrayBytes, arrayBytes);
  if (arrayBytes < leastArrayBytes + SHORT_GROWTH_BYTES) return;
  leastArrayBytes = arrayBytes;
  collect({ type: "minor" });
}

/**
 * Returns a function that collects this thread's garbage if its buffers have grown by
 * `growthBytes`. Call it between steps that each leave large buffers behind.
 */
export function bufferCollector(growthBytes: number): () => void {
  let leastBytes = 0;
  return () => {
    const arrayBytes = getHeapStatistics().external_memory;
    leastBytes = Math.min(leastBytes, arrayBytes);
    if (arrayBytes < leastBytes + Math.max(growthBytes, SHORT_GROWTH_BYTES)) return;
    collectBuffers();
    leastBytes = getHeapStatistics().external_memory;
  };
}

/** Frees all of this thread's unused buffers now. */
export function collectBuffers(): void {
  collect({ type: "major" });
  // V8 frees buffers in the background, and counts them until the next collection begins.
  collect({ type: "minor" });
}

/** Notes that memory has become garbage which may have been in use at the last collection. */
export function noteGarbage(bytes: number): void {
  bytesAfterCollection -= bytes;
}

function stopSavingIfDue(): void {
  if (saveUntilMs === undefined || systemClock.monotonicMs() < saveUntilMs) return;
  setFlagsFromString("--no-memory-saver-mode");
  saveUntilMs = undefined;
}

function collectOnRequest(): void {
  if (systemClock.monotonicMs() < restUntilMs) return;
  const startMs = systemClock.monotonicMs();
  collectIfGrown(SHORT_GROWTH_BYTES);
  const endMs = systemClock.monotonicMs();
  restUntilMs = endMs + REST_FACTOR * (endMs - startMs);
}

/**
 * Returns this thread's garbage to the system, if the thread has grown by `growthBytes` since it
 * last did so.
 *
 * @returns whether it has collected.
 */
export function collectIfGrown(growthBytes: number): boolean {
  if (threadBytes(getHeapStatistics()) < bytesAfterCollection + growthBytes) return false;
  // After an ordinary collection, V8 keeps the free pages for itself.
  collect({ type: "major", flavor: "last-resort" });
  bytesAfterCollection = threadBytes(getHeapStatistics());
  return true;
}

function collect(options: object): void {
  if (gc === undefined) {
    setFlagsFromString("--expose-gc");
    gc = runInNewContext("gc") as typeof collect;
  }
  gc({ ...options, execution: "sync" });
}
