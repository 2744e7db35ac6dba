/** A query for span, trace or profile IDs reads only the pages of samples that may have them. */
import { ANY_SPAN } from "@hearth/block";
import { type LeafQuery, selectorOf } from "./leaf-request.ts";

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
