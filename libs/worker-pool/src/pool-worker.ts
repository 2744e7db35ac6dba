/**
 * The entry file of the threads of `Threads`. They load the code of a task when they first run it.
 */
import { serveCalls } from "./serve-calls.ts";
import { runPoolTask } from "./worker-task.ts";

serveCalls(runPoolTask);
