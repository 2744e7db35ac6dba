import type { DescMessage } from "@bufbuild/protobuf";
import {
  isGauge,
  type LineSums,
  reportHistory,
  reportLabelTotals,
  reportLineCosts,
  reportTopFunctions,
} from "@hearth/analysis";
import { analyzeFunctions, decodeUsage, totalsByService } from "@hearth/analysis/queries";
import { assertNever } from "@hearth/errors";
import { encodeResult } from "@hearth/formats/output/message";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import type { ResponseLimit, Encoding } from "@hearth/runtime";

import type { AnalysisTask } from "./analysis-task.ts";
import { decodeHistory } from "./functions/decode-history.ts";
import { mergeProfileLists } from "./profiles/profile-list.ts";

/**
 * Runs a task and encodes its response. The analysis library returns objects that already follow
 * protobuf's JSON mapping, so a JSON response needs no conversion.
 */
export function encodeAnalysis(
  task: AnalysisTask,
  format: Encoding,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  const [schema, result] = analyze(task);
  return encodeResult(
    schema,
    { ...result, ...(task.estimate && { estimate: task.estimate }) },
    format,
    limit,
  );
}

function analyze(task: AnalysisTask): [DescMessage, object] {
  const { method } = AnalysisService;
  switch (task.type) {
    case "profile":
      return [method.analyzeProfile.output, analyzeFunctions(task.data, task.options)];
    case "history": {
      const sums = decodeHistory(task.reports, task.names, task.times.grid.stepCount);
      return [
        method.getFunctionHistory.output,
        reportHistory(sums, task.times, isGauge(task.profileTypeId), task.estimates),
      ];
    }
    case "profile-list":
      return [method.listProfiles.output, mergeProfileLists(task.reports, task.maxProfiles)];
    case "line-costs": {
      const parts = task.reports.flatMap((json) => JSON.parse(new TextDecoder().decode(json)) as LineSums[]);
      return [method.getLineCosts.output, reportLineCosts(parts, decodeUsage(task.usage).groups)];
    }
    case "top-functions": {
      const byType = Array.from(
        task.byType,
        ([type, data]) => [type, totalsByService(data, task.prefixes)] as const,
      );
      return [
        method.listTopFunctions.output,
        {
          ...reportTopFunctions(byType, task.options, task.estimate?.samplingInterval),
          omitsEbpf: task.omitsEbpf,
        },
      ];
    }
    case "label-totals": {
      const { groups, tallies } = decodeUsage(task.usage);
      const byType = Map.groupBy(groups, ({ labels }) => labels["__profile_type__"] ?? "");
      return [
        method.getLabelTotals.output,
        {
          ...reportLabelTotals(byType, tallies, {
            ...task,
            grid: task.usage.grid,
            timeSeries: task.timeSeries && decodeUsage(task.timeSeries).groups,
          }),
          omitsEbpf: task.omitsEbpf,
          ratesFromMs: task.ratesFromMs,
          levelsAreTotals: task.levelsAreTotals,
        },
      ];
    }
    default:
      return assertNever(task);
  }
}
