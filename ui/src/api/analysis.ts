import type { MessageShape } from "@bufbuild/protobuf";
import type { ChangeReport, Comparison, LabelTotalsReport, ProfileAnalysis } from "@hearth/analysis";
import type { AnalysisService } from "@hearth/proto/hearth/v1";

import { createClient } from "./client.ts";
import type { RequestJson } from "./json.ts";

/** This service never omits default values, so its responses have stricter types than usual. */
interface Responses {
  readonly analyzeProfile: ProfileAnalysis;
  readonly compareProfiles: Comparison;
  readonly getLabelTotals: LabelTotalsReport;
  readonly listChanges: ChangeReport;
}

type AnalysisClient = <Method extends keyof Responses>(
  method: Method,
  message: RequestJson<MessageShape<(typeof AnalysisService.method)[Method]["input"]>>,
  signal?: AbortSignal,
) => Promise<Responses[Method]>;

export const analysis = createClient("hearth.v1.AnalysisService") as unknown as AnalysisClient;
