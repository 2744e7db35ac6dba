export { decodeFailure, encodeFailure, type Failure } from "./failure.ts";
export {
  FairShareLimiter,
  type InputOf,
  type OutputOf,
  type PoolTask,
  WorkerPool,
  type WorkerPoolSettings,
} from "./worker-pool.ts";
export { expectWork, MainThread, maxWorkBytes } from "./main-thread.ts";
export { beginWork, reportProgress } from "./progress.ts";
export { type RunningThread, RunningThreads } from "./thread.ts";
export { serveCalls } from "./serve-calls.ts";
export { StatefulThreads, type ThreadSetup } from "./stateful-threads.ts";
export type { ModuleTask, TaskModule } from "./task-module.ts";
export { IDLE_TIMEOUT_MS, type TaskThreads, type ThreadCall, Threads } from "./threads.ts";
export { Watchdog } from "./watchdog.ts";
export {
  loadTasks,
  runPoolTask,
  type TaskCall,
  type TaskContext,
  transferring,
  workerTask,
  type WorkerTask,
} from "./worker-task.ts";
export { MemoryLimiter, splitUsage } from "./memory/memory-limiter.ts";
export {
  type MemoryNeed,
  MemoryPool,
  type MemoryPoolSettings,
  SMALL_TASK_BYTES,
  THRESHOLDS,
  type WorkClass,
} from "./memory/memory-pool.ts";
export {
  collectWhenGrown,
  noteGarbage,
  processMemory,
  sizeThreadHeaps,
  type ThreadHeap,
} from "./memory/process-memory.ts";
export { loadTrim, trimUntil } from "./memory/trim-malloc.ts";
export { askForMemory, collectBefore, reportCacheSize, shareMemoryLimit } from "./memory/thread-memory.ts";
