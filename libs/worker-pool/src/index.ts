export { decodeFailure, encodeFailure, type Failure } from "./failure.ts";
export { FairShareLimiter } from "./fair-share-limiter.ts";
export { beginWork, reportProgress } from "./progress.ts";
export { type RunningThread, RunningThreads } from "./running-threads.ts";
export { serveCalls } from "./serve-calls.ts";
export { StatefulThreads, type ThreadSetup } from "./stateful-threads.ts";
export { type TaskThreads, type ThreadCall, Threads } from "./threads.ts";
export { Watchdog } from "./watchdog.ts";
export { type PoolTask, WorkerPool } from "./worker-pool.ts";
export { runPoolTask, type TaskCall, transferring, workerTask, type WorkerTask } from "./worker-task.ts";
export { lowerThreadPriority } from "./low-priority.ts";
export { MemoryGuard, useOf } from "./memory/memory-guard.ts";
export { type Lane, MemoryPool, type MemoryPoolSettings } from "./memory/memory-pool.ts";
export { type MemoryNeed, SMALL_TASK_BYTES, THRESHOLDS } from "./memory/memory-need.ts";
export { processMemory, sizeThreadHeaps, type ThreadHeap } from "./memory/process-memory.ts";
export {
  askForMemory,
  collectGarbageBefore,
  reportCacheSize,
  shareMemoryLimit,
} from "./memory/thread-memory.ts";
export { collectWhenGrown } from "./memory/thread-garbage.ts";
