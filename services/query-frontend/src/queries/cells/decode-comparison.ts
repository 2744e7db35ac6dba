import { coverageOf, isGauge } from "@hearth/analysis";
import { type Coverage, mergeUsage } from "@hearth/analysis/usage";
import type { ComparedProfiles } from "@hearth/findings";

import type { CellsAndUsage, ComparisonInputs } from "../../merge/analysis-task.ts";
import { decodeCellsOfSides } from "./decode-cells.ts";
import { decodeUsage } from "../usage/decode-usage.ts";

/** Turns the result of `fetchComparison` into the input of `compareProfiles`. */
export function decodeComparison({ profileTypeId, a, b }: ComparisonInputs): ComparedProfiles {
  const { tree, sides } = decodeCellsOfSides([a.cells, b.cells]);
  return {
    tree,
    a: { ...coverage(a), cells: sides[0]! },
    b: { ...coverage(b), cells: sides[1]! },
    isGauge: isGauge(profileTypeId),
  };
}

function coverage({ usage }: CellsAndUsage): Coverage {
  return coverageOf(mergeUsage(decodeUsage(usage).groups, usage.grid), usage.grid);
}
