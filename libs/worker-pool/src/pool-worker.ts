/**
 * The entry file of the threads of `Threads`. They load the code of a task when they first run it.
 */
import { lowerThreadPriority } from "./low-priority.ts";
import { serveCalls } from "./serve-calls.ts";
import { runPoolTask } from "./worker-task.ts";

// The main thread serves every caller and watches the memory, and people wait for the query
// threads. On a busy processor, each of those gets three times the time of this thread.
lowerThreadPriority(5);
serveCalls(runPoolTask);
