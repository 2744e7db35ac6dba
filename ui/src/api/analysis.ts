import type { MessageShape } from "@bufbuild/protobuf";
import type { AnalysisService } from "@hearth/proto/hearth/v1";
import type { AnalysisResponses, RequestJson } from "@hearth/reports/text/json";

import { createClient, type Client } from "./client.ts";

type AnalysisClient = <Method extends keyof AnalysisResponses>(
  method: Method,
  message: RequestJson<MessageShape<(typeof AnalysisService.method)[Method]["input"]>>,
  signal?: AbortSignal,
) => Promise<AnalysisResponses[Method]>;

/** The service's other methods are called like those of any service. */
export const analysisService: Client<typeof AnalysisService> = createClient("hearth.v1.AnalysisService");

export const analysis = analysisService as unknown as AnalysisClient;
