import type { DatasetCallTree, Rollup } from "@hearth/block";
import type { SeriesIndex } from "@hearth/labels";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import type { SharedSymbols } from "./shared-symbols.ts";
import type { SharedTree } from "./shared-tree.ts";
import type { RollupCheck } from "./usable-rollups.ts";

/** Specifies which parts of a dataset a query needs to read, besides the series. */
export interface Needs {
  readonly rows?: boolean;
  /**
   * Whether the query can use rollups (precomputed sums for each profile type) instead of reading
   * rows.
   */
  readonly rollups?: boolean;
  /** Whether the query also needs the rows behind a rollup, in order to count their profiles. */
  readonly rowsWithRollups?: boolean;
  /** Restricts the use of rollups to the datasets that pass this check. */
  readonly acceptsRollups?: RollupCheck;
  /**
   * The shared call tree that the dataset's stack traces should be mapped into, if the query needs
   * that mapping.
   */
  readonly nodesIn?: SharedTree;
  /**
   * The shared symbol table that the dataset's stack traces should be mapped into. This field is
   * set if the query sums values per stack trace, or looks for functions on the stacks.
   */
  readonly stacktracesIn?: SharedSymbols;
  /** Whether the query needs the dataset's own call tree in order to filter by call site. */
  readonly tree?: boolean;
}

/**
 * The data that was selected from one dataset. An optional field is filled in only if at least one
 * query needs it.
 */
export interface Selection {
  /** The position of the dataset's block in the request. */
  readonly block: number;
  readonly index: SeriesIndex;
  /** The indexes of the matching series, in ascending order. */
  readonly series: Uint32Array;
  readonly rows?: RowColumns;
  /**
   * The indexes of the rows that belong to a matching series and fall within the query's time
   * range. Duplicate profiles are excluded.
   */
  readonly selected: Uint32Array;
  readonly samples?: SampleColumns;
  /** Precomputed sums. When present, they are used instead of `samples`. */
  readonly rollups?: readonly Rollup[];
  /** The time of the first profile in `rollups`. */
  readonly rollupsStartMs?: number;
  /** Maps each of the dataset's stack traces to its node in the shared tree, `Needs.nodesIn`. */
  readonly nodes?: Uint32Array;
  /**
   * Maps each of the dataset's stack traces to its index in the shared symbol table,
   * `Needs.stacktracesIn`.
   */
  readonly stacktraces?: Uint32Array;
  /** The call trees of consecutive ranges of stack traces. A log has one for each batch. */
  readonly trees?: readonly DatasetCallTree[];
}
