/**
 * The entry file of the threads of `Threads`. They load the code of a task when they first run it.
 */
import { lowerThreadPriority } from "./low-priority.ts";
import { serveCalls } from "./serve-calls.ts";
import { runPoolTask } from "./worker-task.ts";

// The main thread serves every caller and watches the memory, and people wait for the threads that
// run queries. With a nice value of 5, this thread gets a third as much of a busy CPU as each of
// those.
lowerThreadPriority(5);
serveCalls(runPoolTask);
