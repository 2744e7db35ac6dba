import type { Reducer } from "./dataset-results.ts";
import type { LeafReport, ShownSum } from "../leaf-request.ts";
import type { Needs, Selection } from "../selection.ts";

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
  /** Tells whether the query has exceeded a limit, so that further datasets would be of no use. */
  hasGivenUp?(): boolean;
  report(): LeafReport;
  /** Called after `report` for an estimate. See `Usage.shown` in `query.proto`. */
  shown?(): ShownSum[];
}
