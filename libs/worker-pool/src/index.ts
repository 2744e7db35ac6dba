export { decodeFailure, encodeFailure, type Failure } from "./failure.ts";
export { OwnerRoom } from "./owner-room.ts";
export { serveCalls } from "./serve-calls.ts";
export { StatefulThreads, type StatefulThreadsOptions, type ThreadSetup } from "./stateful-threads.ts";
export { type TaskThreads, type ThreadCall, Threads, type ThreadsSettings } from "./threads.ts";
export { WorkerPool, type WorkerPoolSettings } from "./worker-pool.ts";
export { runPoolTask, type TaskCall, transferring, workerTask, type WorkerTask } from "./worker-task.ts";
