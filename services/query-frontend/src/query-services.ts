import { AnalysisService, BinariesService } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import type { ServiceRegistration } from "@hearth/rpc";

import { analysisQuery } from "./analysis-query.ts";
import { fetchOutliersTask } from "./queries/findings/outliers-task.ts";
import { fetchHistoryTask } from "./queries/functions/history-task.ts";
import { fetchPeakTask } from "./queries/peaks/peak-task.ts";
import { fetchProfileListTask } from "./queries/profiles/profile-list-task.ts";
import { fetchComparisonTask } from "./queries/aggregates/comparison-task.ts";
import { fetchProfileTask } from "./queries/functions/profile-task.ts";
import { fetchLabelTotalsTask } from "./queries/usage/label-totals-task.ts";
import { fetchLineCostsTask } from "./queries/lines/line-costs-task.ts";
import { fetchTopFunctionsTask } from "./queries/functions/top-functions-task.ts";
import type { AsyncQueries } from "./async/async-queries.ts";
import { selectWithAsync } from "./async/select-async.ts";
import { implementQueries } from "./implement-queries.ts";
import { auditTarget, findingsHandlers } from "./queries/findings/findings-handlers.ts";
import type { QueryFrontend } from "./query-frontend.ts";
import { analyzeQuery } from "./queries/statistics/analyze-query.ts";
import { diff } from "./queries/trees/diff.ts";
import { getGroupTotals } from "./queries/time-series/get-group-totals.ts";
import { getProfileStats } from "./queries/statistics/get-profile-stats.ts";
import { labelNames } from "./queries/labels/label-names.ts";
import { labelValues } from "./queries/labels/label-values.ts";
import { listUnsymbolizedBinaries } from "./queries/pprof/list-unsymbolized-binaries.ts";
import { profileTypes } from "./queries/labels/profile-types.ts";
import { queryAnomalies } from "./queries/time-series/query-anomalies.ts";
import { selectHeatmap } from "./queries/time-series/select-heatmap.ts";
import { selectMergeProfile } from "./queries/pprof/select-merge-profile.ts";
import { selectStacks } from "./queries/trees/select-merge-stacktraces.ts";
import { selectSeries } from "./queries/time-series/select-series.ts";
import { series } from "./queries/labels/series.ts";

/** Lists every method of the query APIs. The compiler reports a method that is missing here. */
export function queryServices(frontend: QueryFrontend, asyncQueries?: AsyncQueries): ServiceRegistration[] {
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
      selectMergeSpanProfile: selectStacks,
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
        explainPeak: analysisQuery(analyses.explainPeak, fetchPeakTask),
        getFunctionHistory: analysisQuery(analyses.getFunctionHistory, fetchHistoryTask),
        listProfiles: analysisQuery(analyses.listProfiles, fetchProfileListTask),
        getLineCosts: analysisQuery(analyses.getLineCosts, fetchLineCostsTask),
        listTopFunctions: analysisQuery(analyses.listTopFunctions, fetchTopFunctionsTask),
        getLabelTotals: analysisQuery(analyses.getLabelTotals, fetchLabelTotalsTask),
        getGroupTotals,
        listOutliers: analysisQuery(analyses.listOutliers, fetchOutliersTask),
        ...findingsHandlers,
      },
      {
        acceptRelease: { role: "edit", target: auditTarget },
        undoAcceptance: { role: "edit", target: auditTarget },
        refreshFindings: {
          role: "edit",
          target: ({ profileTypeIds }) => [...new Set(profileTypeIds)].join(","),
        },
      },
    ),
  ];
}
