import { cellStepMs, ENDPOINT_LABELS } from "@hearth/analysis/cell-layout";
import { isGauge } from "@hearth/analysis/usage";

import { type CellLayout, type CellSelection, countSamples, fetchCellsOfSides } from "./cells-query.ts";
import type { ComparisonInputs, UsageParts } from "../../merge/analysis-task.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { profilesOf } from "../../request/sample-filter.ts";
import { NOT_STRIPPED } from "../../request/selectors.ts";
import { fetchUsage } from "../usage/usage-query.ts";

export interface ComparisonQuery {
  readonly profileTypeId: string;
  /** The matchers of each side must select the profile type. */
  readonly a: CellSelection;
  readonly b: CellSelection;
}

/**
 * A side that exceeds both limits is read from rollups. That is many times as fast, but rollups
 * cannot tell endpoints or instances apart.
 */
const MAX_DETAILED_MS = 6 * 3_600_000;
const MAX_DETAILED_SAMPLES = 20_000_000;

/**
 * Fetches what `decodeComparison` needs to compare two selections. All comparisons start here, so
 * that the same two selections always give the same numbers.
 */
export async function fetchComparison(
  frontend: QueryFrontend,
  query: ComparisonQuery,
  call: MergeCall,
): Promise<ComparisonInputs> {
  const usageOf = ({ range, matchers, selector }: CellSelection): Promise<UsageParts> =>
    fetchUsage(
      frontend,
      { range, matchers: [...matchers, NOT_STRIPPED], selector: profilesOf(selector) },
      call,
    );
  const [cells, usageA, usageB] = await Promise.all([
    layoutOf(frontend, query, call).then((layout) =>
      fetchCellsOfSides(frontend, [query.a, query.b], layout, call),
    ),
    usageOf(query.a),
    usageOf(query.b),
  ]);
  return {
    profileTypeId: query.profileTypeId,
    isSampled: false,
    a: { cells: cells[0]!, usage: usageA },
    b: { cells: cells[1]!, usage: usageB },
  };
}

async function layoutOf(
  frontend: QueryFrontend,
  { profileTypeId, a, b }: ComparisonQuery,
  call: MergeCall,
): Promise<CellLayout> {
  const rangeMs = Math.max(lengthOf(a), lengthOf(b));
  const buckets = { stepMs: cellStepMs(rangeMs, isGauge(profileTypeId)), maxStepMs: rangeMs / 2 };
  const long = [a, b].filter((side) => lengthOf(side) > MAX_DETAILED_MS);
  const counts = await Promise.all(long.map((side) => countSamples(frontend, side, call)));
  if (counts.some((count) => count > MAX_DETAILED_SAMPLES)) return buckets;
  return { ...buckets, optionalGroupBy: ENDPOINT_LABELS, bySlot: true };
}

function lengthOf({ range }: CellSelection): number {
  return range ? range.endMs + 1 - range.startMs : 0;
}
