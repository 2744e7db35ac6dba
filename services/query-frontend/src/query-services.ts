import { AnalysisService, BinariesService } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import type { ServiceRegistration } from "@hearth/rpc";

import { analysisQuery } from "./analysis/analysis-query.ts";
import { fetchHistoryTask } from "./analysis/history-task.ts";
import { fetchProfileListTask } from "./analysis/profile-list-task.ts";
import { fetchComparisonTask, fetchLabelTotalsTask, fetchProfileTask } from "./analysis/profile-tasks.ts";
import { fetchLineCostsTask } from "./analysis/line-costs-task.ts";
import { fetchTopFunctionsTask } from "./analysis/top-functions-task.ts";
import type { AsyncQueries } from "./async/async-queries.ts";
import { selectWithAsync } from "./async/select-async.ts";
import { implementQueries } from "./implement-queries.ts";
import type { CheckingFrontend } from "./findings/check-runner.ts";
import { analyzeQuery } from "./rpc/analyze-query.ts";
import { diff } from "./rpc/diff.ts";
import { getGroupTotals } from "./rpc/get-group-totals.ts";
import { getProfileStats } from "./rpc/get-profile-stats.ts";
import { labelNames } from "./rpc/label-names.ts";
import { labelValues } from "./rpc/label-values.ts";
import { listChanges } from "./rpc/list-changes.ts";
import { listFindings } from "./rpc/list-findings.ts";
import { listUnsymbolizedBinaries } from "./rpc/list-unsymbolized-binaries.ts";
import { profileTypes } from "./rpc/profile-types.ts";
import { queryAnomalies } from "./rpc/query-anomalies.ts";
import { refreshFindings } from "./rpc/refresh-findings.ts";
import { selectHeatmap } from "./rpc/select-heatmap.ts";
import { selectMergeProfile } from "./rpc/select-merge-profile.ts";
import { selectMergeSpanProfile } from "./rpc/select-merge-span-profile.ts";
import { selectSeries } from "./rpc/select-series.ts";
import { series } from "./rpc/series.ts";

/** Lists every method of the query APIs. The compiler reports a method that is missing here. */
export function queryServices(
  frontend: CheckingFrontend,
  asyncQueries?: AsyncQueries,
): ServiceRegistration[] {
  const analyses = AnalysisService.method;
  return [
    implementQueries(QuerierService, frontend, {
      analyzeQuery,
      diff,
      getProfileStats,
      labelNames,
      labelValues,
      profileTypes,
      queryAnomalies,
      selectHeatmap,
      selectMergeProfile,
      selectMergeSpanProfile,
      selectMergeStacktraces: selectWithAsync(asyncQueries),
      selectSeries,
      series,
    }),
    implementQueries(BinariesService, frontend, { listUnsymbolizedBinaries }),
    implementQueries(
      AnalysisService,
      frontend,
      {
        analyzeProfile: analysisQuery(analyses.analyzeProfile, fetchProfileTask),
        compareProfiles: analysisQuery(analyses.compareProfiles, fetchComparisonTask),
        getFunctionHistory: analysisQuery(analyses.getFunctionHistory, fetchHistoryTask),
        listProfiles: analysisQuery(analyses.listProfiles, fetchProfileListTask),
        getLineCosts: analysisQuery(analyses.getLineCosts, fetchLineCostsTask),
        listTopFunctions: analysisQuery(analyses.listTopFunctions, fetchTopFunctionsTask),
        getLabelTotals: analysisQuery(analyses.getLabelTotals, fetchLabelTotalsTask),
        getGroupTotals,
        listChanges,
        listFindings,
        refreshFindings,
      },
      { refreshFindings: "edit" },
    ),
  ];
}
