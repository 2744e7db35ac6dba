import { UnimplementedError } from "@hearth/errors";
import { AnalysisService, BinariesService } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import type { ServiceRegistration } from "@hearth/rpc";

import { analysisQuery } from "./queries/analysis-request.ts";
import type { AsyncQueries } from "./async/async-queries.ts";
import { selectWithAsync } from "./async/select-async.ts";
import { implementQueries } from "./implement-queries.ts";
import { fetchComparisonTask } from "./queries/aggregates/comparison-query.ts";
import { auditTarget, findingsHandlers } from "./queries/findings/findings-handlers.ts";
import { fetchOutliersTask } from "./queries/findings/outliers-task.ts";
import { fetchHistoryTask } from "./queries/functions/history-task.ts";
import { fetchProfileTask } from "./queries/functions/functions-query.ts";
import { fetchTopFunctionsTask } from "./queries/functions/top-functions-task.ts";
import { labelNames, labelValues, profileTypes, series } from "./queries/labels/label-handlers.ts";
import { fetchLineCostsTask } from "./queries/lines/line-costs-task.ts";
import { fetchPeakTask } from "./queries/peaks/peak-task.ts";
import { listUnsymbolizedBinaries } from "./queries/pprof/list-unsymbolized-binaries.ts";
import { selectMergeProfile } from "./queries/pprof/pprof-query.ts";
import { fetchProfileListTask } from "./queries/profiles/profile-list-task.ts";
import { analyzeQuery, getProfileStats } from "./queries/statistics/statistics-handlers.ts";
import { getGroupTotals, selectSeries } from "./queries/time-series/select-series.ts";
import { selectHeatmap } from "./queries/time-series/select-heatmap.ts";
import { diff, selectStacks } from "./queries/trees/tree-handlers.ts";
import { fetchLabelTotalsTask } from "./queries/usage/label-totals-task.ts";
import type { QueryFrontend } from "./query-frontend.ts";

/**
 * Maps every method of the query APIs to its handler. The compiler reports a method that is missing
 * here.
 */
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

/** Rejects the call, and names the method that does a similar job. */
export function queryAnomalies(): never {
  throw new UnimplementedError(
    "QueryAnomalies is not implemented; hearth.v1.AnalysisService/ListChanges finds spikes and lasting changes",
  );
}
