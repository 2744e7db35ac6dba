import { applicationIn, decodeRecordings, largestFunctions, overviewOf } from "@hearth/analysis/queries";
import { ResponseLimit, type Encoding } from "@hearth/runtime";
import { transferring, workerTask } from "@hearth/worker-pool";

import { findOverlaps } from "./overlaps/find-overlaps.ts";
import { encodeAnalysis } from "./analysis-responses.ts";
import type { AnalysisTask } from "./analysis-task.ts";

interface AnalysisCall {
  readonly task: AnalysisTask;
  readonly format: Encoding;
  readonly maxBytes: number;
}

/** Does nothing. Running this task forces a thread to start and to load this module. */
export const warmUp = workerTask(() => undefined);

export const analyze = workerTask(({ task, format, maxBytes }: AnalysisCall) => {
  const bytes = encodeAnalysis(task, format, new ResponseLimit(maxBytes));
  return transferring(bytes, [bytes.buffer]);
});

export const overlaps = workerTask(({ ebpf, preferred }: Record<"ebpf" | "preferred", Uint8Array[]>) =>
  findOverlaps({ ebpf: ebpf.flatMap(decodeRecordings), preferred: preferred.flatMap(decodeRecordings) }),
);

export const overview = workerTask(overviewOf);

export const application = workerTask(applicationIn);

export const largest = workerTask(largestFunctions);
