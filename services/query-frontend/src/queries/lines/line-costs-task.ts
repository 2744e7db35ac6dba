import { oneStep, type SampleSelection } from "@hearth/analysis/queries";
import { SOURCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { InvalidArgumentError } from "@hearth/errors";
import type { GetLineCostsRequest } from "@hearth/proto/hearth/v1";

import { SAMPLE_SECTIONS } from "../../plan/planned-blocks.ts";
import type { AnalysisTask } from "../../merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { HAS_STACK_TRACES } from "../../request/selectors.ts";
import { selectionOf } from "../analysis-request.ts";
import { fetchUsage } from "../usage/usage-query.ts";
import { allowSubsamples } from "../../plan/query-scope.ts";
import { fetchProratedSelection } from "../usage/proration.ts";

/**
 * An estimate aims for at least this many samples. A function has few lines, so that is enough to
 * get a line with a tenth of the function's cost right to within 7%.
 */
const DOWNSAMPLING = { retainedCount: 8_500 };

/** Fetches the inputs of `GetLineCosts`. The totals by version tell which is the newest. */
export async function fetchLineCostsTask(
  frontend: QueryFrontend,
  request: GetLineCostsRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  if (request.functionName === "") throw new InvalidArgumentError("function_name is required");
  const selection = await fetchProratedSelection(
    frontend,
    selectionOf(frontend, request, call),
    request.profileTypeId,
    call,
  );
  const { range, matchers, proration } = selection;
  const [reports, usage] = await Promise.all([
    fetchLines(frontend, selection, request.functionName, call),
    fetchUsage(frontend, { range, matchers, proration, grid: oneStep(range), groupBy: VERSION_LABELS }, call),
  ]);
  return { type: "line-costs", reports, usage };
}

async function fetchLines(
  { executor }: QueryFrontend,
  { range, matchers, selector, proration }: SampleSelection,
  functionName: string,
  call: QueryCall,
): Promise<Uint8Array[]> {
  if (!range) return [];
  const groupBy = [...VERSION_LABELS, ...Object.values(SOURCE_LABELS)];
  const reports = await executor.run(
    {
      tenants: call.tenants,
      range,
      proration,
      matchers: [...matchers, HAS_STACK_TRACES],
      sections: SAMPLE_SECTIONS,
      allowedDownsampling: allowSubsamples(selector, DOWNSAMPLING),
    },
    { case: "lines", value: { selector: selector ?? {}, groupBy, functionName } },
    call,
  );
  return reports.flatMap(({ report }) => (report.case === "lines" ? [report.value] : []));
}
