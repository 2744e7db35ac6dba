import type { AnalysisOptions, HistoryTimes, TopFunctionsOptions, EstimatedTime } from "@hearth/analysis";
import type { Estimate } from "@hearth/analysis/estimate";
import { functionBuffers, type FunctionData, type UsageReports } from "@hearth/analysis/queries";

/** The computation that turns the backends' reports into a `hearth.v1.AnalysisService` response. */
export type AnalysisTask = AnalysisInputs & { readonly estimate?: Estimate | undefined };

type AnalysisInputs =
  | { readonly type: "profile"; readonly data: FunctionData; readonly options: AnalysisOptions }
  | {
      readonly type: "history";
      readonly profileTypeId: string;
      readonly times: HistoryTimes;
      readonly names: readonly string[];
      readonly estimates: readonly EstimatedTime[];
      /** Encoded `TimeSeriesReport` messages. */
      readonly reports: readonly Uint8Array[];
    }
  | { readonly type: "profile-list"; readonly reports: readonly Uint8Array[]; readonly maxProfiles: number }
  /** Each report is a list of `LineSums`, as JSON. */
  | { readonly type: "line-costs"; readonly reports: readonly Uint8Array[]; readonly usage: UsageReports }
  | {
      readonly type: "top-functions";
      readonly byType: ReadonlyMap<string, FunctionData>;
      /** The name or path prefixes with which the tenant has marked functions as its own code. */
      readonly prefixes: readonly string[];
      /** Whether eBPF profiles were left out because another source recorded the same program. */
      readonly omitsEbpf: boolean;
      readonly options: TopFunctionsOptions;
    }
  | {
      readonly type: "label-totals";
      readonly profileTypeId: string;
      readonly usage: UsageReports;
      /**
       * For a gauge, its totals with more detail in time than `usage`, to compute its time-weighted
       * mean. See docs/concepts/charts.md#gauges.
       */
      readonly timeSeries: UsageReports | undefined;
      readonly ratesFromMs: number;
      readonly divisorMs: number;
      readonly levelsAreTotals: boolean;
      readonly maxValues: number;
      readonly includePoints: boolean;
      readonly omitsEbpf: boolean;
    };

/** Returns the encoded inputs of a task. */
export function analysisBuffers(task: AnalysisTask): readonly Uint8Array[] {
  if (task.type === "profile") return functionBuffers(task.data);
  if (task.type === "top-functions") return [...task.byType.values()].flatMap(functionBuffers);
  if ("reports" in task) return task.reports;
  return task.usage.reports;
}
