/**
 * The limits that apply to a query. If a query spans several tenants, the strictest of their limits
 * apply. Unless noted otherwise, 0 means no limit.
 */
export interface QueryLimits {
  /** The longest time range that a single query may cover. */
  readonly maxQueryLengthMs: number;
  /** How far back in time a query may reach. */
  readonly maxQueryLookbackMs: number;
  /**
   * The node limit for flame graphs when the request does not specify one, or 0 to keep all nodes.
   */
  readonly maxFlamegraphNodesDefault: number;
  /** The maximum number of flame graph nodes that a query may request. */
  readonly maxFlamegraphNodesMax: number;
  /**
   * Whether `maxFlamegraphNodesDefault` and `maxFlamegraphNodesMax` also apply to queries that
   * return a pprof profile.
   */
  readonly maxFlamegraphNodesOnSelectMergeProfile: boolean;
  /** How many asynchronous queries may run at once. With 0, none are allowed. */
  readonly maxAsyncQueryConcurrency: number;
  /** Whether time series include profiles whose stacks were stripped by sampling. */
  readonly includeStrippedProfiles: boolean;
}
