/** The default of `-query-backend.working-memory`. */
export const DEFAULT_WORKING_BYTES = 512 * 2 ** 20;

/** How a query thread divides its working memory. */
export interface MemoryLimits {
  /**
   * A thread merges the stack traces of many datasets (what a block has of one service) into shared
   * tables. A table takes no more datasets once it has this size.
   */
  readonly tableBytes: number;
  /**
   * A dataset with at most this many stack traces is small. Small datasets are merged into the
   * shared tables. Large ones have tables of their own.
   */
  readonly smallStacks: number;
  /** The memory for all that a leaf fetches and selects ahead of the dataset that it is summing. */
  readonly fetchBytes: number;
  /** The number of call tree nodes or sums that a query keeps between datasets. */
  readonly maxBufferedNodes: number;
  /** The most nodes that a query can work on at once. */
  readonly maxNodes: number;
}

/** A node takes about 80 bytes while it is worked on, in a table, with sums and with totals. */
const NODE_BYTES = 80;
/** Summing this much takes far longer than a round trip, so more would gain little. */
const MAX_FETCH_BYTES = 128 * 2 ** 20;

export function memoryLimitsOf(workingBytes = DEFAULT_WORKING_BYTES): MemoryLimits {
  const maxNodes = Math.ceil(workingBytes / NODE_BYTES);
  return {
    tableBytes: workingBytes / 8,
    smallStacks: Math.ceil(maxNodes / 32),
    fetchBytes: Math.min(MAX_FETCH_BYTES, workingBytes / 4),
    maxBufferedNodes: Math.ceil(maxNodes / 4),
    maxNodes,
  };
}
