import type { AnalysisOptions, ChangeOptions } from "@hearth/analysis";
import type { TimeGrid } from "@hearth/analysis/usage";
import type { EncodedTrees } from "@hearth/render/flame-graph";

/** Encoded `UsageReport` messages from the backends, and the grid that they share. */
export interface UsageParts {
  readonly reports: readonly Uint8Array[];
  readonly grid: TimeGrid;
}

export interface ComparedParts {
  readonly trees: EncodedTrees;
  readonly usage: UsageParts;
}

/** The computation that turns the backends' reports into a `hearth.v1.AnalysisService` response. */
export type AnalysisTask =
  | { readonly type: "profile"; readonly trees: EncodedTrees; readonly options: AnalysisOptions }
  | {
      readonly type: "comparison";
      readonly profileTypeId: string;
      readonly a: ComparedParts;
      readonly b: ComparedParts;
      readonly options: AnalysisOptions;
    }
  | {
      readonly type: "label-totals";
      readonly profileTypeId: string;
      readonly usage: UsageParts;
      readonly maxValues: number;
    }
  | {
      readonly type: "changes";
      readonly profileTypeId: string;
      readonly usage: UsageParts;
      readonly options: Omit<ChangeOptions, "grid" | "isGauge">;
    };

/** Returns the encoded inputs of a task. */
export function analysisParts(task: AnalysisTask): readonly Uint8Array[] {
  if (task.type === "comparison")
    return [task.a, task.b].flatMap(({ trees, usage }) => [...trees, ...usage.reports]);
  return task.type === "profile" ? task.trees : task.usage.reports;
}
