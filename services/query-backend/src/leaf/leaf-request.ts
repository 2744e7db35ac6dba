import type { BlockMeta } from "@hearth/block";
import type { CompiledDeletion } from "@hearth/block/deletions";
import type { LabelMatcher } from "@hearth/labels";
import type { InvokeRequest, Query, SampleSelector } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";

/**
 * A request to execute one leaf (one backend's share) of a query plan. The request may contain
 * several queries, which all run over the same rows.
 */
export interface LeafRequest extends Readonly<
  Pick<InvokeRequest, "tenants" | "allowedOmissions" | "downsampling" | "proration">
> {
  /**
   * The time range to query, in Unix milliseconds, with both ends inclusive. Rows have nanosecond
   * timestamps, so an integer `endMs` covers only the very start of the final millisecond. To
   * include that whole millisecond, give `endMs` a fractional part.
   */
  readonly startMs: number;
  readonly endMs: number;
  /** The label matchers. A series is selected only if it satisfies all of them. */
  readonly matchers: readonly LabelMatcher[];
  readonly queries: readonly LeafQuery[];
  readonly blocks: readonly BlockMeta[];
  /**
   * The deletions that apply to each block, keyed by the block's index in `blocks`. Queries skip
   * any row that a deletion covers.
   */
  readonly deletions: ReadonlyMap<number, readonly CompiledDeletion[]>;
  readonly responseLimit: ResponseLimit;
}

/** A validated query. `query.proto` describes each kind. */
export type LeafQuery = Exclude<Query["query"], { case: undefined }>;

/** Returns undefined if the query has no selector. */
export function selectorOf({ value }: LeafQuery): SampleSelector | undefined {
  return "selector" in value ? value.selector : undefined;
}
