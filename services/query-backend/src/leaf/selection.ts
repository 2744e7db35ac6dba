import type { TimeSpan } from "@hearth/block";
import type { SeriesIndex } from "@hearth/labels";
import type { Intervals, RowColumns, SampleColumns } from "@hearth/profile";
import type { Symbols } from "@hearth/symbols";
import type { CallTree } from "./call-table.ts";
import type { SubsampleChoice } from "./subsample-choice.ts";
import type { IdLookup } from "./leaf-request.ts";

/**
 * Specifies what a query needs to read from a dataset, besides the series. A leaf (one backend's
 * share of the work) can run several queries in one pass. `onlyTotals`, `chooseRows`, `ids`,
 * `buildsOwnCalls` and `onlyMatchesStacks` would affect the other queries, so they apply only if it
 * has just one.
 */
export interface Needs {
  readonly rows?: boolean;
  /**
   * Whether the query is a chart that needs only the totals of rows, and itself prorates them
   * (counts each by the share of its interval that lies in the range).
   */
  readonly onlyTotals?: boolean;
  /** Returns a subset of the selected rows. It is called before any samples are read. */
  readonly chooseRows?: ((rows: RowColumns, selected: Uint32Array) => Uint32Array) | undefined;
  /** The IDs that the query looks for. */
  readonly ids?: IdLookup | undefined;
  /** Whether the query reads samples. This is implied by `calls` and by `symbols`. */
  readonly samples?: boolean;
  /** Whether the query needs `Selection.calls`. */
  readonly calls?: boolean;
  /**
   * Whether the query accepts `Selection.stacks` in place of `Selection.calls` from a dataset that
   * is too large for the table of calls that the thread's datasets share.
   */
  readonly buildsOwnCalls?: boolean;
  /** Whether the query only tests stacks for functions, so equal stacks need not be merged. */
  readonly onlyMatchesStacks?: boolean;
  /** Whether the query can do without the span and trace IDs of samples. */
  readonly ignoresSpans?: boolean | undefined;
  /** Whether the query needs `Selection.stacks`. */
  readonly symbols?: boolean;
}

export function readsSamples({ samples, calls, symbols }: Needs): boolean {
  return Boolean(samples || calls || symbols);
}

/** The stack traces of a dataset, as entries of a table. */
export interface IndexedStacks<View> {
  readonly table: { readonly count: number; view(): View };
  /** True if the table is shared by the thread's datasets, false if it is this dataset's own. */
  readonly isShared: boolean;
  /** The entry of each stack trace. */
  readonly numberOf: Uint32Array;
  /** Whether `numberOf[i]` is `i` for every stack trace, so that the lookup can be skipped. */
  readonly isAsStored?: true;
}

/**
 * The data that was selected from one dataset, or from one page of it if samples are read. An
 * optional field is filled in only if at least one query needs it.
 */
export interface Selection {
  /** The position of the dataset's block in the request. */
  readonly block: number;
  readonly service: string;
  /** The interval that the rows were summed over, or 0. */
  readonly resolutionMs?: number | undefined;
  readonly isRollup?: boolean;
  readonly index: SeriesIndex;
  /** The indexes of the matching series, in ascending order. */
  readonly series: Uint32Array;
  readonly rows?: RowColumns;
  /**
   * The indexes of the rows that belong to a matching series and fall within the query's time
   * range, in ascending order. Duplicates from retried pushes are excluded.
   */
  readonly selected: Uint32Array;
  /** The time that each row covers. Present if rows count by their share within the range. */
  readonly intervals?: Intervals | undefined;
  /** Returns the sender of a selected row. Present if some intervals were inferred. */
  readonly senderOf?: ((row: number) => Sender) | undefined;
  /** The factor for each selected row's values, indexed by row. Absent if all factors are 1. */
  readonly weights?: Float64Array | undefined;
  /** Present if the result may be estimated from stored subsets of the samples. */
  readonly subsamples?: SubsampleChoice | undefined;
  readonly samples?: SampleColumns;
  /** The stack traces by function. */
  readonly calls?: IndexedStacks<CallTree>;
  /** The stack traces with their lines and addresses. */
  readonly stacks?: IndexedStacks<Symbols>;
}

/** The profiles of one type that arrived as the same series. A leaf has one such object for each. */
export interface Sender {
  /** Returns its intervals that overlap a span, whether the query selects them or not. */
  intervalsWithin(span: TimeSpan, signal: AbortSignal): Promise<TimeSpan[]>;
}
