import type { Explanation, PlanExplanation, QueryProgress } from "@hearth/proto/hearth/v1";

import type { Json } from "./api.ts";
import { formatBytes, plural } from "./numbers.ts";

/** The server's account of how it planned and ran the queries of one API call. */
export interface ExplainedCall extends Json<Explanation> {
  readonly method: string;
}

/** @param header - the value of `X-Hearth-Explanation` in the response to `path`. */
export function parseExplanation(path: string, header: string): ExplainedCall {
  return { method: path.split("?")[0]!.split("/").at(-1)!, ...(JSON.parse(header) as Json<Explanation>) };
}

export function describeCall({ method, elapsedMs = 0 }: ExplainedCall): string {
  return `${method} took ${Math.round(elapsedMs)} ms`;
}

/** Returns three lines: why a plan chose its data, which data that was, and how long it took. */
export function describePlan(plan: Json<PlanExplanation>): string[] {
  const { query, reason, planningMs = 0, readingMs = 0, readCount = 0, fetchedBytes = 0 } = plan;
  const kinds = Object.entries(plan.datasets ?? {}).map(([kind, count]) => `${count} in ${kind}`);
  return [
    [query, reason].filter(Boolean).join(": "),
    `Datasets: ${kinds.join(", ") || "none"}. ${plural(readCount, "read")} fetched ${formatBytes(fetchedBytes)}.`,
    `Planning took ${Math.round(planningMs)} ms, and reading ${Math.round(readingMs)} ms.`,
  ];
}

/**
 * Describes a running query that reads all samples instead of estimating. The counts are missing if
 * we asked a query frontend other than the one that runs it.
 */
export function describeProgress({ readCount, finishedCount = 0 }: Json<QueryProgress>): string {
  return `Reading all samples…${readCount ? ` ${finishedCount} of ${plural(readCount, "part")}` : ""}`;
}
