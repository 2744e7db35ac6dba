import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import { writtenResponse } from "@hearth/rpc";

import type { AnalysisTask } from "./merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "./query-frontend.ts";

/** Returns a query that fetches the input of an analysis, and analyzes it on a merge thread. */
export function analysisQuery<Input extends DescMessage, Output extends DescMessage>(
  { output }: { readonly input: Input; readonly output: Output },
  fetchTask: (
    frontend: QueryFrontend,
    request: MessageShape<Input>,
    call: QueryCall,
  ) => Promise<AnalysisTask>,
): (frontend: QueryFrontend, request: MessageShape<Input>, call: QueryCall) => Promise<MessageShape<Output>> {
  return async (frontend, request, call) => {
    frontend.merger.warmUpAnalysis();
    const task = { ...(await fetchTask(frontend, request, call)), estimate: call.clientQuery?.estimate };
    return writtenResponse(output, call, (format) => frontend.merger.analysis(task, format, call));
  };
}
