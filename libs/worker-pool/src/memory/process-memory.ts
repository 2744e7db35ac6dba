import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import type { Worker } from "node:worker_threads";
import { collectYoungBuffers, shedEverywhere, threadBytes } from "./thread-garbage.ts";

const MIB = 2 ** 20;

/** A running worker thread. */
export interface WatchedThread {
  /** Resolves only when the thread can be interrupted, which a call of native code delays. */
  sizeBytes(): Promise<number>;
  /** Ends the thread. Its tasks fail with `error`. */
  end(error: Error): Promise<void>;
}

/** The memory of this process, and all worker threads that start while this object is open. */
export class ProcessMemory implements Disposable {
  readonly threads: Set<WatchedThread> = new Set();
  readonly usedBytes = (): number => process.memoryUsage.rss();
  readonly tidy: () => void = collectYoungBuffers;
  readonly shed: () => void = shedEverywhere;

  readonly #watch = (message: unknown): void => {
    const { worker } = message as { worker: Worker };
    const thread: WatchedThread = {
      sizeBytes: () => worker.getHeapStatistics().then(threadBytes, () => 0),
      async end(error) {
        // This is how the thread's owner also learns that V8 has ended it for lack of memory.
        worker.emit("error", error);
        await worker.terminate();
      },
    };
    this.threads.add(thread);
    worker.once("exit", () => this.threads.delete(thread));
  };

  constructor() {
    subscribe("worker_threads", this.#watch);
  }

  [Symbol.dispose](): void {
    unsubscribe("worker_threads", this.#watch);
  }
}

/** The sizes of V8's heap in each worker thread. */
export interface ThreadHeap {
  /** The young generation takes twice this size. A smaller one is collected more often. */
  readonly semiSpaceBytes: number;
  /** Whether all heaps are collected when they have grown by half, instead of when they triple. */
  readonly isTight: boolean;
  /** It only lowers the limit that the main thread has. */
  readonly maxOldBytes: number;
}

/**
 * Sizes the heaps of the threads that start from now on. A worker's `resourceLimits` cannot do
 * that, because the flags with which the process was started override them.
 */
export function sizeThreadHeaps({ semiSpaceBytes, isTight, maxOldBytes }: ThreadHeap): void {
  setFlagsFromString(`--max-semi-space-size=${Math.ceil(semiSpaceBytes / MIB)}`);
  // Buffers count as growth of a heap. By default, a steady load of pushes would make V8 mark the
  // main thread's whole heap every few seconds.
  setFlagsFromString(`--heap-growing-percent=${isTight ? 50 : 200}`);
  if (isTight) setFlagsFromString("--initial-heap-size=0");
  if (maxOldBytes < getHeapStatistics().heap_size_limit)
    setFlagsFromString(`--max-old-space-size=${Math.ceil(maxOldBytes / MIB)}`);
}
