import type { MessageInitShape } from "@bufbuild/protobuf";
import type { ReportSchema, MatchedSum } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";
import type { Reducer } from "./dataset-results.ts";
import type { Needs, Selection } from "../selection.ts";

/** One case of `Report` in `query.proto`. Fields that have their default may be left out. */
export type LeafReport = NonNullable<MessageInitShape<typeof ReportSchema>["report"]>;

/** Collects the result of one query over several datasets (what a block has of one service). */
export interface Accumulator {
  readonly needs: Needs;
  /**
   * Adds a dataset. If the query reads samples and selects any profiles, this is called once for
   * each page (Parquet file) of the samples. Returns the number of samples read.
   */
  add?(selection: Selection): number;
  /** Called after the last page of a dataset. */
  endDataset?(): void;
  /** Receives the pages instead of `add`, so that each dataset's result can be cached. */
  readonly reducer?: Reducer;
  /** Called after the last dataset, if a matcher may have left out some profiles of a sender. */
  readUnselected?(signal: AbortSignal): Promise<void>;
  /** Tells whether the query has exceeded a limit, so that further datasets would be of no use. */
  hasExceededLimit?(): boolean;
  /**
   * Returns the result after the last dataset. Reports with stacks are exempt from `limit`, because
   * they hold each name once and are truncated later.
   *
   * @throws {InvalidArgumentError} if the report exceeds `limit`.
   */
  report(limit: ResponseLimit): LeafReport;
  /**
   * Called after `report` if the result is estimated from a subset of the samples. Returns the sums
   * that passed the filters.
   */
  matched?(): MatchedSum[];
}
