/**
 * The entry file of the threads of `Threads`. They load the code of a task when they first run it.
 */
import { workerData } from "node:worker_threads";

import { lowerThreadPriority } from "./low-priority.ts";
import { serveCalls } from "./serve-calls.ts";
import { runPoolTask, type TaskCall } from "./worker-task.ts";

// The main thread serves every caller and watches the memory, and people wait for the threads that
// run queries. With a nice value of 5, this thread gets a third as much of a busy CPU as each of
// those.
lowerThreadPriority(Math.max(5, (workerData as { niceness: number }).niceness));
// The thread runs one task at a time, so there is nothing to yield to.
serveCalls((call: TaskCall, signal) => runPoolTask(call, { signal, yieldIfDue: () => Promise.resolve() }));
