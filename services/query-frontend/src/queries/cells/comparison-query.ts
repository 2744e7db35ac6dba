import type { AnalysisOptions } from "@hearth/analysis";
import { cellStepMs } from "@hearth/analysis/cell-layout";
import { isGauge } from "@hearth/analysis/usage";
import { BUILD_LABELS } from "@hearth/labels/identity";

import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { fetchReducedFunctions } from "../functions/functions-query.ts";
import type { SampleSelection } from "../analysis-request.ts";
import { oneStep } from "../usage/usage-query.ts";
import { fetchCells, fetchCellUsage, sampleOf } from "./cells-query.ts";
import type { ComparisonInputs } from "./answer/decode-comparison.ts";

export interface ComparisonQuery {
  readonly profileTypeId: string;
  /** The matchers of each side must select the profile type. */
  readonly a: SampleSelection;
  readonly b: SampleSelection;
  /** Asks for exact lists and graphs. A caller that needs only the finding leaves it out. */
  readonly options?: AnalysisOptions;
}

/**
 * Fetches what `decodeComparison` needs to compare two selections. All comparisons start here, so
 * that the same two selections always give the same numbers.
 */
export async function fetchComparison(
  frontend: QueryFrontend,
  { profileTypeId, a, b, options }: ComparisonQuery,
  call: MergeCall,
): Promise<ComparisonInputs> {
  const rangeMs = Math.max(lengthOf(a), lengthOf(b));
  const buckets = { stepMs: cellStepMs(rangeMs, isGauge(profileTypeId)), maxStepMs: rangeMs / 2 };
  const fetchBuilds = (side: SampleSelection) =>
    fetchCellUsage(frontend, side, call, {
      grid: oneStep(side.range),
      groupBy: Object.values(BUILD_LABELS).flat(),
    });
  const [usages, builds] = await Promise.all([
    Promise.all([a, b].map((side) => fetchCellUsage(frontend, side, call))),
    Promise.all([a, b].map(fetchBuilds)),
  ]);
  const isLarge = usages.some((usage) => sampleOf(usage, buckets).sample);
  const whole =
    options && isLarge
      ? await fetchReducedFunctions(frontend, { ...options, sides: [a, b] }, call)
      : undefined;
  const sides = [a, b].map((side, i) => ({
    ...side,
    ...sampleOf(usages[i]!, buckets, side.selector && whole?.overview.totals[i]),
  }));
  const cells = await fetchCells(frontend, sides, buckets, call);
  const [inputsA, inputsB] = sides.map(({ sample, total }, i) => ({
    cells: cells[i]!,
    usage: usages[i]!,
    builds: builds[i]!,
    sampledTotal: sample && total,
  }));
  return { profileTypeId, stepMs: buckets.stepMs, whole, a: inputsA!, b: inputsB! };
}

function lengthOf({ range }: SampleSelection): number {
  return range ? range.endMs + 1 - range.startMs : 0;
}
