import { cellStepMs, ENDPOINT_LABELS } from "@hearth/analysis/cell-layout";
import { isGauge } from "@hearth/analysis/usage";

import { type CellLayout, type CellSelection, fetchCellsOfSides } from "../fetch/cells-query.ts";
import type { ComparisonInputs, UsageParts } from "../merge/analysis-task.ts";
import type { MergeCall } from "../merge/merger.ts";
import type { QueryFrontend } from "../query-frontend.ts";
import { profilesOf } from "../request/sample-filter.ts";
import { NOT_STRIPPED } from "../request/selectors.ts";
import { fetchUsage } from "./usage-query.ts";

export interface ComparisonQuery {
  readonly profileTypeId: string;
  /** The matchers of each side must select the profile type. */
  readonly a: CellSelection;
  readonly b: CellSelection;
}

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
    fetchCellsOfSides(frontend, [query.a, query.b], layoutOf(query), call),
    usageOf(query.a),
    usageOf(query.b),
  ]);
  return {
    profileTypeId: query.profileTypeId,
    a: { cells: cells[0]!, usage: usageA },
    b: { cells: cells[1]!, usage: usageB },
  };
}

function layoutOf({ profileTypeId, a, b }: ComparisonQuery): CellLayout {
  const rangeMs = Math.max(...[a, b].map(({ range }) => (range ? range.endMs + 1 - range.startMs : 0)));
  return {
    optionalGroupBy: ENDPOINT_LABELS,
    bySlot: true,
    stepMs: cellStepMs(rangeMs, isGauge(profileTypeId)),
    maxStepMs: rangeMs / 2,
  };
}
