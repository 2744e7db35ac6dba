import { releaseBytes, ResponseLimit } from "@hearth/runtime";
import { mergeRound } from "@hearth/tree";
import { transferring, workerTask } from "@hearth/worker-pool";

import { measureMergeTask, type MergeInput, type MergeTaskName, runMergeTask } from "./merge-tasks.ts";

interface MergeRequest {
  readonly name: MergeTaskName;
  readonly input: MergeInput<MergeTaskName>;
  readonly maxBytes: number;
}

/** Runs a merge task on a worker thread and transfers the result back without copying it. */
export const merge = workerTask(({ name, input, maxBytes }: MergeRequest) => {
  const merged = runMergeTask(name, input, new ResponseLimit(maxBytes));
  for (const bytes of measureMergeTask(name, input).buffers) releaseBytes(bytes);
  return transferring(merged, [merged.bytes.buffer]);
});

/** Runs {@link mergeRound}, which adds up the backends' call trees, on a worker thread. */
export const round = workerTask(mergeRound);
