import type { MessageShape } from "@bufbuild/protobuf";
import type { LabelTotalsReport, ProfileAnalysis } from "@hearth/analysis";
import type { ChangeReport, Comparison, OutlierReport, PeakExplanation } from "@hearth/findings";
import type { AnalysisService } from "@hearth/proto/hearth/v1";
import type { RequestJson } from "@hearth/reports/text/json";

import { createClient, type Client } from "./client.ts";

/**
 * The response type of each method. Unlike other services, AnalysisService also sends fields that
 * have default values, so these types are used instead of `Json`, where every field is optional.
 */
interface Responses {
  readonly analyzeProfile: ProfileAnalysis;
  readonly compareProfiles: Comparison;
  readonly explainPeak: PeakExplanation;
  readonly getLabelTotals: LabelTotalsReport;
  readonly listChanges: ChangeReport;
  readonly listOutliers: OutlierReport;
}

type AnalysisClient = <Method extends keyof Responses>(
  method: Method,
  message: RequestJson<MessageShape<(typeof AnalysisService.method)[Method]["input"]>>,
  signal?: AbortSignal,
) => Promise<Responses[Method]>;

/** The service's other methods are called like those of any service. */
export const analysisService: Client<typeof AnalysisService> = createClient("hearth.v1.AnalysisService");

export const analysis = analysisService as unknown as AnalysisClient;
