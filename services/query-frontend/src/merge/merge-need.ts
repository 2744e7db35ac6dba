import type { MemoryNeed, PoolTask } from "@hearth/worker-pool";

import type * as analysisTasks from "./analysis-worker.ts";
import type * as mergeTasks from "./merge-worker.ts";

type Task = PoolTask<typeof mergeTasks> | PoolTask<typeof analysisTasks>;

/** The memory for the objects of a result, per byte of input. The node limit caps it. */
const RESULT_OBJECTS = { perByte: 24, perFlatByte: 8, maxBytes: 24 * 2 ** 20 };

/** Predicts the memory of a merge or an analysis from the size of its partial results. */
export function mergeNeed(task: Task, inputBytes: number): MemoryNeed {
  const objectBytesPerByte = isFlat(task) ? RESULT_OBJECTS.perFlatByte : RESULT_OBJECTS.perByte;
  const bytes =
    memoryPerByte(task) * inputBytes + Math.min(objectBytesPerByte * inputBytes, RESULT_OBJECTS.maxBytes);
  return { kind: "merge", bytes };
}

/** Tasks that only add up columns take less than those that build further trees from them. */
function memoryPerByte({ name, input }: Task): number {
  if (name === "analyze") return input.task.type === "comparison" ? 5 : 15;
  if (name === "merge" && (input.name === "flameGraph" || input.name === "strings")) return 5;
  return ["round", "detect", "check", "scan"].includes(name) ? 5 : 12;
}

/** The results of these tasks are mostly arrays of numbers. */
function isFlat({ name, input }: Task): boolean {
  return name === "merge" ? input.name === "flameGraph" : name === "detect";
}
