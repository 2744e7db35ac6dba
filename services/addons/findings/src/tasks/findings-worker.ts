import type { DescMessage } from "@bufbuild/protobuf";
import type { Estimate } from "@hearth/analysis/estimate";
import { encodeResult } from "@hearth/formats/output/message";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { type Encoding, ResponseLimit } from "@hearth/runtime";
import { transferring, workerTask } from "@hearth/worker-pool";

import { comparisonResponse, findingsResponse, peakResponse } from "./analysis-responses.ts";
import {
  chooseSidesOf,
  detectChanges,
  type DetectionTask,
  findCodeOfAnomaly,
  hashLabelSetsByService,
  measurePair,
  scanAggregates,
} from "./findings-responses.ts";
import { locatePeakIn } from "./locate-peak.ts";

export interface ResponseOptions {
  readonly format: Encoding;
  readonly maxBytes: number;
  readonly estimate: Estimate | undefined;
}

const { method } = AnalysisService;

/** Does nothing. Running this task forces a thread to start and to load this module. */
export const warmUp = workerTask(() => undefined);

export const compare = responseTask(method.compareProfiles.output, comparisonResponse);

export const explain = responseTask(method.explainPeak.output, peakResponse);

export const findings = responseTask(method.listFindings.output, findingsResponse);

export const detect = workerTask(({ task, maxBytes }: { task: DetectionTask; maxBytes: number }) => {
  const result = detectChanges(task, new ResponseLimit(maxBytes));
  return transferring(result, [result.response.buffer]);
});

export const versions = workerTask(hashLabelSetsByService);

export const sides = workerTask(chooseSidesOf);

export const peak = workerTask(locatePeakIn);

export const check = workerTask(measurePair);

export const anomaly = workerTask(findCodeOfAnomaly);

export const scan = workerTask(scanAggregates);

/** Makes a task that encodes the result of `respond` as the response of a method. */
function responseTask<Task>(schema: DescMessage, respond: (task: Task) => object) {
  return workerTask(({ task, format, maxBytes, estimate }: ResponseOptions & { task: Task }) => {
    const result = { ...respond(task), ...(estimate && { estimate }) };
    const bytes = encodeResult(schema, result, format, new ResponseLimit(maxBytes));
    return transferring(bytes, [bytes.buffer]);
  });
}
