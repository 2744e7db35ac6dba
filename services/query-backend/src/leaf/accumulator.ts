import type { CallTable } from "./call-table.ts";
import type { Reducer } from "./dataset-results.ts";
import type { LeafReport } from "./leaf-request.ts";
import type { Needs, Selection, SummarySelection } from "./selection.ts";
import type { SharedSymbols } from "./shared-symbols.ts";
import type { SharedTables } from "./shared-tables.ts";

/** Collects the result of one query over several datasets. */
export interface Accumulator {
  readonly needs: Needs;
  /**
   * Adds a dataset, or each page of it if the query reads samples and rows are selected. Returns
   * the number of samples read.
   */
  add?(selection: Selection): number;
  /** Called after the last page of a dataset. */
  endDataset?(): void;
  /** Takes the pages in place of `add`, so that the result of a dataset can be cached. */
  readonly reducer?: Reducer;
  /** Required with `Needs.summaryNodes`. Returns false if it needs nodes that are still hidden. */
  addSummary?(summary: SummarySelection): boolean;
  /** Tells whether the query has exceeded a limit, so that further datasets would be of no use. */
  hasGivenUp?(): boolean;
  report(): LeafReport;
}

/** The thread's tables, and the two that this leaf uses even if the thread drops them. */
export interface LeafTables {
  readonly tables: SharedTables;
  readonly calls: CallTable;
  readonly symbols: SharedSymbols;
}
