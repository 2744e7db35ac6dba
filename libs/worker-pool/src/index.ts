export { decodeFailure, encodeFailure, type Failure } from "./failure.ts";
export { OwnerRoom } from "./owner-room.ts";
export { beginWork, reportProgress } from "./progress.ts";
export { type RunningThread, RunningThreads } from "./running-threads.ts";
export { serveCalls } from "./serve-calls.ts";
export { StatefulThreads, type StatefulThreadsOptions, type ThreadSetup } from "./stateful-threads.ts";
export { type TaskThreads, type ThreadCall, Threads, type ThreadsSettings } from "./threads.ts";
export { Watchdog } from "./watchdog.ts";
export { WorkerPool, type WorkerPoolSettings } from "./worker-pool.ts";
export {
  loaderOf,
  runPoolTask,
  type TaskCall,
  transferring,
  workerTask,
  type WorkerTask,
} from "./worker-task.ts";
export { lowerThreadPriority } from "./low-priority.ts";
export { MemoryGuard } from "./memory/memory-guard.ts";
export { processMemory, sizeThreadHeaps, type ThreadHeap } from "./memory/process-memory.ts";
export { expectRoomFor, shareMemoryLimit } from "./memory/room.ts";
export { bufferCollector, collectWhenIdle, onMemoryShort } from "./memory/thread-garbage.ts";
