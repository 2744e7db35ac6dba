import type { MessageShape } from "@bufbuild/protobuf";
import type { ChangeReport, Comparison, LabelTotalsReport, ProfileAnalysis } from "@hearth/analysis";
import type { AnalysisService } from "@hearth/proto/hearth/v1";

import { createClient } from "./client.ts";
import type { RequestJson } from "./json.ts";

/**
 * The response type of each method. Unlike other services, AnalysisService also sends fields that
 * have default values, so these types are used instead of `Json`, where every field is optional.
 */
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
