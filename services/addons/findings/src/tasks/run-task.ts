import type { InputOf, OutputOf, TaskModule } from "@hearth/worker-pool";

import type { FindingsCall } from "../findings-call.ts";
// Only the types are imported, so that the main thread never loads the statistics.
import type * as tasks from "./findings-worker.ts";

type Tasks = typeof tasks;

export const FINDINGS_TASKS: TaskModule = {
  entry: new URL("findings-worker.ts", import.meta.url),
  // Tasks that only add up columns take less than those that build further trees from them.
  memoryPerByte: { compare: 5, detect: 5, check: 5, anomaly: 5, scan: 5, explain: 15 },
  flatTasks: ["detect"],
};

/**
 * Runs a task of `findings-worker.ts` on the query frontend's threads.
 *
 * @param buffers - the encoded reports in `input`. The caller must not use them afterwards, unless
 *   it asks for copies.
 */
export function runTask<Name extends keyof Tasks>(
  call: FindingsCall,
  name: Name,
  input: InputOf<Tasks[Name]>,
  buffers: readonly Uint8Array[],
  { copiesBuffers = false } = {},
): Promise<OutputOf<Tasks[Name]>> {
  const result = call.runTask(FINDINGS_TASKS, { name, input, buffers, copiesBuffers });
  return result as Promise<OutputOf<Tasks[Name]>>;
}
