import type { Causes, Comparison, Normalization } from "@hearth/analysis";

import { formatChange } from "../format/numbers.ts";
import { typeNoun, type ProfileType } from "../format/profile-types.ts";

/** Smaller changes are treated as noise. */
export const NOTABLE_CHANGE = 0.02;

export interface VerdictContext {
  readonly type: ProfileType;
  readonly normalization: Normalization;
  readonly causes: Causes;
  /**
   * Whether A and B have the same filters. If not, they select different instances, and a
   * difference between their totals does not mean that the load has changed.
   */
  readonly hasSameFilters: boolean;
}

/** Sums up a comparison in a headline and a line that explains the headline. */
export function verdictOf(
  { totalChange, sameWorkChange }: Pick<Comparison, "totalChange" | "sameWorkChange">,
  { type, normalization, causes, hasSameFilters }: VerdictContext,
): [headline: string, detail: string] {
  const amount = (change: number): string =>
    `${formatChange(change).slice(1)} ${change > 0 ? "more" : "less"} ${typeNoun(type)}`;
  const total = isNotable(totalChange) ? `B uses ${amount(totalChange)}` : "A and B use the same";
  if (normalization === "share") return ["Shares of each side", "Each side counts as 100%."];
  if (normalization === "rate") return [total, type.isGauge ? "per instance" : scopeOfTotal(hasSameFilters)];
  if (isNotable(sameWorkChange)) return [`B needs ${amount(sameWorkChange)}`, "for the same work"];
  if ([...causes.more, ...causes.less].some(({ change }) => isNotable(change)))
    return ["A and B cost the same overall", "The changes below cancel each other out."];
  if (hasSameFilters && isNotable(totalChange))
    return [total, "No function stands out: the load is different, or the machines are."];
  return ["A and B cost the same", "No function stands out for the same work."];
}

/**
 * Says what the totals cover. Throughout the UI, "in total" compares the same selection at two
 * times, so sides with different filters get other words.
 */
function scopeOfTotal(hasSameFilters: boolean): string {
  return hasSameFilters
    ? "in total, including changes in load"
    : "summed over each side’s instances while they ran. Their number and load may differ.";
}

function isNotable(change: number): boolean {
  return Math.abs(change) >= NOTABLE_CHANGE;
}
