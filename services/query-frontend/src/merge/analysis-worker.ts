import { transferring, workerTask } from "@hearth/worker-pool";

import { encodeAnalysis } from "./analysis-answers.ts";
import type { AnalysisTask } from "./analysis-task.ts";
import type { MessageFormat } from "./message-format.ts";

/** Does nothing. Running this task forces a thread to start and to load this module. */
export const warmUp = workerTask(() => undefined);

export const analyze = workerTask(({ task, format }: { task: AnalysisTask; format: MessageFormat }) => {
  const bytes = encodeAnalysis(task, format);
  return transferring(bytes, [bytes.buffer]);
});
