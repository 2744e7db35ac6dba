export interface AnalysisOptions {
  /** The node limit of each graph. By default, or with 0, all nodes are kept. */
  readonly maxNodes?: number | undefined;
  /** The row limit of each list. By default, or with 0, all rows are kept. */
  readonly maxRows?: number | undefined;
  /** Restricts the lists to function names that contain this text, ignoring case. */
  readonly search?: string | undefined;
  /** Restricts the graph to the stacks that start with these names. */
  readonly focus?: readonly string[] | undefined;
  /** The function whose callers and callees are wanted. */
  readonly functionName?: string | undefined;
  readonly omitGraph?: boolean | undefined;
  /** The name or path prefixes with which the tenant has marked functions as its own code. */
  readonly prefixes?: readonly string[] | undefined;
}
