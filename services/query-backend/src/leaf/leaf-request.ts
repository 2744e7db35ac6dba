import { ANY_SPAN, type BlockMeta, type SelectedKinds } from "@hearth/block";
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
  /** The kinds of profiles that the matchers leave. */
  readonly kinds: SelectedKinds;
  readonly queries: readonly LeafQuery[];
  readonly blocks: readonly BlockMeta[];
  /** See `InvokeRequest` in `query.proto`. */
  readonly neighborBlocks?: readonly string[];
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

/** A query for span, trace or profile IDs reads only the pages of samples that may have them. */
export interface IdLookup {
  /** A sample only matters if it has an ID from each of these lists. */
  readonly lists: readonly (readonly Uint8Array[])[];
  /**
   * The query must still read this from a dataset without such samples. A time series needs the
   * rows, to count them as 0. A pprof needs the series, to tell an empty profile from a selector
   * that matches nothing.
   */
  readonly otherwise: "nothing" | "series" | "rows";
}

/**
 * Returns undefined if the query cannot skip pages by ID. `needsCalls` says whether it looks at the
 * functions in the stacks of the samples.
 */
export function idLookupOf(query: LeafQuery, needsCalls: boolean): IdLookup | undefined {
  if (query.case === "heatmap" && query.value.spans) return { lists: [[ANY_SPAN]], otherwise: "nothing" };
  const { spanIds = [], traceIds = [], profileIds = [] } = selectorOf(query) ?? {};
  const lists = [spanIds, traceIds, profileIds].filter((ids) => ids.length > 0);
  if (lists.length === 0) {
    const readsOnlySpans =
      query.case === "timeSeries" && query.value.exemplars && query.value.spanExemplars && !needsCalls;
    return readsOnlySpans ? { lists: [[ANY_SPAN]], otherwise: "rows" } : undefined;
  }
  if (query.case === "pprof") return { lists, otherwise: "series" };
  const countsZeros =
    spanIds.length + traceIds.length > 0 && query.case !== "tree" && query.case !== "profiles";
  return { lists, otherwise: countsZeros ? "rows" : "nothing" };
}
