import type { AnswerForm } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";

import type { QueryContext } from "./answer-warnings.ts";
import type { QueryFrontendSettings } from "./config.ts";
import type { QueryExecutor } from "./execute/query-executor.ts";
import type { MetadataClient } from "./clients.ts";
import type { Merger } from "./merge/merger.ts";
import type { QueryLimits } from "./request/query-limits.ts";

/** The dependencies shared by all query handlers. */
export interface QueryFrontend {
  readonly executor: QueryExecutor;
  readonly merger: Merger;
  readonly metadata: MetadataClient;
  /**
   * Returns the limits for a query that spans the given tenants. It is called for every query,
   * because limits can change at run time.
   */
  readonly limitsFor: (tenants: readonly string[]) => QueryLimits;
  readonly clock: Clock;
  readonly settings: Pick<QueryFrontendSettings, "maxPointsPerSeries">;
}

/** The context of a single query API request. */
export interface QueryCall extends QueryContext {
  /** The tenants to query, sorted and without duplicates. There is always at least one. */
  readonly tenants: readonly string[];
  readonly acceptsUtf8LabelNames: boolean;
  /**
   * Tells the handler whether it has to return a message object, or can respond with pre-encoded
   * protobuf or JSON bytes.
   */
  readonly answerForm: AnswerForm;
}
