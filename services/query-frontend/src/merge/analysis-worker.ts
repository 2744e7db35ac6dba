import { ResponseLimit, type Encoding } from "@hearth/runtime";
import { transferring, workerTask } from "@hearth/worker-pool";

import { largestFunctions, overviewOf } from "./functions/function-data.ts";
import { decodeRecordings } from "./usage/decode-usage.ts";
import { findOverlaps } from "./overlaps/find-overlaps.ts";
import { encodeAnalysis } from "./analysis-responses.ts";
import type { AnalysisTask } from "./analysis-task.ts";
import {
  chooseSidesOf,
  detectChanges,
  type DetectionTask,
  hashLabelSetsByService,
  measurePair,
  scanAggregates,
} from "./findings/findings-responses.ts";
import { locatePeakIn } from "./usage/locate-peak.ts";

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

export const detect = workerTask(({ task, maxBytes }: { task: DetectionTask; maxBytes: number }) => {
  const result = detectChanges(task, new ResponseLimit(maxBytes));
  return transferring(result, [result.response.buffer]);
});

export const versions = workerTask(hashLabelSetsByService);

export const overlaps = workerTask(({ ebpf, preferred }: Record<"ebpf" | "preferred", Uint8Array[]>) =>
  findOverlaps({ ebpf: ebpf.flatMap(decodeRecordings), preferred: preferred.flatMap(decodeRecordings) }),
);

export const sides = workerTask(chooseSidesOf);

export const peak = workerTask(locatePeakIn);

export const check = workerTask(measurePair);

export const scan = workerTask(scanAggregates);

export const overview = workerTask(overviewOf);

export const largest = workerTask(largestFunctions);
