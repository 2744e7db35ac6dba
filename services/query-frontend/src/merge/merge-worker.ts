import { ResponseLimit } from "@hearth/runtime";
import { transferring, workerTask } from "@hearth/worker-pool";

import { type MergeTask, runMergeTask } from "./merge-task.ts";

/** Runs a merge task on a worker thread and transfers the result back without copying it. */
export const merge = workerTask(({ task, maxBytes }: { task: MergeTask; maxBytes: number }) => {
  const merged = runMergeTask(task, new ResponseLimit(maxBytes));
  return transferring(merged, [merged.bytes.buffer]);
});
