/** A query for some IDs reads only the pages that may have them. Its answer stays the same. */
import { ANY_SPAN } from "@hearth/block";
import type { LeafQuery } from "./leaf-request.ts";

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

export function idLookupOf(query: LeafQuery, needsCalls: boolean): IdLookup | undefined {
  if (query.type === "heatmap" && query.kind === "span") return { lists: [[ANY_SPAN]], otherwise: "nothing" };
  const { spanIds = [], traceIds = [], profileIds = [] } = ("selector" in query && query.selector) || {};
  const lists = [spanIds, traceIds, profileIds].filter((ids) => ids.length > 0);
  if (lists.length === 0) {
    const readsOnlySpans = query.type === "timeSeries" && query.exemplars === "span" && !needsCalls;
    return readsOnlySpans ? { lists: [[ANY_SPAN]], otherwise: "rows" } : undefined;
  }
  if (query.type === "pprof") return { lists, otherwise: "series" };
  const countsZeros =
    spanIds.length + traceIds.length > 0 && query.type !== "tree" && query.type !== "profiles";
  return { lists, otherwise: countsZeros ? "rows" : "nothing" };
}
