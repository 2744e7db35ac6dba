import { UnimplementedError } from "@hearth/errors";

/** Rejects the call, and names the method that does a similar job. */
export function queryAnomalies(): never {
  throw new UnimplementedError(
    "QueryAnomalies is not implemented; hearth.v1.AnalysisService/ListChanges finds spikes and lasting changes",
  );
}
