import type { Origin } from "../names/known-code.ts";

/** A call tree for display: in depth-first order, with siblings sorted by name. */
export interface Graph {
  /** The function names. Indexes {@link ROOT_NAME} and {@link OTHER_NAME} are reserved. */
  readonly names: readonly string[];
  /** Whose code each name is: own code, a library, the standard library or the runtime. */
  readonly owners: readonly Origin[];
  readonly parent: readonly number[];
  readonly name: readonly number[];
  /** In a comparison, `self` holds the older profile, side A. */
  readonly self: readonly number[];
  /** Side B of a comparison, before scaling. The column is empty in other graphs. */
  readonly selfB: readonly number[];
}

export interface Graphs {
  /** Absent only if `omitGraph` was set. */
  readonly graph?: Graph;
  /**
   * `callers` and `callees` are present if `functionName` was set. In both graphs, that function is
   * the root's only child.
   */
  readonly callers?: Graph;
  readonly callees?: Graph;
}

/** The name index of the root, "total". */
export const ROOT_NAME = 0;

/** The name index of "other", which stands for the siblings beyond the node limit. */
export const OTHER_NAME = 1;
