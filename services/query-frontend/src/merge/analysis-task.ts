import type { JsonValue } from "@bufbuild/protobuf";
import type { AnalysisOptions, HistoryTimes, TopFunctionsOptions, EstimatedTime } from "@hearth/analysis";
import type { Estimate } from "@hearth/analysis/estimate";
import type { LocatedPeak } from "@hearth/findings";
import type { StoredRegression } from "@hearth/findings/service-contract";

import type { OutliersTask } from "./findings/outliers-response.ts";
import type { ComparisonInputs } from "./aggregates/decode-comparison.ts";
import type { FunctionData } from "./functions/function-data.ts";
import type { UsageReports } from "./usage/decode-usage.ts";

/** The computation that turns the backends' reports into a `hearth.v1.AnalysisService` response. */
export type AnalysisTask = AnalysisInputs & { readonly estimate?: Estimate | undefined };

type AnalysisInputs =
  | { readonly type: "profile"; readonly data: FunctionData; readonly options: AnalysisOptions }
  | ({
      readonly type: "comparison";
      /** The request's selections, which the finding repeats. */
      readonly selections: Record<"a" | "b", JsonValue>;
      readonly options: AnalysisOptions;
      /** Asks for a verdict on the code, even if no version label tells the sides apart. */
      readonly isOtherCode: boolean;
    } & ComparisonInputs)
  | {
      readonly type: "peak";
      readonly profileTypeId: string;
      /** Absent if there is no baseline. */
      readonly peak?: LocatedPeak;
      /** Absent unless the peak is unusual. */
      readonly inputs?: ComparisonInputs;
      readonly prefixes?: readonly string[];
    }
  | {
      readonly type: "history";
      readonly profileTypeId: string;
      readonly times: HistoryTimes;
      readonly names: readonly string[];
      readonly estimates: readonly EstimatedTime[];
      /** Encoded `TimeSeriesReport` messages. */
      readonly reports: readonly Uint8Array[];
    }
  | ({ readonly type: "outliers" } & OutliersTask)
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
      readonly omitsEbpf: boolean;
    }
  | { readonly type: "findings"; readonly regressions: readonly StoredRegression[]; readonly nowMs: number };

/** Returns the encoded inputs of a task. */
export function analysisBuffers(task: AnalysisTask): readonly Uint8Array[] {
  if (task.type === "findings") return [];
  if (task.type === "comparison")
    return [
      ...[task.a, task.b].flatMap(({ aggregates, usage }) => [...aggregates, ...usage.reports]),
      ...(task.whole ? functionBuffers(task.whole) : []),
    ];
  if (task.type === "peak")
    return task.inputs ? [...task.inputs.a.aggregates, ...task.inputs.b.aggregates] : [];
  if (task.type === "profile") return functionBuffers(task.data);
  if (task.type === "top-functions") return [...task.byType.values()].flatMap(functionBuffers);
  if ("reports" in task) return task.reports;
  return task.usage.reports;
}

export function functionBuffers(data: FunctionData): readonly Uint8Array[] {
  return "frames" in data ? data.frames : [data.totals, ...Object.values(data.graphs)].flat(2);
}
